// Bodies are scanned, not parsed, because they may be cut, malformed, or JSON inside a JSON string.
#include "nodes/adapters/kit/named_secrets.hpp"

#include <strings.h>

#include <algorithm>
#include <bit>
#include <bitset>
#include <cctype>
#include <cstdint>
#include <cstring>
#include <span>

namespace millrace::connectors {
namespace {

constexpr std::size_t xml_tag_bytes_max = 300;      // also bounds the search for a pair's name
constexpr std::size_t pair_value_bytes_max = 4096;  // if the name comes after it
// Unlike in a header or URL, a plain "key" or "signature" in a body is business data.
constexpr std::string_view password_names[] = {
    "password",   "passwd",     "pwd",          "passphrase", "passwort",  "kennwort",
    "wachtwoord", "motdepasse", "mot_de_passe", "contrasena", "contraseña"};
constexpr std::string_view token_names[] = {
    "secret",      "token",       "apikey",     "api_key",   "api-key",    "authorization",
    "private_key", "privatekey",  "access_key", "accesskey", "secret_key", "secretkey",
    "credential",  "credentials", "xsrf",       "csrf"};
constexpr std::string_view parameter_names[] = {"sig", "signature", "jwt",
                                                "auth"};  // only in a URL
constexpr std::string_view pair_names[] = {"name", "key"}, pair_values[] = {"value"};

/// The low five bits of a letter are the same in both cases.
constexpr std::size_t letter_bits(char c) { return static_cast<unsigned char>(c) & 0x1FU; }

constexpr std::size_t tail_hash(std::string_view name) {
  std::size_t hash = 0;
  for (const char c : name.substr(name.size() - 3)) hash = hash << 5U | letter_bits(c);
  return hash;
}

/// Every name in every logged message is looked at, so its last three letters rule it out first.
bool may_name_secret(std::string_view name) {
  static const auto tails = [] {
    std::bitset<1U << 15U> out;
    for (const auto ending : password_names) out.set(tail_hash(ending));
    for (const auto ending : token_names) out.set(tail_hash(ending));
    for (const auto ending : parameter_names) out.set(tail_hash(ending));
    for (const auto ending : pair_values) out.set(tail_hash(ending));
    return out;
  }();
  return name.size() >= 3 && tails[tail_hash(name)];
}

/// The next ':', '=' or '>', or the text's size. Tests eight bytes at a time.
std::size_t next_sign(std::string_view text, std::size_t at) {
  static_assert(std::endian::native == std::endian::little);
  constexpr std::uint64_t ones = 0x0101010101010101;
  for (std::uint64_t word = 0; at + sizeof word <= text.size(); at += sizeof word) {
    std::memcpy(&word, &text[at], sizeof word);
    const auto equal = [word](std::uint64_t sign) {  // exact up to the first match
      const auto zeros = word ^ (ones * sign);
      return (zeros - ones) & ~zeros & (ones << 7U);
    };
    if (const auto found = equal(':') | equal('=') | equal('>'); found != 0)
      return at + static_cast<std::size_t>(std::countr_zero(found)) / 8;
  }
  return std::min(text.find_first_of(":=>", at), text.size());
}

bool ends_with_one_of(std::string_view name, std::span<const std::string_view> endings) {
  return std::ranges::any_of(endings, [name](std::string_view ending) {
    if (name.size() < ending.size()) return false;
    // Common names, such as all that end in "ion", get here. Their first letter saves the call.
    const auto* tail = &name[name.size() - ending.size()];
    return letter_bits(*tail) == letter_bits(ending.front()) &&
           ::strncasecmp(tail, ending.data(), ending.size()) == 0;
  });
}

/// Text that ends with the name to which the ':', '=' or '>' at `sign` belongs.
std::string_view name_before(std::string_view text, std::size_t sign) {
  auto name = text.substr(0, sign);
  if (text[sign] != '>') {
    const auto follows_name = [](char c) {
      return c == '"' || c == '\\' || c == '\'' || c == ' ' || (c >= '\t' && c <= '\r');
    };
    while (!name.empty() && follows_name(name.back())) name.remove_suffix(1);
    if (text[sign] != '=') return name;
    if (name.ends_with(']')) name.remove_suffix(1);  // a form's user[password]
    if (name.ends_with("%5D") || name.ends_with("%5d")) name.remove_suffix(3);
    return name;
  }
  name.remove_prefix(name.size() - std::min(name.size(), xml_tag_bytes_max));
  const auto open = name.rfind('<');
  if (open == std::string_view::npos || name.ends_with('/')) return {};
  name.remove_prefix(open + 1);
  return name.substr(0, name.find_first_of("/ \t\r\n"));
}

struct value_range {
  std::size_t begin = 0, end = 0;
  bool needs_quotes = false;  // it replaces a JSON number, object or list
};

/// The quote at `open` is escaped with `slashes` backslashes, and so is the one that closes it.
value_range quoted_value(std::string_view text, std::size_t open, std::size_t slashes) {
  for (auto at = text.find(text[open], open + 1); at != std::string_view::npos;
       at = text.find(text[open], at + 1)) {
    const auto before = at - 1 - text.find_last_not_of('\\', at - 1);
    if (before % (2 * slashes + 2) == slashes) return {open + 1, at - slashes};
  }
  return {open + 1, text.size()};
}

/// The end of the JSON object or list that starts at `open`.
std::size_t compound_end(std::string_view text, std::size_t open) {
  std::size_t depth = 0;
  for (auto at = open; at < text.size(); ++at) {
    if (text[at] == '"') {
      const auto slashes = at - 1 - text.find_last_not_of('\\', at - 1);
      at = quoted_value(text, at, slashes).end + slashes;
    } else if (text[at] == '{' || text[at] == '[') {
      ++depth;
    } else if ((text[at] == '}' || text[at] == ']') && --depth == 0) {
      return at + 1;
    }
  }
  return text.size();
}

value_range value_after(std::string_view text, std::size_t sign) {
  const auto begin = text.find_first_not_of(" \t\r\n", sign + 1);
  if (begin == std::string_view::npos) return {};
  const auto up_to = [&](std::size_t end) {
    return value_range{begin, std::min(end, text.size())};
  };
  if (text[sign] == '>')
    return text[begin] == '<' && !text.substr(begin).starts_with("<![")
               ? value_range{}
               : up_to(text.find("</", begin));
  const auto open = text.find_first_not_of('\\', begin);
  if (open != std::string_view::npos && (text[open] == '"' || text[open] == '\''))
    return quoted_value(text, open, open - begin);
  if (text[sign] == '=') return up_to(text.find_first_of("&; \t\r\n\"'<\\", begin));
  if (text[sign - 1] == '"' && (text[begin] == '{' || text[begin] == '['))
    return {begin, compound_end(text, begin), true};
  if (text[sign - 1] == '"')
    return {begin, up_to(text.find_first_not_of("0123456789", begin)).end, true};
  // Without a blank, the colon is part of an XML name or a URL.
  return begin == sign + 1 ? value_range{} : up_to(text.find_first_of("\r\n\"<\\", begin));
}

/// The first secret's name that a `name` or `key` among these members or attributes has as its
/// value.
std::string_view secret_name_among(std::string_view members) {
  if (members.empty()) return {};
  for (auto at = next_sign(members, 1); at < members.size(); at = next_sign(members, at + 1)) {
    if (members[at] == '>' || !ends_with_one_of(name_before(members, at), pair_names)) continue;
    const auto value = value_after(members, at);
    const auto name = members.substr(value.begin, value.end - value.begin);
    if (names_secret(name)) return name;
  }
  return {};
}

/// For the `value` at `sign` in <input name="N" value="V"> or {"value": "V", "key": "N"}, the name
/// N if it is that of a secret.
std::string_view name_of_pair(std::string_view text, std::size_t sign) {
  auto before = text.substr(0, sign);
  before.remove_prefix(before.size() - std::min(before.size(), xml_tag_bytes_max));
  before.remove_prefix(before.find_last_of("<{") + 1);  // npos + 1 = 0
  if (const auto name = secret_name_among(before); !name.empty()) return name;
  const auto value = value_after(text.substr(0, sign + pair_value_bytes_max), sign);
  if (value.begin >= value.end) return {};
  const auto after = text.substr(value.end, xml_tag_bytes_max);
  return secret_name_among(after.substr(0, after.find_first_of("<>{}")));
}

/// `name` is the text up to the end of a name. The "&" before it may be "&amp;" or "\\u0026".
bool names_secret_parameter(std::string_view name) {
  if (!ends_with_one_of(name, parameter_names)) return false;
  while (!name.empty() && (std::isalnum(static_cast<unsigned char>(name.back())) != 0 ||
                           name.back() == '-' || name.back() == '_'))
    name.remove_suffix(1);
  return name.ends_with('?') || name.ends_with('&') || name.ends_with("&amp;") ||
         name.ends_with('\\');
}

/// The password in scheme://user:password@host, whose first colon is at `sign`.
value_range url_password(std::string_view text, std::size_t sign) {
  const auto begin = text.find_first_not_of("/\\", sign + 1);
  if (begin == std::string_view::npos || begin < sign + 3) return {};
  // A user name may contain a backslash, but a further Windows path ends the search.
  constexpr std::string_view delimiters = "/?# \t\r\n\"<>";
  auto end = begin;
  while (end < text.size() && delimiters.find(text[end]) == std::string_view::npos &&
         text.substr(end, 2) != ":\\")
    ++end;
  const auto authority = text.substr(begin, end - begin);
  const auto colon = authority.find(':'), at = authority.rfind('@');
  return at != std::string_view::npos && colon < at ? value_range{begin + colon + 1, begin + at}
                                                    : value_range{};
}

}  // namespace

bool names_secret(std::string_view name) {
  return ends_with_one_of(name, password_names) || ends_with_one_of(name, token_names);
}

std::optional<named_secret> find_named_secret(std::string_view text, std::size_t from) {
  for (auto at = next_sign(text, from); at < text.size(); at = next_sign(text, at + 1)) {
    if (text[at] == ':' && at + 1 < text.size() && (text[at + 1] == '/' || text[at + 1] == '\\'))
      if (const auto password = url_password(text, at); password.begin < password.end)
        return named_secret{password.begin, password.end};
    auto name = name_before(text, at);
    if (!may_name_secret(name)) continue;
    if (text[at] != '>' && ends_with_one_of(name, pair_values)) name = name_of_pair(text, at);
    if (!names_secret(name) && (text[at] != '=' || !names_secret_parameter(name))) continue;
    const auto value = value_after(text, at);
    if (value.begin >= value.end) continue;
    named_secret out{value.begin, value.end, {}, ends_with_one_of(name, password_names)};
    if (value.needs_quotes) {  // as at the end of the name, where it may be escaped
      const auto start = text.find_last_not_of('\\', at - 2) + 1;
      out.quote = text.substr(start, at - start);
    }
    return out;
  }
  return std::nullopt;
}

}  // namespace millrace::connectors
