// The message handlers of an entity.
#include "cluster/runtime/supervision/entity_core.hpp"

#include <stdexcept>
#include <utility>

#include "cluster/journal/entry.hpp"

namespace millrace {

void entity_core::take(entity_mail& mail) {
  ++taken_;
  if (passivated_) return;
  if (mail.deferred.index != 0 && cell_->in_flight())
    cell_->committed(mail.deferred.index, mail.deferred.ordinal);
  switch (mail.what) {
    case entity_order::offer:
      return propose(cell_->offer(std::move(std::get<std::vector<stimulus>>(mail.load)), mail.now));
    case entity_order::committed:
      if (!cell_->in_flight()) return;  // of a cell that was replaced
      cell_->committed(mail.index, mail.ordinal);
      serve_readers();
      return propose(cell_->resume(mail.now));
    case entity_order::evolve:
      return evolve(mail);
    case entity_order::image:
      image_wanted_ = true;
      if (readable()) serve_readers();
      return;
    case entity_order::stored:
      return cell_->stored();
    case entity_order::rest:
      cell_->rest();
      return report(entity_report::rested{cell_->memory()});
    case entity_order::passivate:
      passivated_ = cell_->idle() && !image_wanted_ && !visits_;
      return report(entity_report::passivated{passivated_});
    case entity_order::replace:
      return replace(mail);
    case entity_order::visit:
      return visit(std::move(std::get<std::function<void(cell&)>>(mail.load)));
  }
}

void entity_core::evolve(entity_mail& mail) {
  if (!readable()) {
    if (!evolves_) evolves_ = std::make_unique<std::vector<entity_mail>>();
    evolves_->push_back(std::move(mail));
    return;
  }
  const auto& load = std::get<evolve_load>(mail.load);
  const auto entry = entry_view::trusted(*load.entry);
  changes all;
  auto at = entry.begin();
  for (const auto ordinal : load.ordinals) {
    while (at.ordinal() < ordinal) ++at;
    auto one = cell_->evolve(**at, mail.index, ordinal, entry.stamp());
    std::move(one.indexes.begin(), one.indexes.end(), std::back_inserter(all.indexes));
    std::move(one.parked.begin(), one.parked.end(), std::back_inserter(all.parked));
    std::move(one.unparked.begin(), one.unparked.end(), std::back_inserter(all.unparked));
    if (one.reference) all.reference = std::move(one.reference);
  }
  if (cell_->spoilt()) throw std::runtime_error("a child row cannot be read");
  report(std::move(all));
}

void entity_core::replace(entity_mail& mail) {
  auto legacy = cell_->take_legacy();
  cell_ = std::move(std::get<std::unique_ptr<cell>>(mail.load));
  report(entity_report::reloaded{});
  if (const auto waiting = std::move(evolves_))
    for (auto& held : *waiting) evolve(held);
  serve_readers();
  propose(cell_->inherit(std::move(legacy), mail.now));
}

void entity_core::visit(std::function<void(cell&)> reader) {
  if (readable()) return reader(*cell_);
  if (!visits_) visits_ = std::make_unique<std::vector<std::function<void(cell&)>>>();
  visits_->push_back(std::move(reader));
}

/// Runs before the next batch changes the state.
void entity_core::serve_readers() {
  if (std::exchange(image_wanted_, false))
    report(entity_report::imaged{cell_->image(), cell_->memory()});
  if (const auto waiting = std::move(visits_))
    for (const auto& reader : *waiting) reader(*cell_);
}

void entity_core::report(entity_report::body&& what) {
  const bool waiting = cell_->stashed() > 0 || image_wanted_ || visits_;
  reports_.push_back({slot_, epoch_, std::move(what), waiting ? 0 : taken_});
}

void entity_core::propose(proposal&& p) {
  for (const auto& v : p.verdicts)
    if (v.code == std::string_view("kind.fault"))
      report(entity_report::faulted{std::string(local()), v.detail,
                                    p.reload && &v == &p.verdicts.back()});
  if (!p.empty()) report(std::move(p));
}

}  // namespace millrace
