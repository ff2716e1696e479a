// Applies the rights of schemas/api/kind_rights.hpp to a caller.
// Every route and port that reads an actor or sends it a command asks here.
#pragma once

#include "nodes/ingress/auth.hpp"
#include "nodes/ingress/endpoint_rights.hpp"
#include "schemas/api/kind_rights.hpp"

namespace millrace::gateway {

/// Whether the caller may see actors of this kind in a plant that it has access to. `kind` is null
/// for the platform's own events.
[[nodiscard]] inline bool may_read(const identity& caller, const kind_model* kind) {
  if (kind == nullptr) return true;
  const bool operates = (caller.who.systems & (1U << static_cast<unsigned>(System::ops))) != 0;
  switch (api::readers_of(*kind)) {
    case api::readers::all:
      return true;
    case api::readers::operators:
      return operates;
    case api::readers::cluster_operators:
      return operates && caller.plants.empty();
  }
  return false;
}

/// A correction replaces a record's whole content, so it needs the record with its secrets.
[[nodiscard]] inline bool may_correct_records(const identity& caller) {
  return !caller.read_only &&
         (caller.who.systems & (1U << static_cast<unsigned>(System::ops))) != 0;
}

/// As `may_read`, for the events and rows of an actor.
[[nodiscard]] inline bool may_read_details(const identity& caller, const kind_model* kind) {
  // A drill over several plants is kept in `enterprise`, and names the customers of all of them.
  if (kind != nullptr && kind->name == "recall_drill" && !caller.plants.empty() &&
      caller.may_access("enterprise"))
    return false;
  return may_read(caller, kind) &&
         (kind == nullptr || !api::keeps_raw_records(*kind) || may_correct_records(caller));
}

/// The checks of a command besides its plant and owner. Error: command.not_authorised.
[[nodiscard]] inline result<void> check_client_command(const identity& caller,
                                                       std::string_view kind,
                                                       const table_model& command) {
  if (api::is_runtime_command(kind, command))
    return error{"command.not_authorised",
                 "Only Millrace itself sends " + std::string(kind) + '/' + command.wire_name + '.'};
  return check_endpoint_command(caller, kind, command);
}

}  // namespace millrace::gateway
