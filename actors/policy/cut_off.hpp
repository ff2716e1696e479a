// What a plant that is cut off from the world may decide by itself: allowed, provisional (it
// counts, and somebody who knows the rest of the world confirms it later), or forbidden.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "actors/policy/rules.hpp"
#include "actors/policy/second_person.hpp"
#include "cluster/kind.hpp"

namespace millrace::actors {

/// A command that more than the plant may have to know about, and the rule that says what a plant
/// may do alone.
struct alone_command {
  rule_entry rule;
  std::string_view kind;                       // of the actor
  std::string_view command;                    // in the API's words
  bool (*applies)(bytes_view body) = nullptr;  // null = always
};

/// Whether a lot's restriction is taken back.
[[nodiscard]] bool frees(bytes_view set_restriction);

[[nodiscard]] constexpr rule_entry alone_rule(std::string_view name, std::string_view fallback) {
  return {name, rule_type::choice, fallback, "whether a partitioned plant may do this on its own",
          "allowed|provisional|forbidden"};
}

/// Facts are not among them, nor is what places a hold.
inline constexpr std::array alone_commands{
    alone_command{alone_rule("alone.usage_decision", "forbidden"), "inspection", "decide-usage",
                  makes_usable},
    alone_command{alone_rule("alone.batch_release", "forbidden"), "batch_release", "sign"},
    alone_command{alone_rule("alone.restriction", "provisional"), "batch", "set-restriction",
                  frees},
    alone_command{alone_rule("alone.release_hold", "provisional"), "batch", "release-hold"},
    alone_command{alone_rule("alone.disposition", "provisional"), "nonconformance", "dispose"},
    alone_command{alone_rule("alone.stock_adjustment", "allowed"), "batch", "adjust-stock"},
    alone_command{alone_rule("alone.shipment", "allowed"), "shipment", "ship"}};

enum class freedom : std::uint8_t { allowed, provisional, forbidden };

/// What the plant may do with that command now: allowed unless it is cut off. `of` has the kind's
/// own of alone_commands.
[[nodiscard]] freedom freedom_of(const alone_command* rule, context& ctx);
/// The refusal of what is forbidden.
[[nodiscard]] decided refuse_alone(const alone_command& rule);
/// Adds to an accepted decision the message that puts it on the plant's list.
void note_provisional(decided& d, const alone_command& rule, const context& ctx);

}  // namespace millrace::actors
