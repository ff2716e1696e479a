// With "match", one request reads all lots. Without it, each lot has a request of its own.
#include "nodes/adapters/rest/rest_blocks.hpp"

#include <algorithm>

#include "nodes/adapters/kit/http/cut_list.hpp"
#include "nodes/adapters/mapping/mapping_rules.hpp"
#include "nodes/adapters/mapping/xml_lists.hpp"
#include "nodes/adapters/mirror/lot_view.hpp"
#include "nodes/adapters/rest/rest_message.hpp"
#include "nodes/adapters/rest/rest_page.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors {
namespace {

using request_sender = std::function<http_outcome(const lookup_request&)>;

class block_reader {
 public:
  block_reader(const json_value& file, const std::string& plant, const request_sender& send)
      : file_(file), rule_(*file.find("read_blocks")), context_{plant, {}, {}}, send_(send) {}

  result<std::vector<block_reading>> read(const json_value::array& lots) {
    result<json_value::array> records = json_value::array();
    if (rule_.has("match")) records = fetch_all(lots);
    std::vector<block_reading> out;
    for (const auto& lot : lots) {
      if (!rule_.has("match")) records = all_records_of(fetch(lot));
      if (!records) return records.error();
      auto reading = judge(lot, *records);
      if (!reading) return reading.error();
      out.push_back(*std::move(reading));
    }
    return out;
  }

 private:
  struct record_page {
    json_value::array records = {};
    bool is_cut = false;  // the response shows a further page
  };

  static error unreadable(const std::string& why) {
    return {"client.connection", "Reading the blocks failed: " + why};
  }

  static result<json_value::array> all_records_of(result<record_page> page) {
    if (!page) return page.error();
    if (page->is_cut) return unreadable("the response has a further page. Ask for larger ones.");
    return std::move(page->records);
  }

  /// A system may cut a list without saying so. So the lots that a response lacks are asked for
  /// again, until a response has none of them. If it names a further page, even the lots in it may
  /// have more records, so fewer are asked for.
  result<json_value::array> fetch_all(json_value::array missing) {
    json_value::array out;
    for (auto count = missing.size(); !missing.empty();) {
      const auto end = missing.begin() + std::ptrdiff_t(count = std::min(count, missing.size()));
      json_value::array asked(missing.begin(), end);
      auto page = fetch(json_value::make_object({{"lots", asked}}));
      if (page && page->is_cut && (count /= 2) != 0) continue;
      const auto records = all_records_of(std::move(page));
      if (!records) return records.error();
      for (const auto& record : *records) {
        // `judge` reports a record that cannot be matched.
        std::erase_if(asked, [&](const auto& lot) {
          const auto is_its_record = belongs_to(lot, record);
          return !is_its_record || *is_its_record;
        });
        out.push_back(record);
      }
      missing.erase(missing.begin(), end);
      if (asked.size() < count) missing.insert(missing.begin(), asked.begin(), asked.end());
    }
    return out;
  }

  result<record_page> fetch(const json_value& message) {
    const auto request = render_query(file_, rule_, message, context_);
    if (!request) return request.error();
    const auto response =
        send_({request->method, request->path, request->body, {}, request->details});
    // A SOAP service tells of an unknown lot with a fault, which "not_found" may describe.
    const bool has_fault = response.status != 0 && !response.failure.empty();
    auto answer = rest_answer_of(response);
    if (has_fault) answer.status = 200;
    // A 404 page comes from a gateway or a wrong path, and says nothing about the lot.
    const bool is_unknown_lot = response.status == 404 && request->method == "GET" &&
                                !rule_.has("match") && !response.body.starts_with('<');
    if (response.status == 204 || is_unknown_lot || says_not_found(answer, file_, {}))
      return record_page{};
    if (has_fault) return unreadable(response.failure);
    if (!response.ok()) return unreadable(verdict_of(rest_answer_of(response), {}).detail);
    const auto* own = rule_.find("error");
    const auto* pointer = own != nullptr ? own : file_.at("/defaults/error");
    if (const auto reason = error_in_success(response, pointer); !reason.empty())
      return unreadable(reason);
    const auto body = json_value::parse(response.body);
    if (!body) return unreadable("the response is not valid JSON: " + body.error().detail);
    if (const auto why = stated_rejection(file_, *request, response, *body); !why.empty())
      return unreadable(why);
    const auto* list = body->at(rule_.text("records"));
    if (has_xml_records(*request))
      if (const auto elements = xml_list_at(*body, rule_.text("records")))
        return record_page{{elements->begin(), elements->end()},
                           !next_in_link_header(response).empty()};
    if (list != nullptr && list->is_array())
      return record_page{list->items(), !next_in_link_header(response).empty() ||
                                            shows_further_records(*body, list->items().size())};
    if (list != nullptr && list->is_object() && !rule_.has("match"))
      return record_page{json_value::array(1, *list)};
    return unreadable("the response has no list of records at \"" + rule_.text("records") + "\".");
  }

