// The audit over HTTP. Both answers read the journal page by page and end at a bound that is named:
// what was looked through without a find is no reason to keep a client waiting.
#include "nodes/gateway/admin/audit.hpp"

#include "actors/policy/wrong_times.hpp"
#include "nodes/audit/audit_file.hpp"
#include "nodes/common/json_text.hpp"
#include "nodes/ingress/object_rights.hpp"

namespace millrace::gateway {
namespace {

constexpr std::size_t looked_at_max = 20'000;  // entries, for one page of records

/// What is asked for.
struct stretch {
  entry_query where;
  timestamp until;  // not given = to the end
  audit::filter wanted;
  actors::wrong_times wrong;
};

/// `from` or `to`: a position or a time. Error: request.invalid.
result<void> read_bound(const target& t, std::string_view name, std::uint64_t& index,
                        timestamp& time) {
  const auto text = t.get(name);
  if (text.empty()) return {};
  if (const auto n = parse_number(text, INT64_MAX); n >= 1) {
    index = static_cast<std::uint64_t>(n);
    return {};
  }
  const auto at = timestamp::parse(text);
  const std::string pointer = '/' + std::string(name);
  if (!at)
    return error{"request.invalid",
                 std::string(name) + " is a position (1, 2, …) or a time (RFC 3339)",
                 {{pointer, "neither"}}};
  time = *at;
  return {};
}

result<stretch> read_stretch(const call_ptr& c) {
  const auto& t = c->target;
  stretch s;
  s.where.plant = t.get("plant");
  if (s.where.plant.empty())
    return error{"request.invalid", "name the plant", {{"/plant", "is required"}}};
  if (auto ok = read_bound(t, "from", s.where.from, s.where.since); !ok) return ok.error();
  if (auto ok = read_bound(t, "to", s.where.to, s.until); !ok) return ok.error();
  if (s.where.to != 0 && s.where.from > s.where.to)
    return error{
        "request.invalid", "from must not be later than to", {{"/from", "greater than to"}}};
  s.wanted = {std::string(t.get("actor")), std::string(t.get("principal"))};
  if (!s.wanted.actor.empty() && s.wanted.actor.find('/') == std::string::npos)
    return error{"request.invalid", "actor is kind/id", {{"/actor", "not kind/id"}}};
  if (!t.has("cursor")) return s;
  const auto after = parse_number(t.get("cursor"), INT64_MAX);
  if (after < 1)
    return error{"cursor.invalid", "The cursor is invalid. Use the `next` of an earlier page."};
  s.where.from = static_cast<std::uint64_t>(after);
  s.where.since = {};
  return s;
}

/// Drops what is stamped after `until`; true when there was something.
bool cut_at(entry_page& page, const stretch& s) {
  const auto until = s.until;
  if (!until.given()) return false;
  for (std::size_t i = 0; i < page.entries.size(); ++i) {
    const auto stamp = audit::stamp_of(page.entries[i]);
    if (!stamp.given() || stamp <= until) continue;
    if (actors::earliest_time(s.wrong, stamp) != stamp) continue;  // its real time is unknown
    page.next = page.entries[i].index;
    page.entries.resize(i);
    return true;
  }
  return false;
}

/// The `truncated` member of a response; empty if retention has removed nothing of the range.
std::string truncation_of(const entry_page& page) {
  std::string out;
  if (page.retained_from != 0)
    json_object(out).number("first", page.retained_from).when("since", page.retained_since);
  return out;
}

/// The stretch of a call that may have it; nothing when the call has been answered.
std::optional<stretch> take_stretch(core& g, const call_ptr& c, const entry_source* journals) {
  if (refused_for_operators(c)) return std::nullopt;
  if (journals == nullptr)
    return c->fail({"node.not_ready", "this node shows no journals"}), std::nullopt;
  auto s = read_stretch(c);
  if (!s) return c->fail(s.error()), std::nullopt;
  if (unknown_plant(g, c, s->where.plant)) return std::nullopt;
  for (const auto& kind : g.model.kinds()) {
    if (!may_read(c->who, &kind)) s->wanted.hidden_kinds.insert(kind.name);
    if (!may_read_details(c->who, &kind)) s->wanted.kinds_without_data.insert(kind.name);
  }
  return *std::move(s);
}

/// Entries with wrong stamps must not end a period, because earlier stamps follow them.
void with_wrong_times(core& g, const call_ptr& c, const stretch& asked,
                      const std::function<void(const stretch&)>& then) {
  if (!asked.until.given()) return then(asked);
  g.engine.read({asked.where.plant, "plant", asked.where.plant}, consistency::local,
                on_thread_of<actor_view>(c, [c, asked, then](const result<actor_view>& site) {
                  if (!site && site.error().code != "actor.unknown") return c->fail(site.error());
                  auto known = asked;
                  if (site)
                    known.wrong = unpack_table<millrace::plant::StateT>(site->state).wrong_times;
                  then(known);
                }));
}

/// The chain proves an entry only as a whole, so no record can be left out of its payload.
result<void> check_payload_readable(const chained_entry& e, const audit::filter& wanted) {
  if (wanted.hidden_kinds.empty()) return {};
  const auto kinds = audit::kinds_in(e);
  if (!kinds) return kinds.error();
  for (const auto& kind : *kinds)
    if (wanted.hidden_kinds.contains(kind))
      return error{"command.not_authorised",
                   "Entry " + std::to_string(e.index) + " has a record of " + kind +
                       ". Only an operator with access to every plant may export it."};
  return {};
}

/// Records page by page until there are enough, or enough was looked at.
struct record_walk : std::enable_shared_from_this<record_walk> {
  core& g;
  entry_source& journals;
  call_ptr c;
  stretch what;
  std::size_t limit;
  std::size_t count = 0, looked_at = 0;
  std::string items, truncated;

