// No master data says which machines make up a line. So equipment that is reported for an operation
// may be a machine of that operation's work center, unless it is a work center itself.
#pragma once

#include <functional>
#include <map>

#include "actors/common/scope/scope.hpp"
#include "schemas/production/order_kind.hpp"

namespace millrace::actors::scopes {

/// The equipment that the plant's reports have named at a work center. Nothing if that name is
/// neither defined as a work center nor planned as one. It is called only with actor ids.
using machine_reader = std::function<std::optional<names>(const std::string& work_center)>;

/// Empty if the order has no such operation, or the operation has no work center.
[[nodiscard]] std::string work_center_of(const millrace::order::StateT& order,
                                         const std::string& operation);
/// An output that names no operation comes off the last one.
[[nodiscard]] std::string operation_of_output(const millrace::order::StateT& order,
                                              const millrace::order::MovementT& output);

/// Relates the names in one order's reports to those of a scope.
class machine_relations {
 public:
  /// All arguments must outlive this object.
  machine_relations(const scope& asked, const millrace::order::StateT& order,
                    const machine_reader& read)
      : wanted_(asked.given.equipment), order_(order), read_(read) {}

  /// Call it for each of the order's reports first.
  void note_report(const std::string& equipment, const std::string& work_center);
  /// Work on a machine of the scope's line, or on the line of its machine, becomes presumed work on
  /// the scope's equipment. Other work stays as it is.
  [[nodiscard]] millrace::batch::WorkT related(millrace::batch::WorkT work);
  /// False if either name may be a machine of the other.
  [[nodiscard]] bool are_two_work_centers(const std::string& one, const std::string& other);

 private:
  const std::optional<names>& machines_at(const std::string& name);
  bool is_machine_of(const std::string& machine, const std::string& work_center);

  const names& wanted_;
  const millrace::order::StateT& order_;
  const machine_reader& read_;
  std::map<std::string, std::optional<names>> machines_;  // by name; nothing if no work center
};

}  // namespace millrace::actors::scopes
