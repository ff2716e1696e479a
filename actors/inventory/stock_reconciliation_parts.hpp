// Inside of the reconciliation: its draft, the comparison, and the keys of its rows. Not for
// others.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "actors/common/draft.hpp"
#include "actors/inventory/stock_reconciliation.hpp"

namespace millrace::actors::reconciliations {

namespace sr = millrace::stock_reconciliation;
namespace lot = millrace::batch;
using made = decision<sr::schema>;

/// The state part of evolve.
void apply(sr::StateT& state, const sr::EventUnion& event, timestamp at);
using step = draft<sr::schema, apply>;

/// A lot's stock of a type as that system has to see it, at a place (empty = all places). The ERP
/// carries held stock as blocked; the others keep it where it is.
[[nodiscard]] decimal stock_as_seen(const lot::StateT& state, System system, lot::StockType type,
                                    std::string_view location);

/// Compares one line; `flight` is what the system has more than the lot until it is posted, and may
/// have been posted already: the reading that leaves less counts.
void compare(sr::ComparedT& line, const lot::StateT* state, System system, decimal flight,
             bool refused, decimal tolerance);

/// Adds `flights` to `sums`, which has one entry for each lot and unit.
void add_flights(std::vector<sr::FlightT>& sums, const std::vector<sr::FlightT>& flights);

[[nodiscard]] const sr::SourceT* find_source(const sr::StateT& state, System system);
[[nodiscard]] std::string line_key(System system, std::string_view batch, std::string_view location,
                                   lot::StockType type);
[[nodiscard]] std::string part_key(System system, std::uint32_t part);
[[nodiscard]] std::string difference_key(std::uint32_t number);

// stock_reconciliation_parts.cpp: what the systems report, part by part
[[nodiscard]] made report_stock(step& s, const sr::ReportStockT& c);
[[nodiscard]] made flight_found(step& s, System system, std::uint32_t part, const answer& a);
/// The next page of one order's open postings.
[[nodiscard]] made flights_continued(step& s, const continuation& c);
[[nodiscard]] made lots_found(step& s, System system, const answer& a);
/// The open postings of the lots of a part; with part 0, of lots that the ERP did not name.
[[nodiscard]] made postings_found(step& s, std::uint32_t part, const answer& a);
void fail_source(step& s, System system, std::string reason);
/// Ends the run when every system has reported or failed.
void complete_when_done(step& s);

// stock_reconciliation_corrections.cpp
/// Changes whenever stock enters or leaves the lot other than by a count.
[[nodiscard]] decimal turnover_of(const lot::StateT& state);
/// True if the line is a shortage and the lot has a parked fact, which may yet take that stock.
[[nodiscard]] bool may_be_parked(context& ctx, const sr::ComparedT& line);
/// Approves the correction of an open difference with the ERP.
[[nodiscard]] made correct(step& s, const sr::ApproveCorrectionT& c, const sr::ComparedT& line);

}  // namespace millrace::actors::reconciliations
