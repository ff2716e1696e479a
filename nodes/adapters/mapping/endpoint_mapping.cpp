// The time zone is cached briefly, because reading it costs more than mapping a record.
#include "nodes/adapters/mapping/endpoint_mapping.hpp"

#include "nodes/adapters/mapping/lift_guard.hpp"
#include "nodes/adapters/mapping/mapped_attempt.hpp"
#include "nodes/adapters/mapping/mapping_rules.hpp"
#include "nodes/adapters/mapping/request_members.hpp"

namespace millrace::connectors {

result<std::shared_ptr<endpoint_mapping>> endpoint_mapping::load(const endpoint_context& context,
                                                                 const json_value& default_rule) {
  auto out = std::make_shared<endpoint_mapping>();
  out->reader_ = context.reader;
  const auto fallback =
      json_value::make_object({{"mapping", "default"},
                               {"version", 1},
                               {"deliveries", json_value::make_object({{"*", default_rule}})}})
          .dump();
  const auto text = context.settings.has("mapping") ? context.settings.text("mapping") : fallback;
  auto loaded = mapping::load(text);
  if (loaded && (has_request_lists((*loaded)->file()) || (*loaded)->file().has("read_blocks")))
    return error{"config.invalid",
                 R"(Only the rest connector can use a mapping's "requests" and "read_blocks".)"};
  if (loaded && (*loaded)->file().has("inbound")) {
    const auto rules = inbound_mapping::load_for(context);
    if (!rules) return rules.error();
    out->inbound_ = *rules;
  }
  if (loaded && !(*loaded)->file().has("deliveries")) loaded = mapping::load(fallback);
  if (!loaded) return loaded.error();
  out->outbound_ = *loaded;
  return out;
}

result<std::string> endpoint_mapping::zone() {
  const auto now = std::chrono::steady_clock::now();
  if (const std::lock_guard lock(mutex_); now < zone_expires_) return zone_;
  const auto read = reader_->time_zone();
  if (!read) return read.error();
  const std::lock_guard lock(mutex_);
  zone_expires_ = now + std::chrono::seconds(1);
  return zone_ = *read;
}

result<mapped_record> endpoint_mapping::map(const result<json_value>& record,
                                            const record_form& form) {
  constexpr auto reject = mapped_record::action::reject;
  if (!inbound_) return mapped_record{reject, {}, "The mapping has no \"inbound\" section."};
  if (!record)
    return mapped_record{reject, {}, "The record is not valid JSON: " + record.error().detail};
  const auto name = zone();
  if (!name) return name.error();
  return inbound_->map(*record, form, *name);
}

result<mapped_request> endpoint_mapping::render(const attempt& a) {
  const auto name = outbound_->needs_time_zone() ? zone() : std::string();
  if (!name) return name.error();
  if (const auto freed = stock_freed_by(*outbound_, a, *name); freed && reader_)
    if (const auto is_free = check_stock_is_free(*reader_, *freed); !is_free)
      return is_free.error();
  return preview(a);
}

result<mapped_request> endpoint_mapping::preview(const attempt& a) {
  std::unique_lock lock(mutex_);
  auto name = zone_;
  lock.unlock();
  auto out = request_of(schema_model::built_in(), a, *outbound_, std::move(name));
  if (!out || !out->details) return out;
  return error{"mapping.no_delivery", "this connector sends plain JSON, and cannot use " +
                                          member_of_level_7(outbound_->file())};
}

}  // namespace millrace::connectors
