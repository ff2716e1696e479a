// Without a plant, as in a test of a mapping, no actor exists.
#include "nodes/adapters/mapping/mapping_record.hpp"

#include "nodes/adapters/kit/known_actors.hpp"
#include "nodes/adapters/mapping/xml_lists.hpp"
#include "nodes/adapters/mirror/plant_lot.hpp"
#include "nodes/tables/header.hpp"
#include "schemas/text.hpp"

namespace millrace {

mapped_endpoint::mapped_endpoint(const connectors::endpoint_context& context)
    : plant_(context.plant), reader_(context.reader) {
  for (const auto& [name, given] : context.settings.values)
    if (name != "mapping") settings_.values.emplace(name, given);
}

result<json_value> mapped_endpoint::state(std::string_view kind, const std::string& id) const {
  if (!reader_ || !is_actor_id(id)) return json_value();
  return connectors::state_or_null(*reader_, kind, id);
}

bool mapped_endpoint::remembers(const std::string& fact) const {
  auto* memory = dynamic_cast<connectors::remembering_reader*>(reader_.get());
  return memory != nullptr && memory->known().contains(fact);
}

void mapped_endpoint::remember(std::string fact) const {
  if (auto* memory = dynamic_cast<connectors::remembering_reader*>(reader_.get()))
    memory->known().add(std::move(fact));
}

result<bool> mapped_endpoint::exists(std::string_view kind, const std::string& id) const {
  auto address = std::string(kind) + '/' + id;
  if (remembers(address)) return true;
  const auto found = state(kind, id);
  if (!found) return found.error().code == "actor.quarantined" ? result<bool>(true) : found.error();
  if (found->is_null()) return false;
  remember(std::move(address));
  return true;
}

record_scope::record_scope(const json_value& file, const json_value& values_of_record,
                           const record_form& form_of_record, const mapped_endpoint& served,
                           mapping_context context)
    : record(values_of_record),
      form(form_of_record),
      endpoint(served),
      values(served.settings(), form_of_record.separator),
      render(file, values_of_record, std::move(context), &values),
      file_(file) {
  for (const auto& [name, value] : form.message.members()) render.add_context(name, value);
}

bool record_scope::has_xml_documents() const {
  const auto* decode = file_.at("/inbound/decode");
  return decode != nullptr &&
         std::ranges::any_of(decode->members(), is_xml_content, &json_value::member::value);
}

json_value record_scope::state(std::string_view kind, const std::string& id) {
  auto found = outage ? json_value() : endpoint.state(kind, id);
  if (!found) outage = found.error();
  return found ? *std::move(found) : json_value();
}

std::string record_scope::known_id(std::string_view kind, const std::string& written) {
  return values.known_id(kind, written, [&](const std::string& id) {
    const auto found = outage ? result<bool>(true) : endpoint.exists(kind, id);
    if (!found) outage = found.error();
    return !found || *found;
  });
}

std::optional<std::span<const json_value>> record_scope::list_at(const std::string& pointer,
                                                                 const json_value* item) {
  const auto* list = render.find(pointer, item);
  if (list != nullptr && list->is_array()) return std::span(list->items());
  if (form.omits_empty_lists || has_xml_documents()) {
    const bool in_item = pointer.starts_with('@');
    if (in_item && item == nullptr) return std::nullopt;
    const auto& root = in_item ? *item : record;
    auto elements = xml_list_at(root, std::string_view(pointer).substr(in_item ? 1 : 0));
    // A whole document must have its root element.
    if (!elements && list == nullptr && may_hold_empty_list(root) &&
        (in_item || (form.omits_empty_lists && file_.at("/inbound/records") != nullptr)))
      elements.emplace();
    // If the record has a lot under another name, the pointer may be misspelt.
    if (elements && list == nullptr) note_missing(pointer, "batch");
    return elements;
  }
  if (list == nullptr || form.origin != record_origin::xml) return std::nullopt;
  return std::span(list, 1);
}

std::optional<std::vector<const json_value*>> record_scope::items_at(const std::string& pointer,
                                                                     const json_value* item) {
  std::vector<const json_value*> out;
  const auto star = pointer.find("/*/");
  // As a list of XML elements, a pointer with a star would seem to be a missing one.
  const bool may_be_list = star == std::string::npos || render.find(pointer, item) != nullptr;
  if (const auto list = may_be_list ? list_at(pointer, item) : std::nullopt) {
    for (const auto& one : *list) out.push_back(&one);
    return out;
  }
  const auto outer =
      star == std::string::npos ? std::nullopt : items_at(pointer.substr(0, star), item);
  if (!outer) return std::nullopt;
  for (const auto* one : *outer) {
    const auto inner = items_at('@' + pointer.substr(star + 2), one);
    if (!inner) return std::nullopt;
    out.insert(out.end(), inner->begin(), inner->end());
  }
  return out;
}

void record_scope::note_missing(const std::string& pointer, std::string_view field) {
  if (form.origin == record_origin::connector) return;
  if (const auto noted = missing.find(pointer); noted != missing.end()) {
    // An earlier condition on the same part must not hide that a hold or a field depends on it.
    if (noted->second.empty() || field == "status") noted->second = field;
    return;
  }
  if (!tables::find_column(form.columns, member_name(pointer))) missing[pointer] = field;
}

}  // namespace millrace