  record_walk(core& core_, entry_source& from, call_ptr call_, stretch s, std::size_t n)
      : g(core_), journals(from), c(std::move(call_)), what(std::move(s)), limit(n) {}
  void step() {
    journals.entries(what.where, on_thread_of<entry_page>(
                                     c, [self = shared_from_this()](result<entry_page> page) {
                                       if (!page) return self->c->fail(page.error());
                                       self->take(std::move(*page));
                                     }));
  }
  void take(entry_page page) {
    if (truncated.empty()) truncated = truncation_of(page);
    const bool cut = cut_at(page, what);
    for (const auto& e : page.entries) {
      if (count >= limit) return finish(e.index);
      ++looked_at;
      const auto records = audit::records_of(g.model, e, what.wanted);
      if (!records) return c->fail(records.error());
      for (const auto& r : *records) {
        if (count++ > 0) items += ',';
        items += r;
      }
    }
    if (cut || page.at_end) return finish(0);
    if (count >= limit || looked_at >= looked_at_max) return finish(page.next);
    what.where.from = page.next;
    what.where.since = {};
    step();
  }
  void finish(std::uint64_t next) {
    std::string out;
    {
      json_object o(out);
      o.raw("items", "[" + items + "]");
      if (!truncated.empty()) o.raw("truncated", truncated);
      o.raw("next", next == 0 ? "null" : '"' + std::to_string(next) + '"');
    }
    c->json(200, std::move(out));
  }
};

void answer_entries(core& g, const call_ptr& c, const stretch& s, entry_page page) {
  const bool cut = cut_at(page, s);
  c->is_foreign_plant = nullptr;  // the records have to match the payloads
  std::string lines;
  for (const auto& e : page.entries) {
    auto line = audit::entry_line(g.model, e, s.wanted);
    if (!line) return c->fail(line.error());
    const bool withheld = line->find("\"payload\":") == std::string::npos;
    if (const auto allowed = check_payload_readable(e, s.wanted); !allowed && !withheld)
      return c->fail(allowed.error());
    line->pop_back();
    lines += (lines.empty() ? "" : ",") + *line;
  }
  std::string out;
  {
    json_object o(out);
    o.text("plant", s.where.plant).number("generation", page.generation);
    o.text("version", this_program().version);
    o.some("before", to_hex(page.before));
    o.raw("entries", "[" + lines + "]");
    if (page.retained_from != 0) o.raw("truncated", truncation_of(page));
    o.raw("next", cut || page.at_end ? "null" : '"' + std::to_string(page.next) + '"');
  }
  c->json(200, std::move(out));
}

}  // namespace

void answer_with_retention(core& g, const call_ptr& c, const std::string& plant, std::string body) {
  auto* journals = g.services.get<entry_source>();
  if (journals == nullptr) return c->json(200, std::move(body));
  journals->entries({plant, 0, 1, {}, 1},
                    on_thread_of<entry_page>(
                        c, [c, out = std::move(body)](const result<entry_page>& page) mutable {
                          if (page && page->retained_from != 0)
                            out.insert(out.size() - 1, ",\"truncated\":" + truncation_of(*page));
                          c->json(200, std::move(out));
                        }));
}

void get_audit(core& g, const call_ptr& c, entry_source* journals) {
  const auto limit = limit_of(c->target, 100);
  if (bad_limit(c, limit)) return;
  auto s = take_stretch(g, c, journals);
  if (!s) return;
  s->wanted.only_clients = c->target.get("clients") == "true";
  with_wrong_times(g, c, *s, [&g, journals, c, limit](const stretch& known) {
    std::make_shared<record_walk>(g, *journals, c, known, static_cast<std::size_t>(limit))->step();
  });
}

void get_audit_entries(core& g, const call_ptr& c, entry_source* journals) {
  const auto limit = limit_of(c->target, 1000);
  if (bad_limit(c, limit)) return;
  auto s = take_stretch(g, c, journals);
  if (!s) return;
  s->where.limit = static_cast<std::uint32_t>(limit);
  with_wrong_times(g, c, *s, [&g, journals, c](const stretch& known) {
    journals->entries(
        known.where, on_thread_of<entry_page>(c, [&g, c, known](result<entry_page> page) {
          page ? answer_entries(g, c, known, std::move(*page)) : c->fail(page.error());
        }));
  });
}

}  // namespace millrace::gateway
