#include "nodes/adapters/rest/checked_endpoint.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "nodes/adapters/exchange/session.hpp"
#include "nodes/adapters/mapping/mapping_rules.hpp"
#include "nodes/adapters/mapping/request_members.hpp"

namespace millrace {
namespace {

bool has_lookups(const mapping& map) {
  const auto* rules = map.file().find("deliveries");
  return map.file().at("/defaults/lookup") != nullptr ||
         (rules != nullptr && std::ranges::any_of(rules->members(), [](const auto& rule) {
            return std::ranges::any_of(rules_in(rule.value),
                                       [](const json_value& one) { return one.has("lookup"); });
          }));
}

result<checked_endpoint> checked(rest_endpoint settings, bool allow_loopback) {
  const auto where = settings.plant + '/' + EnumNameSystem(settings.system) + ": ";
  if (auto url = check_http_url(settings.url); !url)
    return error{"config.invalid", where + url.error().detail};
  auto secrets = webhook_secrets::parse(settings.secrets);
  if (!secrets) return error{"config.invalid", where + secrets.error().detail};
  auto access = settings.access;
  access.allow_loopback = allow_loopback;
  access.allowed.insert(access.allowed.end(), settings.allowed.begin(), settings.allowed.end());
  access.headers.insert(access.headers.end(), settings.headers.begin(), settings.headers.end());
  if (!settings.ca_file.empty()) access.ca_file = settings.ca_file;
  const auto client = guarded_client::open(std::move(access));
  if (!client) return error{"config.invalid", where + client.error().detail};
  const auto map = settings.map ? settings.map : mapping::canonical();
  const bool has_lists = has_request_lists(map->file());
  if (has_lists && settings.batch > 1)
    return error{"config.invalid", where + "batch must be 1, because the mapping has \"requests\""};
  if (const auto at = member_against_batches(map->file()); !at.empty() && settings.batch > 1)
    return error{"config.invalid", where + "batch must be 1, because the mapping has " + at};
  if (const auto at = find_request_member(map->file(), {"sql"}); !at.empty())
    return error{"config.invalid", where + "only the sql connector can run " + at};
  return checked_endpoint{std::move(settings),
                          map,
                          *std::move(secrets),
                          (*client)->guard(),
                          0,
                          *client,
                          has_lookups(*map),
                          has_lists,
                          nullptr,
                          std::make_shared<exchange::session>(map)};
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
    const auto same = std::ranges::find(out, url_origin(one->settings.url),
                                        [](const auto& e) { return url_origin(e.settings.url); });
    one->host = static_cast<std::size_t>(same - out.begin());
    out.push_back(*std::move(one));
  }
  return out;
}

}  // namespace millrace
