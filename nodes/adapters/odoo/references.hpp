// A product's internal reference is its material in Millrace, but Odoo does not require one.
#pragma once

#include "nodes/adapters/odoo/session.hpp"

namespace millrace::connectors::erp::odoo {

/// Fails the session if a product without a reference has stock in the warehouse.
void check_references(session& s);

/// For a record that was `rejected`. If it was read while a product had no reference, it waits
/// until the product has one, and is then mapped with that. Errors are temporary.
[[nodiscard]] result<mapped_record> map_with_present_references(session& s,
                                                                const std::string& content,
                                                                mapped_record rejected);

}  // namespace millrace::connectors::erp::odoo
