// The templates in a request may have members of any name, so only the request's own ones count.
#include "nodes/adapters/mapping/request_members.hpp"

#include <algorithm>
#include <functional>

#include "nodes/adapters/mapping/mapping_requests.hpp"
#include "nodes/adapters/mapping/message_values.hpp"

namespace millrace {
namespace {

/// Returns the pointer of what it looks for, or nothing.
using node_search = std::function<std::string(const std::string& at, const json_value& node)>;

std::string search_items(const std::string& at, const json_value& list, const node_search& search) {
  for (std::size_t i = 0; i < list.items().size(); ++i)
    if (auto found = search(at + '/' + std::to_string(i), list.items()[i]); !found.empty())
      return found;
  return {};
}

/// `node` is a request, a rule or a list of them.
std::string search_request(const std::string& at, const json_value& node,
                           const node_search& search) {
  if (node.is_array())
    return search_items(at, node, [&](const std::string& here, const json_value& one) {
      return search_request(here, one, search);
    });
  auto found = search(at, node);
  for (const std::string name : {"requests", "lookup", "result", "logout"})
    if (found.empty() && node.has(name))
      found = search_request(at + '/' + name, *node.find(name), search);
  return found;
}

std::string search_requests(const json_value& file, const node_search& search) {
  std::string found;
  for (const std::string name : {"login", "defaults", "events"})
    if (found.empty() && file.has(name))
      found = search_request('/' + name, *file.find(name), search);
  if (const auto* rules = file.find("deliveries"))
    for (const auto& [type, entry] : rules->members())
      if (found.empty()) found = search_request("/deliveries/" + type, entry, search);
  return found;
}

/// Every value of the file, at any depth.
std::string search_values(const std::string& at, const json_value& node,
                          const node_search& search) {
  auto found = search(at, node);
  for (const auto& [key, value] : node.members())
    if (found.empty()) found = search_values(at + pointer_step(key), value, search);
  if (!found.empty()) return found;
  return search_items(at, node, [&](const std::string& here, const json_value& one) {
    return search_values(here, one, search);
  });
}

bool is_detail_member(const json_value::member& one) {
  const auto is_among = [&](const auto& names) {
    return std::ranges::find(names, one.key) != names.end();
  };
  return is_among(format_members) || is_among(outcome_members) || is_among(late_members) ||
         is_among(statement_members) ||
         (one.key == "document" && one.value.text().starts_with(headers_pointer));
}

std::string member_besides(const std::string& at, const json_value* node,
                           std::initializer_list<std::string_view> known) {
  if (node != nullptr)
    for (const auto& one : node->members())
      if (std::ranges::find(known, one.key) == known.end()) return at + '/' + one.key;
  return {};
}

/// The lists name what level 6 knows.
std::string new_inbound_member(const json_value& file) {
  auto found = member_besides("/inbound", file.find("inbound"),
                              {"records", "key", "own_reference", "poll", "rules"});
  if (found.empty())
    found = member_besides("/inbound/poll", file.at("/inbound/poll"),
                           {"path", "start", "cursor", "response_cursor", "overlap", "next_link",
                            "next_path", "page_size", "body", "next_body", "error"});
  if (found.empty())
    found = member_besides(
        "/read_blocks", file.find("read_blocks"),
        {"description", "path", "body", "error", "records", "match", "blocked", "on_missing"});
  const auto* rules = file.at("/inbound/rules");
  if (!found.empty() || rules == nullptr) return found;
  return search_items("/inbound/rules", *rules, [](const std::string& at, const json_value& rule) {
    return member_besides(at, &rule,
                          {"description", "when", "ignore", "subject", "version", "commands"});
  });
}

bool reads_new_value(std::string_view text) {
  return std::ranges::any_of(
      std::array<std::string_view, 4>{secrets_pointer, headers_pointer, "/millrace/source",
                                      "/millrace/message_id"},
      [&](std::string_view pointer) { return text.find(pointer) != std::string_view::npos; });
}

std::string new_template(const std::string& at, const json_value& node) {
  const bool is_new =
      node.has("$encode") || node.has("$secret") || (node.has("$from") && node.has("decode")) ||
      reads_new_value(node.text()) ||
      std::ranges::any_of(node.members(), [](const auto& one) { return reads_new_value(one.key); });
  return is_new ? at : std::string();
}

}  // namespace

bool has_detail_member(const json_value& node) {
  return std::ranges::any_of(node.members(), is_detail_member);
}

std::string statement_of(const json_value& node) {
  auto out = node.text("sql");
  for (const auto& line : node.find("sql")->items()) out += (out.empty() ? "" : "\n") + line.text();
  return out;
}

std::string find_request_member(const json_value& file,
                                std::initializer_list<std::string_view> names) {
  return search_requests(file, [&](const std::string& at, const json_value& node) {
    const auto* found = std::ranges::find_if(
        names, [&](auto name) { return node.has(name) && !node.find(name)->is_null(); });
    return found != names.end() ? at + '/' + std::string(*found) : std::string();
  });
}

std::string find_listed_question(const json_value& file) {
  return search_requests(file, [](const std::string& at, const json_value& node) {
    return node.has("name") && (is_search(node) || has_lookup(node)) ? at : std::string();
  });
}

std::string member_against_batches(const json_value& file) {
  if (file.has("login")) return "/login";
  if (auto found = find_request_member(file, {"content", "response_content", "headers"});
      !found.empty())
    return found;
  return search_requests(file, [](const std::string& at, const json_value& node) {
    return secrets_read_by(node).empty() ? std::string() : at;
  });
}

std::set<std::string> secrets_read_by(const json_value& file) {
  std::set<std::string> out;
  const auto take_pointer = [&](std::string_view pointer) {
    if (pointer.starts_with(secrets_pointer)) out.insert(member_name(pointer));
  };
  search_values({}, file, [&](const std::string&, const json_value& node) {
    if (node.has("$secret")) out.insert(node.text("$secret"));
    take_pointer(node.text());
    for (const auto& part : pattern_parts(node.text()).value_or(std::vector<pattern_part>()))
      if (part.pointer) take_pointer(part.text);
    return std::string();
  });
  return out;
}

std::string member_of_level_7(const json_value& file) {
  if (file.has("login")) return "/login";
  auto found = search_requests(file, [](const std::string& at, const json_value& node) {
    const auto first = std::ranges::find_if(node.members(), is_detail_member);
    return first != node.members().end() ? at + '/' + first->key : std::string();
  });
  if (found.empty()) found = new_inbound_member(file);
  if (found.empty() && message_values(file).are_read()) found = "/inbound";  // through Lua too
  return found.empty() ? search_values({}, file, new_template) : found;
}

}  // namespace millrace
