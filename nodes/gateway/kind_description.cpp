// Field types are coarse: enough to turn a command-line argument into JSON.
// The OpenAPI document has the full types.
#include "nodes/gateway/kind_description.hpp"

#include <flatbuffers/reflection.h>

#include <algorithm>

#include "nodes/common/json_text.hpp"
#include "schemas/api/kind_rights.hpp"
#include "schemas/plan.hpp"
#include "schemas/text.hpp"

namespace millrace::gateway {
namespace {

std::string_view field_type_name(const reflection::Schema& schema, const reflection::Type& type) {
  const auto is_text = [&](auto base) {
    return base == reflection::String || (flatbuffers::IsInteger(base) && type.index() >= 0);
  };
  if (is_text(type.base_type())) return "text";
  if (type.base_type() == reflection::Bool) return "boolean";
  if (flatbuffers::IsScalar(type.base_type())) return "number";
  if (type.base_type() == reflection::Vector) return is_text(type.element()) ? "list" : "json";
  if (type.base_type() != reflection::Obj) return "json";
  const auto& object = *schema.objects()->Get(static_cast<unsigned>(type.index()));
  if (object.name()->string_view() == "millrace.Decimal") return "decimal";
  if (object.name()->string_view() == "millrace.Time") return "time";
  return object.is_struct() ? "text" : "json";
}

void describe_field(const reflection::Schema& schema, const reflection::Field& field,
                    std::string& out) {
  const auto& type = *field.type();
  json_object o(out);
  o.text("name", field.name()->string_view()).text("type", field_type_name(schema, type));
  o.flag("required", field.required());
  if (has_attribute(field, "repeated")) o.flag("repeated", true);
  std::string doc;
  if (field.documentation() != nullptr)
    for (const auto* line : *field.documentation()) doc += line->string_view();
  o.some("doc", trim_blanks(doc));
  const auto base = type.base_type() == reflection::Vector ? type.element() : type.base_type();
  if (!flatbuffers::IsInteger(base) || type.index() < 0) return;
  json_array values(o.key("values"));
  for (const auto* one : *schema.enums()->Get(static_cast<unsigned>(type.index()))->values())
    append_json_string(one->name()->string_view(), values.next());
}

void describe_command(const reflection::Schema& schema, const table_model& command,
                      std::string& out) {
  json_object o(out);
  o.text("name", command.wire_name).some("doc", command.doc).flag("fact", command.fact);
  o.text("owners", command.any_owner ? "any" : system_names(command.owners));
  o.flag("creates", command.creates).flag("signed", command.is_signed).number("lane", command.lane);
  std::vector<const reflection::Field*> fields;
  for (const auto* one : *command.object->fields())
    if (!one->deprecated() && one->type()->base_type() != reflection::UType) fields.push_back(one);
  std::ranges::sort(fields, {}, &reflection::Field::id);
  json_array all(o.key("fields"));
  for (const auto* one : fields) describe_field(schema, *one, all.next());
}

}  // namespace

void describe_kind(const schema_model& model, const kind_model& kind, bool detailed,
                   std::string& out) {
  json_object o(out);
  o.text("kind", kind.name).text("collection", kind.collection).text("domain", kind.domain);
  o.text("steward", kind.steward).flag("process", kind.process);
  if (!detailed) return;
  {
    json_array all(o.key("commands"));
    for (const auto& command : kind.commands)
      if (command.member != 0 && !command.internal && !api::is_runtime_command(kind.name, command))
        describe_command(model.schema(), command, all.next());
  }
  const auto names = [&](const char* key, const auto& items, auto name) {
    json_array all(o.key(key));
    for (const auto& one : items)
      if (!(one.*name).empty()) append_json_string(one.*name, all.next());
  };
  names("events", kind.events, &table_model::wire_name);
  names("indexes", kind.indexes, &index_model::field);
  names("rows", kind.rows, &table_model::wire_name);
  json_array all(o.key("refusals"));
  for (const auto& [name, doc] : kind.refusals)
    json_object(all.next()).text("code", kind.name + '.' + name).some("title", doc);
}

}  // namespace millrace::gateway