  /// A system may store a number in capitals, or pad it with zeros.
  static std::string comparable(const std::string& number) {
    return fold_case(without_padding(number));
  }

  /// A misspelt pointer must not make every lot seem to be missing.
  [[nodiscard]] result<bool> belongs_to(const json_value& lot, const json_value& record) const {
    const auto* match = rule_.find("match");
    if (match == nullptr) return true;
    for (const auto& [pointer, field] : match->members()) {
      const auto* found = record.at(pointer);
      if (found != nullptr && found->has("#text")) found = found->find("#text");
      if (found == nullptr || found->is_object() || found->is_array())
        return unreadable("a record has no single value at " + pointer + '.');
      if (comparable(found->text()) != comparable(lot.text(field.text()))) return false;
    }
    return true;
  }

  [[nodiscard]] result<block_reading> judge(const json_value& lot,
                                            const json_value::array& records) const {
    constexpr auto gone = block_reading::finding::gone;
    bool is_known = false;
    for (const auto& record : records) {
      const auto is_its_record = belongs_to(lot, record);
      if (!is_its_record) return is_its_record.error();
      if (!*is_its_record) continue;
      is_known = true;
      template_renderer render(file_, record, context_);
      const auto is_blocked = meets_condition(render, rule_.find("blocked"));
      if (!is_blocked) return is_blocked.error();
      if (!*is_blocked)
        return block_reading{gone, "Lot " + lot.text("batch") + " is not blocked in the system."};
    }
    if (is_known) return block_reading{};
    const bool may_lack_it = rule_.text("on_missing") == "intact";
    return block_reading{may_lack_it ? block_reading::finding::intact : gone,
                         "The system has no record of lot " + lot.text("batch") + '.', may_lack_it};
  }

  const json_value& file_;
  const json_value& rule_;
  mapping_context context_;
  const request_sender& send_;
};

}  // namespace

result<std::vector<block_reading>> read_mapped_blocks(const json_value& file,
                                                      const endpoint_context& context,
                                                      http_queries& queries,
                                                      std::span<const std::string> lots) {
  json_value::array described;  // with the values that a hold's delivery has
  for (const auto& id : lots) {
    const auto lot = documents::view_lot(*context.reader, id);
    if (!lot) return lot.error();
    const auto number = lot->erp_id();
    described.push_back(
        json_value::make_object({{"batch", id},
                                 {"erp_batch", number.empty() ? id : number},
                                 {"material", lot->exists() ? lot->material() : id}}));
  }
  return read_blocks_through(file, context.plant, described, [&](const lookup_request& request) {
    const mapped_request query{request.method, request.path, request.body, {}, {}, {},
                               request.details};
    return with_json_body(query, queries.send(query, context.settings.integer("timeout_ms")));
  });
}

result<std::vector<block_reading>> read_blocks_through(const json_value& file,
                                                       const std::string& plant,
                                                       const json_value::array& lots,
                                                       const request_sender& send) {
  return block_reader(file, plant, send).read(lots);
}

}  // namespace millrace::connectors
