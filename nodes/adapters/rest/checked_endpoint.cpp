#include "nodes/adapters/rest/checked_endpoint.hpp"

#include <curl/curl.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

namespace millrace {
namespace {

result<void> check_url(const std::string& url) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parts(curl_url(), curl_url_cleanup);
  if (curl_url_set(parts.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK)
    return error{"config.invalid", "\"" + url + "\" is not a URL"};
  if (!url.starts_with("http://") && !url.starts_with("https://"))
    return error{"config.invalid", "the URL must be http or https"};
  for (const auto part :
       {CURLUPART_USER, CURLUPART_PASSWORD, CURLUPART_QUERY, CURLUPART_FRAGMENT}) {
    char* text = nullptr;
    const bool there = curl_url_get(parts.get(), part, &text, 0) == CURLUE_OK;
    curl_free(text);
    if (there)
      return error{"config.invalid", "the URL must not hold a user, password, query or fragment"};
  }
  return {};
}

/// "https://host:port" of a URL that check_url has passed.
std::string_view host_of(std::string_view url) {
  return url.substr(0, url.find('/', url.find("://") + 3));
}

result<checked_endpoint> checked(rest_endpoint settings, bool allow_loopback) {
  const auto where = settings.plant + '/' + EnumNameSystem(settings.system) + ": ";
  if (auto url = check_url(settings.url); !url)
    return error{"config.invalid", where + url.error().detail};
  while (settings.url.ends_with('/')) settings.url.pop_back();
  for (const auto& [name, value] : settings.headers)
    if (name.empty() || (name + value).find_first_of("\r\n") != std::string::npos)
      return error{"config.invalid", where + "a header with a line break"};
  auto secrets = webhook_secrets::parse(settings.secrets);
  if (!secrets) return error{"config.invalid", where + secrets.error().detail};
  auto networks = settings.allowed;
  if (allow_loopback) networks.insert(networks.end(), {"127.0.0.0/8", "::1/128"});
  auto guard = address_guard::with_allowed(networks);
  if (!guard) return error{"config.invalid", where + guard.error().detail};
  auto map = settings.map ? settings.map : mapping::canonical();
  return checked_endpoint{std::move(settings), std::move(map), *std::move(secrets),
                          *std::move(guard), 0};
}

}  // namespace

result<std::vector<checked_endpoint>> check_endpoints(std::vector<rest_endpoint> endpoints,
                                                      bool allow_loopback) {
  std::vector<checked_endpoint> out;
  for (auto& settings : endpoints) {
    for (const auto& other : out)
      if (other.settings.plant == settings.plant && other.settings.system == settings.system)
        return error{"config.invalid",
                     settings.plant + '/' + EnumNameSystem(settings.system) + " has two endpoints"};
    auto one = checked(std::move(settings), allow_loopback);
    if (!one) return std::move(one).error();
    const auto same = std::ranges::find(out, host_of(one->settings.url),
                                        [](const auto& e) { return host_of(e.settings.url); });
    one->host = static_cast<std::size_t>(same - out.begin());
    out.push_back(*std::move(one));
  }
  return out;
}

}  // namespace millrace
