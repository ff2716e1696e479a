// Settings that the first file connectors lacked have no default value, so that an endpoint which
// does not use them is also valid on a node of an earlier version.
#include "nodes/adapters/folder/file_transport.hpp"

#include "nodes/adapters/folder/file_names.hpp"
#include "nodes/adapters/folder/file_receiver.hpp"
#include "nodes/adapters/folder/file_sender.hpp"
#include "nodes/adapters/kit/files/folders.hpp"
#include "nodes/adapters/kit/translation.hpp"

namespace millrace::transports::folder {
namespace {

std::vector<connectors::setting> receiver_settings() {
  auto all = documents::drop_folder_settings();
  std::erase_if(all, [](const connectors::setting& one) {
    return !documents::is_one_of(
        one.name, {"directory", "pattern", "archive_directory", "error_directory", "ready",
                   "settle_ms", "incomplete_ms", "poll_interval_ms"});
  });
  all.push_back({.name = "marker",
                 .help = "With `ready=marker`: the marker's name, such as {name}.ok, or {stem}.ok "
                         "without the file's extension. Default: {name}.done.",
                 .level = 7});
  all.push_back({.name = "after_reading",
                 .help = "What happens to a file without a rejected record. Default: archive.",
                 .choices = {"archive", "delete"},
                 .level = 7});
  return all;
}

std::vector<connectors::setting> sender_settings() {
  return {
      {.name = "output_directory", .help = "Folder for outgoing messages.", .names_target = true},
      {.name = "output_marker",
       .help = "An empty file to write after each message, such as {name}.ok, or {stem}.ok "
               "without the file's extension.",
       .level = 7},
      {.name = "remember_sent",
       .type = connectors::setting_type::boolean,
       .help = "Keep records in `output_directory`/.millrace, so that a repeat can tell whether "
               "its file was written. Default: true.",
       .level = 7}};
}

result<void> validate_markers(const connectors::setting_values& settings) {
  for (const std::string name : {"marker", "output_marker"})
    if (const auto pattern = settings.text(name); !pattern.empty() && !is_marker_pattern(pattern))
      return error{"config.invalid",
                   '`' + name + "` must be {name} or {stem} with a suffix, such as {name}.ok."};
  if (!settings.text("marker").empty() && settings.text("ready") != "marker")
    return error{"config.invalid", "`marker` needs `ready=marker`."};
  return {};
}

}  // namespace

transports::transport transport_over(const store_opener& open) {
  using connectors::endpoint_context;
  const auto open_checked = [open](const endpoint_context& endpoint,
                                   store_use use) -> result<std::unique_ptr<file_store>> {
    if (const auto valid = validate_markers(endpoint.settings); !valid) return valid.error();
    return open(endpoint, use);
  };
  transports::transport out;
  out.sender_settings = sender_settings();
  out.receiver_settings = receiver_settings();
  out.method = "WRITE";
  out.recognizes_repeats = true;
  out.enabled = [](const connectors::setting_values& settings) {
    return connectors::directions{settings.has("directory"), settings.has("output_directory")};
  };
  out.open_sender = [=](const endpoint_context& endpoint) -> result<std::unique_ptr<sender>> {
    if (endpoint.settings.text("output_directory").empty())
      return error{"config.invalid", "Set `output_directory`."};
    auto store = open_checked(endpoint, store_use::sending);
    if (!store) return store.error();
    return sender_over(*std::move(store), endpoint.settings);
  };
  out.open_receiver = [=](const endpoint_context& endpoint,
                          completeness_test is_complete) -> result<std::unique_ptr<receiver>> {
    auto store = open_checked(endpoint, store_use::receiving);
    if (!store) return store.error();
    return receiver_over(*std::move(store), endpoint, std::move(is_complete));
  };
  return out;
}

}  // namespace millrace::transports::folder
