// The scopes of a standing hold: what place-hold may ask for, and what a hold covers.
#pragma once

#include "actors/common/scope/scope.hpp"
#include "cluster/decision.hpp"
#include "schemas/quality/supplier_containment_kind.hpp"

namespace millrace::actors {

/// The checked scope of the command; empty for a hold on a location alone.
/// Errors: request.invalid, and command.unknown if the cluster's feature level is too low.
[[nodiscard]] result<scopes::definition> scope_to_hold(
    context& ctx, const millrace::supplier_containment::PlaceHoldT& c);
/// At most one supplier lot with its supplier, or one material. Such a hold is stored in fields of
/// its own, which nodes below feature level 6 understand.
[[nodiscard]] bool is_single_name(const scopes::definition& given);
/// Everything that the hold covers, apart from a location.
[[nodiscard]] std::vector<scopes::definition> scopes_of(
    const millrace::supplier_containment::StateT& hold);
/// True if the hold was given exactly this before.
[[nodiscard]] bool has_scope(const millrace::supplier_containment::StateT& hold,
                             const scopes::definition& given, const std::string& location);
/// Errors: as `scope_to_hold`.
[[nodiscard]] result<void> check_widening(context& ctx,
                                          const millrace::supplier_containment::StateT& hold,
                                          const millrace::supplier_containment::PlaceHoldT& c,
                                          const scopes::definition& wanted);

}  // namespace millrace::actors
