// A client library may connect to any address of a host, so all of them are checked.
#include "nodes/adapters/kit/servers/server_settings.hpp"

#include <netdb.h>

#include <array>

#include "nodes/adapters/kit/endpoint_guard.hpp"

namespace millrace::connectors {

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

result<void> validate_server_access(const endpoint_context& context) {
  const auto& given = context.settings;
  if (given.has("username") != given.has("password"))
    return error{"config.invalid", "Set both username and password, or neither."};
  if (given.has("client_cert_file") != given.has("client_key_file"))
    return error{"config.invalid", "Set both client_cert_file and client_key_file, or neither."};
  if (const auto guard = endpoint_guard(context); !guard) return guard.error();
  return {};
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

}  // namespace millrace::connectors
