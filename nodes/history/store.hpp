// Reads and writes a plant's history through the engine. Every function blocks.
#pragma once

#include "actors/inventory/history/history_import.hpp"
#include "nodes/history/upload.hpp"
#include "nodes/services/endpoints/blocking_engine.hpp"

namespace millrace::past {

class history_store {
 public:
  /// Both must outlive it.
  history_store(endpoints::blocking_engine& engine, std::string plant_id, text_pool& texts)
      : engine_(engine), plant_(std::move(plant_id)), texts_(texts) {}

  [[nodiscard]] result<history_import::StateT> state() const;
  /// Of the imports that do not have this status.
  [[nodiscard]] result<movements> movements_without(const history_import::StateT& state,
                                                    history_import::Status left_out) const;
  /// Without `reports_from` and `stored`. Further error: actor.unknown.
  [[nodiscard]] result<plant_picture> picture() const;
  /// Defines the materials, and stores the movements. Returns the import's number, or 0 if the
  /// plant has all of it already.
  [[nodiscard]] result<std::uint32_t> add(const upload& read, const plant_picture& site,
                                          const history_import::StateT& state,
                                          const principal& by) const;

  /// Brings the lots and shipments in line with the imports, from where an earlier call has ended.
  [[nodiscard]] result<void> apply() const;

 private:
  [[nodiscard]] result<void> each_actor(const std::string& kind,
                                        const std::function<void(const actor_view&)>& visit) const;
  [[nodiscard]] result<void> store_pages(const upload& read, history_import::ImportT& entry) const;

  endpoints::blocking_engine& engine_;
  std::string plant_;
  text_pool& texts_;
};

/// Whether the plant had opening stock at one of the imports that do not have this status.
[[nodiscard]] bool is_opened(const history_import::StateT& state, history_import::Status left_out);

}  // namespace millrace::past
