// Finds the credentials in Lua code: literals that are assigned to, or compared with, a name such
// as `password`.
#pragma once

#include <string_view>
#include <vector>

namespace millrace::authoring {

struct lua_secret {
  std::size_t begin = 0, end = 0;  // of the value, without its quotes
  std::string_view padding = {};   // what "[secret]" needs on both sides to be valid Lua there
};

/// In the order of the code. Also has the likes of `?api_key=VALUE` in strings and comments.
[[nodiscard]] std::vector<lua_secret> find_lua_secrets(std::string_view code);

}  // namespace millrace::authoring
