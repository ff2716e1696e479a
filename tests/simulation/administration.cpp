// What platform operations do while the floor runs: rights that are lent and taken back, systems
// that do what is not theirs, service levels, and a plant that was acquired coming in.

#include <utility>

#include "actors/platform/onboarding.hpp"
#include "actors/platform/service_level.hpp"
#include "actors/policy/ownership.hpp"
#include "schemas/inventory/batch_kind.hpp"
#include "tests/simulation/clients.hpp"

namespace millrace::simulation {
namespace {

constexpr std::int64_t second_us = 1'000'000;

}  // namespace

shared_operation clients::draw_administration(const std::string& plant) {
  switch (world_.below(6)) {
    case 0:
    case 1:
      return draw_trespass(plant);
    case 2:
      return draw_delegation(plant);
    case 3:
      return draw_service_level(plant);
    default:
      return draw_onboarding(plant);
  }
}

// Who has placed a hold would like to end it, and may not: that goes on record, once.
shared_operation clients::draw_trespass(const std::string& plant) {
  if (holds_.empty()) return draw_hold(plant);
  const auto& placed = *holds_[world_.below(holds_.size())];
  batch::ReleaseHoldT c;
  c.hold = placed.report;
  c.reason = "simulated";
  return make<batch::ReleaseHoldT, batch::schema>(placed.to.plant, placed.to.id, c, System::mes);
}

shared_operation clients::draw_delegation(const std::string& plant) {
  namespace own = millrace::ownership;
  const auto name = numbered("DG-", world_.below(4));
  if (world_.chance(0.4)) {
    own::EndDelegationT c;
    c.delegation = name;
    c.reason = "simulated";
    return make<own::EndDelegationT, own::schema>(plant, std::string(actors::ownership::its_id), c,
                                                  System::ops);
  }
  own::DelegateT c;
  c.delegation = name;
  c.owner = System::mes;
  c.to = System::erp;
  c.command = "order/confirm-operation";
  c.until = timestamp::from_micros(world_.now().micros() +
                                   static_cast<std::int64_t>(world_.below(5)) * second_us);
  c.reason = "simulated";
  return make<own::DelegateT, own::schema>(plant, std::string(actors::ownership::its_id), c,
                                           System::ops);
}

shared_operation clients::draw_service_level(const std::string& plant) {
  namespace sl = millrace::service_level;
  static const auto known = actors::default_service_levels();
  const auto& one = known[world_.below(2)];
  const auto send = [&](const auto& c) {
    return make<std::decay_t<decltype(c)>, sl::schema>(plant, one.name, c, System::ops);
  };
  switch (world_.below(5)) {
    case 0: {
      sl::DefineT c;
      c.from_event = one.definition.from_event;
      c.from_key = one.definition.from_key;
      c.to_event = one.definition.to_event;
      c.to_key = one.definition.to_key;
      c.target_ms = 1'000 * (1 + world_.below(3));
      c.objective = one.definition.objective;
      c.window_h = 1;
      return send(c);
    }
    case 1: {
      sl::WithdrawT c;
      c.reason = "simulated";
      return send(c);
    }
    case 2:
      return send(sl::ClearAlertT());
    default: {
      sl::RaiseAlertT c;
      c.bad = 1 + world_.below(9);
      return send(c);
    }
  }
}

// Stages that are entered and left, with the checks and the orders that they want.
shared_operation clients::draw_onboarding(const std::string& plant) {
  namespace ob = millrace::onboarding;
  const auto send = [&](const auto& c) {
    return make<std::decay_t<decltype(c)>, ob::schema>(
        plant, std::string(actors::onboarding::its_id), c, System::ops);
  };
  switch (world_.below(6)) {
    case 0: {
      ob::NoteImportT c;
      c.file = std::make_unique<ob::ImportT>();
      c.file->name = numbered("orders-", world_.below(2));
      c.file->lines = 1 + static_cast<std::uint32_t>(world_.below(9));
      return send(c);
    }
    case 1: {
      ob::ChooseOrdersT c;
      c.orders = {any("O-", 3), any("O-", 3)};
      return send(c);
    }
    case 2:
    case 3: {
      ob::RecordChecksT c;
      for (const char* name :
           {"imports", "orders", "systems", "deadletters", "exceptions", "stock"}) {
        auto& check = c.checks.emplace_back();
        check.check = name;
        check.passed = world_.chance(0.95);
        check.detail = "simulated";
      }
      return send(c);
    }
    default: {
      ob::EnterStageT c;
      c.stage = ob::EnumValuesStage()[world_.below(3)];
      c.reason = "simulated";
      return send(c);
    }
  }
}

}  // namespace millrace::simulation
