// A next link takes precedence, then "next_path" and "next_body". With none, the list is asked
// again from the highest position seen, until that stops moving.
#include "nodes/adapters/rest/rest_paging.hpp"

#include <algorithm>

#include "nodes/adapters/kit/http/cut_list.hpp"
#include "nodes/adapters/mapping/mapping_inbound.hpp"
#include "nodes/adapters/mapping/mapping_rules.hpp"
#include "nodes/adapters/mapping/request_details.hpp"
#include "nodes/adapters/mapping/xml_lists.hpp"
#include "nodes/tables/values.hpp"
#include "schemas/time_zone.hpp"

namespace millrace::connectors {
namespace {

constexpr std::int64_t default_overlap_s = 60;
constexpr std::int64_t clock_skew_ms_max = 5 * 60'000;

bool is_compact_time(const std::string& text) { return text.size() == 14; }
bool is_dashed_time(const std::string& text) { return text.size() >= 19 && text[4] == '-'; }

/// Rows commit out of order, so a sweep starts a little before the cursor.
std::string with_overlap(const std::string& cursor, const json_value& overlap) {
  const auto earlier = [&](timestamp at) {
    return std::max(at.plus_ms(-1000 * overlap.integer(default_overlap_s)), timestamp());
  };
  if (overlap.text() == "0") return cursor;
  if (const auto at = timestamp::parse(cursor)) return earlier(*at).to_string();
  // Local times keep their form: "20261201080000" or "2026-12-01 08:00:00".
  const bool compact = is_compact_time(cursor), dashed = is_dashed_time(cursor);
  if (const auto at = tables::read_time(cursor, "UTC"); (compact || dashed) && at && at->given())
    return format_local(earlier(*at), "UTC",
                        compact ? "%Y%m%d%H%M%S" : "%Y-%m-%d" + cursor.substr(10, 1) + "%H:%M:%S");
  const auto number = json_value(cursor).integer(-1);
  if (number < 0) return cursor;
  auto out = std::to_string(std::max<std::int64_t>(number - overlap.integer(), 0));
  return cursor.starts_with('0') ? out.insert(0, cursor.size() - out.size(), '0') : out;
}

/// Not given if the position is no time. Without a zone, a local time counts as early as any zone
/// could make it.
timestamp time_at(const std::string& position, const std::string& zone) {
  constexpr std::int64_t zone_offset_ms_max = 14 * 3'600'000LL;
  if (const auto at = timestamp::parse(position)) return *at;
  if (!is_compact_time(position) && !is_dashed_time(position)) return {};
  const auto at = tables::read_time(position, zone.empty() ? "UTC" : zone);
  if (!at || !at->given()) return {};
  return zone.empty() ? at->plus_ms(-zone_offset_ms_max) : *at;
}

std::string text_at_pointer(const json_value& value, const std::string& pointer) {
  const auto* found = value.at(pointer);
  if (found != nullptr && !pointer.empty() && found->has("#text")) found = found->find("#text");
  return found != nullptr && !found->is_bool() ? found->text() : std::string();
}

/// A poll without a "content" expects that of all inbound messages, and sends it too if it is XML.
json_value with_inbound_content(json_value poll, const json_value& inbound) {
  for (const auto* name : {"namespace", "action"})
    if (inbound.has(name) && !poll.has(name)) poll.set(name, *inbound.find(name));
  const auto* content = inbound.find("content");
  if (content == nullptr || poll.has("content")) return poll;
  if (!poll.has("response_content")) poll.set("response_content", *content);
  if (is_xml_content(*content)) poll.set("content", *content);
  return poll;
}

}  // namespace

result<rest_paging::page_request> rest_paging::request_for(const json_value& values,
                                                           bool is_later) const {
  auto node = with_inbound_content(poll_, *file_.find("inbound"));
  for (const std::string name : {"path", "body"})
    if (const auto* later = is_later ? poll_.find("next_" + name) : nullptr) node.set(name, *later);
  auto request = render_query(file_, node, values, {});
  if (!request) return request.error();
  return page_request{join_url(base_url_, request->path), request->body, *request};
}

result<std::string> rest_paging::position_of(const json_value& record) const {
  const auto* rule = poll_.find("cursor");
  if (rule == nullptr || !rule->is_object()) return text_at_pointer(record, poll_.text("cursor"));
  const auto value = template_renderer(file_, record, {}).body(*rule, nullptr);
  if (!value) return error{value.error().code, "The poll's cursor: " + value.error().detail};
  return text_at_pointer(value->value_or(json_value()), "");
}

bool rest_paging::may_be_cut(const poll_sweep& sweep, std::span<const json_value> records) const {
  if (sweep.linked || records.empty() || !poll_.has("cursor") || poll_.has("next_link") ||
      has_later_pages())
    return false;
  // A limit that the mapping does not state is taken to be a round number.
  const bool is_full = poll_.has("page_size")
                           ? std::ssize(records) >= json_value(poll_.text("page_size")).integer()
                           : is_round_count(records.size());
  if (!is_full) return false;
  std::vector<std::string> positions;
  for (const auto& record : records) {
    const auto position = position_of(record);
    if (!position) return false;  // `advance` reports it
    positions.push_back(sortable_position(*position));
  }
  return positions.front() != positions.back() &&
         std::ranges::is_sorted(positions, std::greater()) &&
         positions.back() > sortable_position(sweep.highest);
}

result<poll_sweep> rest_paging::begin(const std::string& cursor) const {
  const auto start = poll_.text("start");
  poll_sweep out;
  out.from = out.highest = cursor.empty() ? start : cursor;
  if (poll_.has("cursor")) {
    out.from = with_overlap(out.from, poll_.text("overlap"));
    if (sortable_position(out.from) <= sortable_position(start)) out.from = start;
  }
  auto first = request_for(json_value::make_object({{"cursor", out.from}}), false);
  if (!first) return std::move(first).error();
  out.url = std::move(first->url);
  out.body = std::move(first->body);
  out.request = std::move(first->mapped);
  return out;
}

result<poll_sweep> rest_paging::advance(poll_sweep sweep, const http_answer& response,
                                        const json_value& body, std::span<const json_value> records,
                                        timestamp now) const {
  ++sweep.pages;
  sweep.linked |= !next_in_link_header(response).empty();
  sweep.records += records.size();
  if (may_be_cut(sweep, records)) return poll_sweep{.highest = sweep.highest, .may_be_cut = true};
  if (sweep.pages == 1) sweep.started = now;
  // A record of an earlier page may have changed since the start, so the next sweep covers that
  // time.
  const auto latest =
      sweep.pages > 1 && has_later_pages() ? sweep.started : now.plus_ms(clock_skew_ms_max);
  for (const auto& record : records) {
    auto found = position_of(record);
    if (!found) return std::move(found).error();
    auto position = *std::move(found);
    // One record dated in the future would hide all changes until then.
    if (time_at(position, file_.text("time_zone")) > latest) continue;
    if (sortable_position(position) > sortable_position(sweep.highest))
      sweep.highest = std::move(position);
  }
  if (auto token = text_at_pointer(body, poll_.text("response_cursor")); !token.empty())
    sweep.highest = std::move(token);
  auto next = next_request(sweep, response, body, records);
  if (!next) return std::move(next).error();
  if (*next == page_request{sweep.url, sweep.body})
    return error{"mapping.bad_value",
                 "Paging does not advance: the next page has the same URL and body. Set next_link, "
                 "next_path or next_body, or ask for larger pages."};
  sweep.url = std::move(next->url);
  sweep.body = std::move(next->body);
  sweep.request = std::move(next->mapped);
  return sweep;
}

result<rest_paging::page_request> rest_paging::next_request(
    const poll_sweep& sweep, const http_answer& response, const json_value& body,
    std::span<const json_value> records) const {
  auto link = text_at_pointer(body, poll_.text("next_link"));
  if (link.empty()) link = next_in_link_header(response);
  if (!link.empty()) {
    const auto url = resolve_link(sweep.url, link);
    if (!url) return error{"mapping.bad_value", "The link to the next page leads to another host."};
    page_request next{*url, {}, sweep.request};  // it keeps the headers and the formats
    next.mapped.method = "GET";
    next.mapped.path = *url;
    next.mapped.body.clear();
    return next;
  }
  const auto page_size = json_value(poll_.text("page_size")).integer(1);
  auto later = json_value::make_object({{"path", poll_.text("next_path")}});
  if (const auto* query = poll_.find("next_body")) later.set("body", *query);
  const bool by_token = reads_pointer(file_, later, "/response");
  const page_request current{sweep.url, sweep.body};
  // The server's limit may be below the size that was asked for.
  const bool is_last =
      std::ssize(records) < page_size &&
      !((has_later_pages() ? !records.empty() : is_round_count(records.size())) &&
        shows_further_records(body, records.size(),
                              has_later_pages() ? sweep.records - records.size() : 0));
  if (poll_.has("next_link") || sweep.linked || (!by_token && is_last)) return page_request{};
  if (has_later_pages()) {
    auto values = json_value::make_object({{"cursor", sweep.from},
                                           {"page", sweep.pages + 1},
                                           {"page0", sweep.pages},
                                           {"offset", sweep.records}});
    if (by_token) values.set("response", body);
    if (!records.empty()) values.set("last", records.back());
    auto next = request_for(values, true);
    if (by_token && (!next || (records.empty() && *next == current))) return page_request{};
    return next;
  }
  auto next = request_for(json_value::make_object({{"cursor", sweep.highest}}), false);
  if (next && *next == current && !poll_.has("page_size")) return page_request{};
  return next;
}

}  // namespace millrace::connectors
