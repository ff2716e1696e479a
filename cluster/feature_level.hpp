// What was added to the programs of one cluster, in steps that all its nodes take together. A node
// may run a newer program than another, so what an older one would misread (an event, a field that
// counts, a message between nodes) is begun only when the cluster's feature level has reached it.
//
// New behaviour that others have to understand: add a line to `feature` and to `features`, and ask
// before you propose it:
//
//   if (in_force(ctx, feature::starts_on_record)) d.emit(StartedT{...}); else ...
//
// Evolving and reading need no question: whoever reads it has the program for it.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace millrace {

class context;

using level_number = std::uint32_t;  // 1, 2, ...

/// Its number is the feature level that it came with; several may share one. None is ever removed.
enum class feature : level_number {
  levels = 1,
  starts_on_record = 2,
  invitations = 2,
  late_lots = 2,
  holds_in_transit = 2,
  connectors = 3,
  plant_data = 3,
  access = 3,
  repair = 3,
  compression = 3,
  stock_facts = 4,
  holds_follow_stock = 4,
  corrections = 4,
  leader_fitness = 4,
  mass_balance = 4,
  secrets = 4,
  peer_calls = 4,
  posting_order = 4,
  numbered_requests = 4,
  supplier_lot_holds = 4,
  founding_time = 5,
  expected_systems = 5,
  doubts = 5,
  compared_blocks = 5,
  write_offs = 5,
  ordered_stock = 5,
  order_holds = 5,
  quality_portions = 5,
  handling_units = 5,
  history = 5,
  recall_records = 5,
  custom_fields = 5,
  subscriptions = 5,
  recovery = 5,
  compressed_log = 5,
  unplanned_items = 5,
  early_reversals = 5,
  stock_lines = 6,
  scopes = 6,
  same_goods = 6,
  time_of_need = 6,
  customer_replies = 6,
  discarded_reports = 6,
  whole_holds = 6,
  time_set_back = 6,
  fact_keys = 6,
  kept_gaps = 6,
  history_undo = 6,
  gaps_stop_shipping = 7,
  carry_over = 7,
  whole_moves = 7,
  other_receipts = 7,
  handover_records = 7,
  reported_moves = 7,
  confirmed_counts = 7,
  undated_lists = 7,
  late_outcomes = 7,
};

struct feature_note {
  feature what;
  std::string_view brought;
};

