// The time zone is cached briefly, because reading it costs more than mapping a record.
#include "nodes/adapters/kit/connector_support.hpp"

#include <netdb.h>

#include "nodes/adapters/gap_wait.hpp"
#include "nodes/adapters/kit/endpoint_guard.hpp"
#include "nodes/adapters/lift_guard.hpp"
#include "nodes/adapters/mapping_rules.hpp"
#include "nodes/adapters/rest/rest_message.hpp"

namespace millrace::connectors {

attempt_result attempt_booked(std::string document) {
  attempt_result out;
  out.what = attempt_result::verdict::acknowledged;
  out.document = std::move(document);
  out.answered = true;
  return out;
}

attempt_result attempt_refused(std::string detail) {
  auto out = attempt_failed(std::move(detail));
  out.what = attempt_result::verdict::dead;
  out.answered = true;
  return out;
}

attempt_result attempt_failed(std::string detail, bool may_be_booked) {
  attempt_result out;
  out.detail = std::move(detail);
  out.unknown = may_be_booked;
  return out;
}

attempt_result attempt_deferred(std::string detail, bool may_be_booked) {
  auto out = attempt_failed(std::move(detail), may_be_booked);
  out.tried = false;
  out.retry_after_ms = 500;
  return out;
}

attempt_result attempt_unmapped(const error& why, const attempt& a) {
  if (why.code == gap_open_code) return attempt_awaiting_gaps(a.plant, why.detail);
  if (!why.code.starts_with("mapping.")) return attempt_deferred(why.detail);
  if (why.code == "mapping.ignored") {
    // The system has this hold, so the hold must not list it as not notified.
    const bool is_withheld = why.detail == withheld_lift().detail;
    auto skipped = attempt_booked(is_withheld ? "still held" : "");
    skipped.detail = why.detail;
    skipped.not_sent = !is_withheld;
    return skipped;
  }
  auto out = attempt_refused(why.code + ": " + why.detail);
  out.unknown = a.may_repeat;
  return out;
}

check_result checked(std::string name, const result<void>& outcome) {
  if (outcome) return {std::move(name)};
  return {std::move(name), check_result::verdict::failed, outcome.error().detail};
}

std::vector<setting> server_settings(const std::string& default_port) {
  return {{.name = "host", .help = "Name or address of the server", .names_target = true},
          {.name = "port",
           .type = setting_type::integer,
           .default_value = default_port,
           .help = "Port of the server",
           .min = 1,
           .max = 65535,
           .names_target = true},
          {.name = "allowed",
           .type = setting_type::list,
           .help = "Private networks that the server may be in, such as 10.1.0.0/16"},
          {.name = "username", .help = "User to sign in as"},
          {.name = "password", .secret = true, .help = "That user's password"},
          {.name = "tls",
           .type = setting_type::boolean,
           .default_value = "true",
           .help = "Encrypt the connection and verify the server's certificate and name"},
          {.name = "ca_file",
           .default_value = "/etc/ssl/certs/ca-certificates.crt",
           .help = "Path of the trusted certificates on each node"},
          {.name = "client_cert_file", .help = "Path of the client certificate on each node"},
          {.name = "client_key_file", .help = "Path of its unencrypted key"},
          {.name = "timeout_ms",
           .type = setting_type::integer,
           .default_value = "15000",
           .help = "Time limit for a connection, a statement or a reply",
           .min = 100,
           .max = 600'000}};
}

result<std::vector<std::string>> permitted_addresses(const endpoint_context& context) {
  const auto guard = endpoint_guard(context);
  if (!guard) return guard.error();
  const auto host = context.settings.text("host");
  addrinfo hints{}, *first = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (const int code = getaddrinfo(host.c_str(), nullptr, &hints, &first); code != 0)
    return error{"client.connection", "Cannot resolve " + host + ": " + gai_strerror(code)};
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> owner(first, freeaddrinfo);
  std::vector<std::string> addresses;
  for (const auto* one = first; one != nullptr; one = one->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), text.size(), nullptr, 0,
                NI_NUMERICHOST);
    addresses.emplace_back(text.data());
    if (!guard->permits(one->ai_addr))
      return error{"client.connection",
                   addresses.back() + " is not public. Add its network to the setting allowed."};
  }
  return addresses;
}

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
  return request_of(schema_model::built_in(), a, *outbound_, std::move(name));
}

}  // namespace millrace::connectors
