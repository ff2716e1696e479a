// Mappings: checked as a whole when loaded, so that rendering can only fail on what a message
// lacks.
#include "nodes/adapters/mapping.hpp"

#include <fstream>
#include <iterator>
#include <list>
#include <mutex>

#include "actors/common/ignored_delivery.hpp"
#include "nodes/adapters/mapping_check.hpp"
#include "nodes/adapters/mapping_template.hpp"

namespace millrace {
namespace {

// A request is too large if it exceeds both this size and this multiple of its message's size.
constexpr std::size_t rendered_bytes_max = 1 << 20;
constexpr std::size_t rendered_growth_max = 8;

/// The rule with the members of "defaults" that it does not set itself; null switches one off.
json_value with_defaults(const json_value& file, json_value rule) {
  if (const auto* defaults = file.find("defaults"))
    for (const auto& [key, value] : defaults->members())
      if (!rule.has(key)) rule.set(key, value);
  return rule;
}

response_rules response_rules_of(const json_value& rule) {
  response_rules out;
  out.needs_document = !rule.text("document").empty() && rule.text("document_optional") != "true";
  out.waits_after_202 = rule.text("on_202") == "wait";
  out.error_pointer = rule.text("error");
  if (const auto* texts = rule.find("retry_on"))
    for (const auto& text : texts->items()) out.retry_on.push_back(text.text());
  return out;
}

result<lookup_request> render_lookup(template_renderer& render, const json_value& lookup) {
  if (lookup.is_null()) return lookup_request{};
  auto path = render.text(lookup.text("path"), nullptr, template_renderer::escaping::url);
  if (!path) return std::move(path).error();
  lookup_request out{"GET", *std::move(path), {}, lookup.text("document")};
  if (const auto* query = lookup.find("body")) {
    const auto body = render.body(*query, nullptr);
    if (!body) return body.error();
    out.method = "POST";
    if (*body) out.body = (**body).dump();
  }
  return out;
}

/// The mappings that were used last, by their text. Every push opens its endpoint's mapping.
class recent_mappings {
 public:
  [[nodiscard]] std::shared_ptr<const mapping> find(std::string_view text) {
    const std::lock_guard lock(mutex_);
    const auto found = std::ranges::find(entries_, text, &entry::text);
    if (found == entries_.end()) return nullptr;
    entries_.splice(entries_.begin(), entries_, found);
    return found->parsed;
  }

  void add(std::string_view text, std::shared_ptr<const mapping> parsed) {
    const std::lock_guard lock(mutex_);
    entries_.push_front({std::string(text), std::move(parsed)});
    text_bytes_ += text.size();
    while (entries_.size() > entries_max || text_bytes_ > text_bytes_max) {
      text_bytes_ -= entries_.back().text.size();
      entries_.pop_back();
    }
  }

 private:
  static constexpr std::size_t entries_max = 256, text_bytes_max = 16 << 20;
  struct entry {
    std::string text;
    std::shared_ptr<const mapping> parsed;
  };
  std::mutex mutex_;
  std::list<entry> entries_;  // the most recent first
  std::size_t text_bytes_ = 0;
};

}  // namespace

result<std::shared_ptr<const mapping>> mapping::load(std::string_view json) {
  static recent_mappings recent;
  if (auto known = recent.find(json)) return known;
  auto parsed = json_value::parse(json);
  if (!parsed)
    return error{"config.invalid",
                 "the mapping is not readable: " + parsed.error().detail,
                 {{"", parsed.error().detail}}};
  const json_value& document = *parsed;
  const auto check = check_mapping(document);
  if (!check.findings.empty())
    return error{"config.invalid",
                 "the mapping \"" + document.text("mapping") + "\" is not valid: " +
                     check.findings[0].pointer + ' ' + check.findings[0].detail,
                 check.findings};

  auto out = std::make_shared<mapping>();
  out->name_ = document.text("mapping");
  out->version_ = document.find("version")->integer();
  out->file_ = document;
  out->needs_time_zone_ = check.deliveries_use_time_zone && !document.has("time_zone");
  if (const auto* deliveries = document.find("deliveries"))
    for (const auto& [type, given] : deliveries->members()) {
      if (given.has("ignore")) {
        out->rules_.emplace_back().type = type;  // without a method
        continue;
      }
      const auto rule = with_defaults(document, given);
      out->rules_.push_back({type, rule.has("method") ? rule.text("method") : "POST",
                             rule.text("path"), rule.text("document"), *rule.find("body"),
                             rule.has("lookup") ? *rule.find("lookup") : json_value(),
                             response_rules_of(rule)});
    }
  recent.add(json, out);
  return std::shared_ptr<const mapping>(std::move(out));
}

result<std::shared_ptr<const mapping>> mapping::load_file(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  if (!in) return error{"config.invalid", "the mapping file " + path + " cannot be read"};
  const std::string text((std::istreambuf_iterator<char>(in)), std::istreambuf_iterator<char>());
  auto out = load(text);
  if (!out) return error{"config.invalid", path + ": " + out.error().detail, out.error().findings};
  return out;
}

std::shared_ptr<const mapping> mapping::canonical() {
  static const auto loaded = load(R"({"mapping":"canonical","version":1,
    "deliveries":{"*":{"path":"/inbox","body":{"$from":""},"document":"/document",
                       "document_optional":true}}})");
  return *loaded;
}

result<mapped_request> mapping::apply(const json_value& envelope) const {
  return apply(envelope, {});
}

result<mapped_request> mapping::apply(const json_value& envelope, mapping_context context) const {
  if (context.plant.empty()) context.plant = envelope.text("plant");
  if (context.reference.empty()) context.reference = envelope.text("id");
  const auto type = envelope.text("type");
  const delivery_rule* chosen = nullptr;
  for (const auto& rule : rules_)
    if (rule.type == type || (rule.type == "*" && chosen == nullptr)) chosen = &rule;
  if (chosen == nullptr)
    return error{"mapping.no_delivery", "the mapping \"" + name_ + "\" has no rule for " + type +
                                            ". Add one to \"deliveries\", then retry the delivery"};
  if (chosen->method.empty())
    return error{"mapping.ignored",
                 std::string(actors::ignored_detail_start) + type + ": " +
                     file_.find("deliveries")->find(chosen->type)->text("ignore")};
  template_renderer render(file_, envelope, std::move(context));
  auto path = render.text(chosen->path, nullptr, template_renderer::escaping::url);
  if (!path) return std::move(path).error();
  auto body = render.body(chosen->body, nullptr);
  if (!body) return std::move(body).error();
  auto lookup = render_lookup(render, chosen->lookup);
  if (!lookup) return std::move(lookup).error();
  mapped_request out{chosen->method,   *std::move(path), {},
                     chosen->document, chosen->response, *std::move(lookup)};
  if (*body) (**body).dump_to(out.body);
  if (out.body.size() > rendered_bytes_max &&
      out.body.size() > rendered_growth_max * envelope.dump().size())
    return error{"mapping.too_large",
                 "the rendered message exceeds both 1 MiB and 8 times its source"};
  return out;
}

}  // namespace millrace
