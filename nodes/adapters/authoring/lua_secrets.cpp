// The code is split into tokens (Lua 5.4 manual, §3.1), but not parsed, because it may be invalid.
#include "nodes/adapters/authoring/lua_secrets.hpp"

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <string>
#include <utility>

#include "nodes/adapters/kit/named_secrets.hpp"

namespace millrace::authoring {
namespace {

struct lua_token {
  enum class kind : std::uint8_t { name, number, text, comment, sign } what;
  std::size_t begin, end;  // of the content
  std::size_t next;        // after the closing quote
  std::string_view padding = {};
};

/// If a long bracket such as "[==[" starts at `at`, the text that closes it.
std::string long_bracket_end(std::string_view code, std::size_t at) {
  const auto second = code.find_first_not_of('=', at + 1);
  if (second == std::string_view::npos || code[at] != '[' || code[second] != '[') return {};
  return ']' + std::string(second - at - 1, '=') + ']';
}

lua_token lua_token_at(std::string_view code, std::size_t at) {
  using kind = lua_token::kind;
  const auto up_to = [&](kind what, std::size_t begin, std::string_view closing) {
    const auto end = std::min(code.find(closing, begin), code.size());
    return lua_token{what, begin, end, end + closing.size(), " "};
  };
  const bool is_comment = code.substr(at).starts_with("--");
  const auto start = is_comment ? at + 2 : at;
  if (const auto closing = long_bracket_end(code, start); !closing.empty())
    return up_to(is_comment ? kind::comment : kind::text, start + closing.size(), closing);
  if (is_comment) return up_to(kind::comment, start, "\n");
  auto end = at + 1;
  if (code[at] == '"' || code[at] == '\'') {
    while (end < code.size() && code[end] != code[at]) end += code[end] == '\\' ? 2U : 1U;
    return {kind::text, at + 1, std::min(end, code.size()), end + 1};
  }
  const auto is_word = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; };
  if (!is_word(static_cast<unsigned char>(code[at]))) return {kind::sign, at, end, end};
  while (end < code.size() && is_word(static_cast<unsigned char>(code[end]))) ++end;
  if (code[at] >= '0' && code[at] <= '9') return {kind::number, at, end, end, "'"};
  return {kind::name, at, end, end};
}

/// Follows the tokens through `NAME = EXPRESSION`.
class secret_assignment {
 public:
  /// True if the token is a literal part of a secret.
  bool take(lua_token::kind what, std::string_view text) {
    using kind = lua_token::kind;
    const char sign = what == kind::sign ? text[0] : '\0';
    const char before = std::exchange(last_sign_, sign);
    const bool is_operator = what == kind::name && (text == "and" || text == "or");
    const bool follows_value = std::exchange(
        after_value_, sign != '\0' ? sign == ')' || sign == ']' || sign == '}' : !is_operator);
    const bool starts_statement = what == kind::name && follows_value && !is_operator;
    const bool closes = sign == ')' || sign == '}' || sign == ']';
    if (in_value_ && depth_ == 0 &&
        (starts_statement || closes || sign == ';' || (sign == ',' && !has_several_names_)))
      in_value_ = has_several_names_ = false;
    if (in_value_) {
      depth_ += sign == '(' || sign == '{' || sign == '[' ? 1 : closes ? -1 : 0;
      // An index names a member, and later arguments of a call are options such as a separator.
      if (what == kind::text) return before != '[' && (before != ',' || depth_ == 0);
      return what == kind::number && before == '=' && text.size() > 1;
    }
    if (starts_statement) is_in_list_ = false;
    const bool is_name = what == kind::name || (what == kind::text && before == '[');
    if (is_name) {
      has_several_names_ = before == ',' && follows_name_;
      names_secret_ = connectors::names_secret(text) || (has_several_names_ && names_secret_);
      follows_name_ = !is_in_list_;
    } else if (sign == '=') {
      in_value_ = std::exchange(names_secret_, false);
      follows_name_ = false;
      is_in_list_ = true;
    } else if (sign != ']' && sign != ',' && sign != '~') {
      names_secret_ = follows_name_ = false;
    }
    return false;
  }

 private:
  char last_sign_ = '\0';
  int depth_ = 0;  // of brackets within the value
  bool after_value_ = false, names_secret_ = false, in_value_ = false;
  // For `local user, password = 'a', 'b'`. After a '=', commas separate values or a table's fields.
  bool follows_name_ = false, has_several_names_ = false, is_in_list_ = false;
};

}  // namespace

std::vector<lua_secret> find_lua_secrets(std::string_view code) {
  std::vector<lua_secret> out;
  secret_assignment assignment;
  for (std::size_t at = 0; (at = code.find_first_not_of(" \t\r\n", at)) < code.size();) {
    const auto token = lua_token_at(code, at);
    const auto text = code.substr(token.begin, token.end - token.begin);
    at = token.next;
    if (token.what != lua_token::kind::comment && assignment.take(token.what, text)) {
      if (!text.empty()) out.push_back({token.begin, token.end, token.padding});
      continue;
    }
    for (std::size_t from = 0; const auto found = connectors::find_named_secret(text, from);) {
      from = found->end;
      const bool ends_at_bracket = code.substr(token.begin + from).starts_with(']');
      out.push_back({token.begin + found->begin, token.begin + from, ends_at_bracket ? " " : ""});
    }
  }
  return out;
}

}  // namespace millrace::authoring
