// Inside of the ERP migration: its draft, and the keys of its rows. Not for others.
#pragma once

#include <string>
#include <string_view>

#include "actors/common/draft.hpp"
#include "actors/platform/erp_migration.hpp"

namespace millrace::actors::migrations {

namespace em = millrace::erp_migration;
using made = decision<em::schema>;

/// The state part of evolve.
void apply(em::StateT& state, const em::EventUnion& event, timestamp at);
using step = draft<em::schema, apply>;

[[nodiscard]] std::string pair_key(std::string_view order, millrace::order::ReportKind kind,
                                   std::string_view report);
[[nodiscard]] std::string part_key(em::Side side, std::uint32_t part);
/// Of a line of the stock: the same for both ERPs.
[[nodiscard]] std::string line_key(const millrace::stock_reconciliation::LineT& line);
[[nodiscard]] std::string difference_key(std::uint32_t number);
[[nodiscard]] const em::InterfaceT* find_interface(const em::StateT& state,
                                                   std::string_view interface);

/// Those that were agreed, else what is usual.
[[nodiscard]] em::TermsT terms_of(const step& s);
[[nodiscard]] made wrong_status(const step& s, std::string_view what);
void add_difference(step& s, em::DifferenceKind kind, std::string subject, std::string legacy,
                    std::string next, std::string line = {});

// erp_migration_stock.cpp: both ERPs say what they have, and it is compared part by part
[[nodiscard]] made compare_stock(step& s, const em::CompareStockT& c);
[[nodiscard]] made take_stock(step& s, const em::TakeStockT& c);
[[nodiscard]] made compare_next(step& s, const em::CompareNextT& c);
[[nodiscard]] made stock_refused(step& s, const answer& a);

}  // namespace millrace::actors::migrations
