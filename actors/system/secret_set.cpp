// The actor never sees a plain value or a key. The node that takes a request encrypts it.
#include "actors/system/secret_set.hpp"

#include <algorithm>

#include "actors/common/by_whom.hpp"
#include "actors/system/client_set.hpp"

namespace millrace::actors {
namespace {

using namespace millrace::secret_set;
using made = decision<schema>;

made concurrent_change() {
  return made::refuse(Refusal::key_retired,
                      "A secret and the key were changed at the same time. Repeat the command.");
}

bool is_retired(const StateT& state, const EncryptedT& value) {
  return std::ranges::count(state.retired_keys, value.key_id) > 0;
}

std::vector<EncryptedT*> values_in(StateT& state) {
  std::vector<EncryptedT*> out;
  out.reserve(state.secrets.size() + 2);
  for (auto& one : state.secrets) out.push_back(one.value.get());
  for (auto* one : {state.authority.get(), state.next_authority.get()})
    if (one != nullptr) out.push_back(one->private_key.get());
  return out;
}

void apply_key_change(StateT& state, const KeyChangedT& e) {
  for (auto* value : values_in(state))
    for (const auto& one : e.values)
      if (value->text.starts_with(one->replaces)) *value = *one->value;
  for (const auto& id : e.retired_keys)
    if (std::ranges::count(state.retired_keys, id) == 0) state.retired_keys.push_back(id);
}

/// A value that was set after the sender had read the state would stay under a retired key.
made change_key(const StateT& state, const ChangeKeyT& c, const context& ctx) {
  if (!in_force(ctx, feature::recovery))
    return made::refuse(Refusal::not_enabled, secret_set::key_change_needs);
  KeyChangedT event;
  event.retired_keys = c.retired_keys;
  for (const auto& one : c.values) event.values.push_back(std::make_unique<ReencryptedT>(*one));
  event.reason = c.reason;
  event.by = by_whom(ctx);
  auto after = state;
  apply_key_change(after, event);
  for (const auto* value : values_in(after))
    if (is_retired(after, *value)) return concurrent_change();
  made d;
  return d.emit(std::move(event));
}

made put_secret(const StateT& state, const PutT& c, const context& ctx) {
  if (is_retired(state, *c.value)) return concurrent_change();
  auto total = c.value->text.size();
  for (const auto& other : state.secrets)
    if (other.name != c.name) total += other.value->text.size();
  if (total > secret_set::total_bytes_max)
    return made::refuse(Refusal::full,
                        "The encrypted secrets would exceed 256 KiB in all. Remove unused ones.");
  StoredT event;
  event.secret = std::make_unique<SecretT>();
  event.secret->name = c.name;
  event.secret->value = std::make_unique<EncryptedT>(*c.value);
  event.secret->changed_by = by_whom(ctx);
  event.secret->changed_at = ctx.now();
  event.reason = c.reason;
  made d;
  return d.emit(std::move(event));
}

made remove_secret(const StateT& state, const RemoveT& c, const context& ctx) {
  if (std::ranges::count(state.secrets, c.name, &SecretT::name) == 0)
    return made::refuse(Refusal::unknown,
                        "The cluster has no secret of that name. A secret in a file or a variable "
                        "is removed on its node.");
  if (!c.used_by.empty()) {
    std::string users;
    for (const auto& one : c.used_by) users += (users.empty() ? "" : ", ") + one;
    return made::refuse(Refusal::in_use, "The secret is used by " + users +
                                             ". Change those endpoints first, or use --force.");
  }
  RemovedT event;
  event.name = c.name;
  event.reason = c.reason;
  event.by = by_whom(ctx);
  made d;
  return d.emit(std::move(event));
}

/// Of two concurrent starts the first wins, because its certificate may have reached clients.
made start_rotation(const StateT& state, const StartRotationT& c, const context& ctx) {
  if (state.next_authority && state.next_authority->certificate != c.replaces) return {};
  if (is_retired(state, *c.authority->private_key)) return concurrent_change();
  RotationStartedT event;
  event.authority = std::make_unique<AuthorityT>(*c.authority);
  event.reason = c.reason;
  event.by = by_whom(ctx);
  made d;
  return d.emit(std::move(event));
}

made finish_rotation(const StateT& state, const FinishRotationT& c, const context& ctx) {
  if (!state.next_authority)
    return made::refuse(Refusal::no_rotation,
                        "No rotation is under way. Start one with `millrace certificate "
                        "rotate-ca`.");
  RotationFinishedT event;
  event.reason = c.reason;
  event.by = by_whom(ctx);
  made d;
  return d.emit(std::move(event));
}

void keep_secret(StateT& state, const SecretT& secret) {
  const auto at = std::ranges::lower_bound(state.secrets, secret.name, {}, &SecretT::name);
  if (at != state.secrets.end() && at->name == secret.name)
    *at = secret;
  else
    state.secrets.insert(at, secret);
}

}  // namespace

decision<secret_set::schema> secret_set::decide(const schema::state& state,
                                                const schema::command& command, context& ctx) {
  if ((ctx.from().systems & client_set::administrator) == 0)
    return made::refuse(Refusal::wrong_route,
                        "Use `millrace secret` or `millrace certificate` instead.");
  if (!in_force(ctx, feature::secrets))
    return made::refuse(Refusal::not_enabled, "Run `millrace cluster upgrade --finish` first.");
  switch (command.type) {
    case Command::Put:
      return put_secret(state, *command.AsPut(), ctx);
    case Command::Remove:
      return remove_secret(state, *command.AsRemove(), ctx);
    case Command::StartRotation:
      return start_rotation(state, *command.AsStartRotation(), ctx);
    case Command::FinishRotation:
      return finish_rotation(state, *command.AsFinishRotation(), ctx);
    case Command::ChangeKey:
      return change_key(state, *command.AsChangeKey(), ctx);
    case Command::NONE:
      break;
  }
  return made::fault("a command without a type");
}

result<void> secret_set::evolve(schema::state& state, const schema::event& event, evolution&) {
  switch (event.type) {
    case Event::Stored:
      keep_secret(state, *event.AsStored()->secret);
      return {};
    case Event::Removed:
      std::erase_if(state.secrets,
                    [&](const auto& one) { return one.name == event.AsRemoved()->name; });
      return {};
    case Event::RotationStarted:
      state.next_authority = std::make_unique<AuthorityT>(*event.AsRotationStarted()->authority);
      return {};
    case Event::RotationFinished:
      state.authority = std::move(state.next_authority);
      return {};
    case Event::KeyChanged:
      apply_key_change(state, *event.AsKeyChanged());
      return {};
    case Event::NONE:
      break;
  }
  return error{"kind.fault", "an event without a type"};
}

}  // namespace millrace::actors
