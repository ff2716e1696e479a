// What the outbox knows of deliveries that a system has accepted, and the names by which a late
// result finds them. Pure, not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/api/engine.hpp"
#include "cluster/base/row.hpp"

namespace millrace {

inline constexpr std::uint32_t result_within_s_default = 3'600;
inline constexpr std::size_t ticket_bytes_max = 4'096;
/// So many names of ended deliveries and their results are remembered, to recognize a repeat.
inline constexpr std::size_t ended_names_max = 50'000;

///   row := id reference ticket at due index:u64 flags:u8     flags: 1 polled, 2 overtook, 4
///   repeated
struct acceptance {
  System system = System::none;
  std::string id = {}, reference = {}, ticket = {};
  timestamp at = {}, due = {};
  std::uint64_t index = 0;                                  // of its journal entry
  bool polled = false, overtook = false, repeated = false;  // as in engine::Acceptance

  void save(row_writer& to) const;
  [[nodiscard]] static acceptance load(row_reader& in, System system);
};

/// An acceptance stays while its delivery is a dead letter, because a system may still book what it
/// has rejected, as SAP does with a reprocessed IDoc.
class acceptances {
 public:
  enum class ending : std::uint8_t {
    booked,
    withdrawn,  // an operator or its actor has removed it, or sent it again
    rejected,   // and then withdrawn
    copy        // of a hold; the original's result counts
  };
  struct ended {
    ending how = ending::booked;
    bool is_final = false;  // no other message can get this name
  };

  void add(std::uint64_t number, acceptance what);
  /// Does nothing if it has none.
  void remove(std::uint64_t number, ending how);
  void remember(System system, std::string_view name, ended how);

  [[nodiscard]] const acceptance* find(std::uint64_t number) const;
  [[nodiscard]] const std::map<std::uint64_t, acceptance>& all() const { return all_; }
  /// Oldest first. Several can share a ticket.
  [[nodiscard]] std::vector<std::uint64_t> named(System system, std::string_view name) const;
  /// This memory is not stored, so a restart forgets what precedes its checkpoint.
  [[nodiscard]] std::optional<ended> recall(System system, std::string_view name) const;

 private:
  using name_key = std::pair<System, std::string>;

  std::map<std::uint64_t, acceptance> all_;
  std::set<std::pair<name_key, std::uint64_t>> names_;
  std::map<name_key, ended> ended_;
  std::deque<name_key> ended_order_;
};

}  // namespace millrace
