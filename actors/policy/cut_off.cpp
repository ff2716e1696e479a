// Whether the plant is cut off is its own actor's state, which its node keeps true.
#include "actors/policy/cut_off.hpp"

#include "actors/common/acted_before.hpp"
#include "actors/common/by_whom.hpp"
#include "actors/policy/plant.hpp"
#include "schemas/inventory/batch_generated.h"

namespace millrace::actors {

bool frees(bytes_view set_restriction) {
  return !flatbuffers::GetRoot<millrace::batch::SetRestriction>(set_restriction.data())
              ->restricted();
}

freedom freedom_of(const alone_command* rule, context& ctx) {
  if (rule == nullptr) return freedom::allowed;
  const auto* site = ctx.look_up<plant>(ctx.plant());
  if (site == nullptr || !site->cut_off_since.given()) return freedom::allowed;
  const auto value = rule_of(ctx, rule->rule.name);
  if (value == "forbidden") return freedom::forbidden;
  return value == "provisional" ? freedom::provisional : freedom::allowed;
}

decided refuse_alone(const alone_command& rule) {
  decided out;
  out.outcome = engine::Outcome::refused;
  out.code = "plant.cut_off";
  out.detail = "The plant is partitioned from the cluster, and may not " +
               std::string(rule.command) + " by itself: rule " + std::string(rule.rule.name) + '.';
  return out;
}

void note_provisional(decided& d, const alone_command& rule, const context& ctx) {
  millrace::plant::NoteProvisionalT note;
  note.actor = std::string(rule.kind) + '/' + std::string(ctx.id());
  note.command = rule.command;
  note.by = by_whom(ctx);
  note.sender = sender_of(ctx);
  decision<plant::schema> told;
  told.tell<plant::schema>(ctx.plant(), note, Lane::hold);
  for (auto& effect : told.effects) d.effects.push_back(std::move(effect));
}

}  // namespace millrace::actors
