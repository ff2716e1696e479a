// The check lists each folder. It writes nothing, so it cannot see a missing right to write.
#include "nodes/adapters/folder/server_transport.hpp"

#include <filesystem>
#include <set>

#include "nodes/adapters/folder/file_names.hpp"
#include "nodes/adapters/folder/file_transport.hpp"
#include "nodes/adapters/kit/endpoint_guard.hpp"

namespace millrace::transports::folder {
namespace {

constexpr std::array server_folders{"directory", "archive_directory", "error_directory",
                                    "output_directory"};

result<void> validate_server(const connectors::setting_values& settings) {
  const auto host = settings.text("host");
  const bool has_port = std::ranges::count(host, ':') == 1;
  if (has_port || has_control_character(host) || host.find_first_of("/\\@?#[] ") != host.npos)
    return error{"config.invalid",
                 "`host` must be only a name or an address, such as files.example.com. The port, "
                 "user and folders have their own settings."};
  for (const std::string name : {"username", "password"})
    if (has_control_character(settings.text(name)))
      return error{"config.invalid", '`' + name + "` must not contain a line break."};
  std::set<std::filesystem::path> used;
  for (const std::string name : server_folders) {
    const auto folder = settings.text(name);
    if (folder.empty()) continue;
    if (has_control_character(folder) || folder.starts_with('~'))
      return error{"config.invalid", '`' + name +
                                         "` must be a path such as /data/out, or such as "
                                         "data/out below the user's home folder."};
    if (!used.insert((std::filesystem::path(folder) / "").lexically_normal()).second)
      return error{"config.invalid", '`' + name + "` must differ from the other folders."};
  }
  return {};
}

std::vector<connectors::check_result> check_server(server_store& store,
                                                   const connectors::setting_values& settings) {
  using enum connectors::check_result::verdict;
  connectors::logon_pause(settings).end();
  const auto server = store.log_on();
  if (!server && server.error().code == "auth.invalid")
    return {{"connection", passed}, {"credentials", failed, server.error().detail}};
  if (!server) return {{"connection", failed, server.error().detail}};
  std::vector<connectors::check_result> out{{"connection", passed, *server},
                                            {"credentials", passed}};
  for (const auto* name : server_folders) {
    const auto folder = settings.text(name);
    if (folder.empty()) continue;
    const auto names = store.list(folder);
    out.push_back({name, names ? passed : failed,
                   names ? folder + ": readable; writing was not tried" : names.error().detail});
  }
  return out;
}

}  // namespace

transports::transport server_transport(std::vector<connectors::setting> connection,
                                       const server_opener& open) {
  using connectors::endpoint_context;
  const auto open_checked =
      [open](const endpoint_context& endpoint) -> result<std::unique_ptr<server_store>> {
    if (const auto valid = validate_server(endpoint.settings); !valid) return valid.error();
    auto guard = connectors::endpoint_guard(endpoint);
    if (!guard) return guard.error();
    return open(endpoint, *std::move(guard));
  };
  auto out = transport_over(
      [=](const endpoint_context& endpoint, store_use) -> result<std::unique_ptr<file_store>> {
        auto store = open_checked(endpoint);
        if (!store) return store.error();
        return std::unique_ptr<file_store>(*std::move(store));
      });
  out.check = [=](const endpoint_context& endpoint) -> std::vector<connectors::check_result> {
    const auto store = open_checked(endpoint);
    if (store) return check_server(**store, endpoint.settings);
    return {{"connection", connectors::check_result::verdict::failed, store.error().detail}};
  };
  out.settings = std::move(connection);
  for (auto& one : out.settings) {
    one.required = one.required || one.name == "host";
    if (one.name != "timeout_ms") continue;
    one.default_value = "30000";
    one.help = "Time limit for sending or fetching one file";
  }
  for (auto& one : out.receiver_settings) {
    if (one.name == "directory") one.help = "Folder on the server to read.";
    if (one.name == "poll_interval_ms") one.default_value = "5000";
  }
  return out;
}

}  // namespace millrace::transports::folder