/// In order of their levels. `millrace version --levels` shows it.
inline constexpr std::array features{
    feature_note{feature::levels, "the initial feature set"},
    feature_note{feature::starts_on_record,
                 "every start of a node is an event of the system group, with its version"},
    feature_note{feature::invitations, "a new node joins by a token"},
    feature_note{feature::late_lots,
                 "a lot that comes after its consumption is linked to what was made meanwhile"},
    feature_note{feature::holds_in_transit, "a hold waits for stock in transit"},
    feature_note{feature::connectors, "replicated endpoints, inputs and unknown delivery outcomes"},
    feature_note{feature::plant_data, "orders, lots, holds and inspections of any size"},
    feature_note{feature::access, "replicated API clients"},
    feature_note{feature::repair, "repair of damaged replicas, and backups with full history"},
    feature_note{feature::compression, "compressed journal entries and state rows"},
    feature_note{feature::stock_facts, "departures and made-from links as facts"},
    feature_note{feature::holds_follow_stock,
                 "holds follow moved stock, and stop products of unreleased input"},
    feature_note{feature::corrections, "partial returns, and reversed receipts and shipments"},
    feature_note{feature::leader_fitness,
                 "a leader hands over if it lacks a secret or is low on disk space"},
    feature_note{feature::mass_balance, "a mass balance for each lot"},
    feature_note{feature::secrets, "secrets for the whole cluster, and rotation of its CA"},
    feature_note{feature::posting_order, "a posting waits for those that supply its stock"},
    feature_note{feature::numbered_requests, "numbered requests between actors"},
    feature_note{feature::supplier_lot_holds, "a hold on a supplier lot reaches later receipts"},
    feature_note{feature::founding_time,
                 "the cluster has an identity, by which its backups name it"},
    feature_note{feature::expected_systems,
                 "a system whose endpoint is removed stays expected, and its deliveries wait"},
    feature_note{feature::doubts, "stock with an unknown past, and doubts that can be signed"},
    feature_note{feature::compared_blocks,
                 "releases are read back, and withdraw a hold that a system has refused"},
    feature_note{feature::write_offs,
                 "scrap and samples that an ERP books are no count differences"},
    feature_note{feature::ordered_stock,
                 "stock without a lot passes holds only to what left after the held input arrived"},
    feature_note{
        feature::order_holds,
        "an order's quality hold reaches its output, and orders reserve again after holds"},
    feature_note{feature::quality_portions,
                 "quality decisions cover a portion of stock, follow it, and can precede it"},
    feature_note{feature::handling_units, "pallets and cases, and several allocations of one lot"},
    feature_note{feature::history, "imported history"},
    feature_note{feature::recall_records,
                 "kept drills, informed customers, and the documents of receipts"},
    feature_note{feature::custom_fields, "a plant's own fields, and customers"},
    feature_note{feature::subscriptions,
                 "subscriptions, rescheduling by planning, and times for a given quantity"},
    feature_note{feature::recovery,
                 "a new key for the secrets, and restored plants that grow to three voters"},
    feature_note{feature::compressed_log, "compressed files of the message log"},
    feature_note{feature::unplanned_items, "a reversed departure leaves no plan behind"},
    feature_note{feature::early_reversals, "a made-from report can be reversed before it arrives"},
    feature_note{
        feature::stock_lines,
        "a lot records which pieces may be where, and commands can name a pallet or a receipt"},
    feature_note{feature::scopes, "standing holds on periods, equipment and lists"},
    feature_note{feature::same_goods,
                 "returns and repacked lots follow the quality of their source"},
    feature_note{feature::time_of_need, "stock is promised only if it is usable when it is needed"},
    feature_note{feature::customer_replies,
                 "a recall records replies by product, and its closing names the open customers"},
    feature_note{feature::discarded_reports,
                 "a discarded consumption or departure stays a doubt of recalls and holds"},
    feature_note{feature::whole_holds,
                 "a hold covers its orders, and the products of its pallets and locations"},
    feature_note{feature::time_set_back,
                 "a plant's time can be set back, and a jump of it keeps the idempotency keys"},
    feature_note{feature::kept_gaps, "checkpoints keep the cause and the times of each gap"},
    feature_note{feature::history_undo, "imports can be cancelled, replaced and fully removed"},
    feature_note{feature::fact_keys, "a posting that is repeated after a restore keeps its key"},
    feature_note{feature::gaps_stop_shipping,
                 "no stock is granted for shipping while a plant's gap is open"},
    feature_note{feature::carry_over, "a rule says how long a shared bin stays in doubt"},
    feature_note{feature::whole_moves,
                 "the lots of a pallet go back if one of them is held while it moves"},
    feature_note{feature::other_receipts,
                 "a lot tells its parts which receipts its unmarked stock is not of"},
    feature_note{feature::handover_records,
                 "a leader that hands over tells the next one which messages it has not sent"},
    feature_note{feature::reported_moves,
                 "a move within the plant is parked if it overtakes its receipt"},
    feature_note{feature::confirmed_counts, "a count that finds no difference is recorded"},
    feature_note{
        feature::undated_lists,
        "a stock list without a date also shows earlier movements that are imported later"},
    feature_note{feature::late_outcomes,
                 "a message that a system has accepted stays open until its result arrives"},
};

struct program_levels {
  std::string_view version;
  level_number lowest = 1;   // it works in clusters from this level
  level_number highest = 1;  // to this one
};

/// The program that runs. Built with MILLRACE_FEATURE_LEVEL_MAX (tests only) it is one that knows
/// no later level.
[[nodiscard]] program_levels this_program();

/// The rule under which decisions see the level in force.
inline constexpr std::string_view level_rule = "feature_level";
/// Whether all nodes understand it, so that it may be proposed. Where nobody says a level (one node
/// alone, most tests) everything is.
[[nodiscard]] bool in_force(const context& ctx, feature what);

}  // namespace millrace
