// Each request gets a renderer of its own, because Lua sees a copy of the message.
#include "nodes/adapters/mapping/mapping_requests.hpp"

#include "actors/common/ignored_delivery.hpp"
#include "nodes/adapters/kit/http/cut_list.hpp"
#include "nodes/adapters/kit/outcomes.hpp"
#include "nodes/adapters/mapping/delivery_rules.hpp"

namespace millrace {
namespace {

constexpr std::size_t response_depth_max = 64;

/// A response may be a single value, such as `true`. What is not JSON counts as a string.
json_value response_value_of(std::string_view body) {
  const auto parsed = json_value::parse('[' + std::string(body) + ']', response_depth_max);
  return parsed && parsed->items().size() == 1 ? parsed->items().front() : json_value(body);
}

/// The "document" of a search, divided at the first item of a list.
struct searched_list {
  std::string place;     // in the message
  std::string document;  // in each record
  std::span<const json_value> records;
};

std::optional<searched_list> list_found_by(const json_value& search, const json_value& message) {
  const auto pointer = search.text("document");
  const auto first = (pointer + '/').find("/0/");
  if (first == std::string::npos) return std::nullopt;
  const auto place = "/responses/" + search.text("name") + pointer.substr(0, first);
  const auto* list = message.at(place);
  if (list == nullptr) return std::nullopt;
  return searched_list{place, pointer.substr(first + 2), list->items()};
}

bool reads_all_records(const json_value& file, std::span<const json_value> requests,
                       const searched_list& list) {
  return std::ranges::any_of(requests, [&](const json_value& request) {
    // Lua may read any item of the list that it names.
    const bool has_lua = request.dump().find("\"$lua\"") != std::string::npos;
    return reads_pointer(file, request, has_lua ? list.place : list.place + "/1");
  });
}

}  // namespace

bool is_search(const json_value& request) {
  return request.text("search") == "true" || request.text("method") == "GET";
}

bool has_lookup(const json_value& request) {
  return request.has("lookup") && !request.find("lookup")->is_null();
}

bool depends_on_responses(const json_value& file, const json_value& request) {
  const auto* when = request.find("when");
  if (when == nullptr) return false;
  const auto condition = json_value::make_object({{"when", *when}});
  return reads_pointer(file, condition, "/responses") ||
         reads_pointer(file, condition, "/documents");
}

bool may_book_twice(const json_value& file, const json_value& request) {
  return !is_search(request) && !has_lookup(request) && request.text("repeatable") != "true" &&
         !depends_on_responses(file, request);
}

request_list::request_list(const json_value& file, const json_value& rule, json_value envelope,
                           const mapping_context& context)
    : file_(file),
      rule_(rule),
      requests_(rule.find("requests")->items()),
      context_(context_for(envelope, context)),
      message_(std::move(envelope)) {
  message_.set("responses", json_value::make_object()).set("documents", json_value::make_object());
}

result<std::vector<mapped_request>> request_list::render(const json_value& request) const {
  const auto named = [&](const error& why) {
    return error{why.code, "request \"" + request.text("name") + "\": " + why.detail};
  };
  template_renderer renderer(file_, message_, context_);
  const auto is_wanted = meets_condition(renderer, request.find("when"));
  if (!is_wanted) return named(is_wanted.error());
  std::vector<mapped_request> out;
  if (!*is_wanted) return out;
  std::vector<const json_value*> items{nullptr};
  if (request.has("each")) {
    const auto* list = message_.at(request.text("each"));
    if (list == nullptr || !list->is_array())
      return named({"mapping.bad_value", request.text("each") + " is not a list"});
    items.clear();
    for (const auto& item : list->items()) items.push_back(&item);
  }
  for (const auto* item : items) {
    auto one = render_request(file_, request, message_, renderer, item, &rule_);
    if (!one) return named(one.error());
    out.push_back(*std::move(one));
  }
  return out;
}

const json_value* request_list::delivered_item(const json_value& request,
                                               std::size_t position) const {
  const auto pointer = request.text("each");
  return pointer.starts_with("/data/") ? message_.at(pointer + '/' + std::to_string(position))
                                       : nullptr;
}

std::size_t request_list::ambiguous_results(const json_value& search) const {
  const auto list = list_found_by(search, message_);
  const auto uses_first = [&](const json_value& request) {
    auto sent = json_value::make_object({{"path", request.text("path")}});
    for (const auto* name : {"body", "headers", "parameters"})
      if (const auto* part = request.find(name)) sent.set(name, *part);
    return reads_pointer(file_, sent, "/documents/" + search.text("name"));
  };
  if (!list || list->records.size() < 2) return 0;
  return std::ranges::any_of(requests_, uses_first) ? list->records.size() : 0;
}

bool request_list::is_cut(const json_value& search, bool has_next_link) const {
  const auto list = list_found_by(search, message_);
  return list && reads_all_records(file_, requests_, *list) &&
         (has_next_link || shows_further_records(*message_.at("/responses/" + search.text("name")),
                                                 list->records.size()));
}

std::set<std::string> request_list::used_records(const json_value& search) const {
  std::set<std::string> out;
  if (const auto list = list_found_by(search, message_);
      list && reads_all_records(file_, requests_, *list))
    for (const auto& record : list->records)
      if (const auto* document = record.at(list->document)) out.insert(document->text());
  return out;
}

result<mapped_request> request_list::first() const {
  for (const auto& request : requests_) {
    const auto rendered = render(request);
    if (!rendered) return rendered.error();
    if (!rendered->empty()) return rendered->front();
  }
  if (message_.text("type") == hold_lift_type)
    if (const auto* last = message_.at("/data/last"); last != nullptr && !last->truth())
      return withheld_lift();
  return error{"mapping.ignored", std::string(actors::ignored_detail_start) +
                                      message_.text("type") + ": no request's condition is met."};
}

void request_list::take_response(const json_value& request, std::string_view body) {
  auto response = response_value_of(body);
  take_document(request, response, request.text("document"));
  keep("responses", request, std::move(response));
}

void request_list::take_lookup(const json_value& request, std::string_view body) {
  take_document(request, response_value_of(body), request.find("lookup")->text("document"));
}

void request_list::take_document(const json_value& request, const json_value& response,
                                 const std::string& pointer) {
  const auto* found = pointer.empty() ? nullptr : response.at(pointer);
  // Some systems write false for "none".
  if (found != nullptr && !found->text().empty() && (!found->is_bool() || found->truth()))
    keep("documents", request, *found);
}

void request_list::keep(std::string_view group, const json_value& request, json_value value) {
  auto all = *message_.find(group);
  all.set(request.text("name"), std::move(value));
  message_.set(group, std::move(all));
}

}  // namespace millrace
