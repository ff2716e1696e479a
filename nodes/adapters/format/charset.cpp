#include "nodes/adapters/format/charset.hpp"

#include <iconv.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>

#include "nodes/adapters/format/tree.hpp"
#include "nodes/tables/decoder.hpp"
#include "schemas/text.hpp"

namespace millrace::formats {
namespace {

class conversion {
 public:
  conversion(const std::string& from, const std::string& to)
      : handle_(iconv_open(to.c_str(), from.c_str())) {}
  conversion(const conversion&) = delete;
  conversion& operator=(const conversion&) = delete;
  ~conversion() {
    if (is_open()) iconv_close(handle_);
  }

  /// Removes from `input` what it has converted. Returns 0, or the errno that stopped it.
  int append(std::string_view& input) {
    int cause = is_open() ? E2BIG : EILSEQ;
    while (cause == E2BIG && !input.empty()) {
      auto* from = const_cast<char*>(input.data());
      auto left = input.size();
      cause = step(&from, &left);
      input.remove_prefix(input.size() - left);
    }
    return input.empty() ? 0 : cause;
  }

  /// Some encodings hold back a letter, or must return to their first state.
  std::string finish() && {
    if (is_open()) step(nullptr, nullptr);
    return std::move(out_);
  }

 private:
  [[nodiscard]] bool is_open() const { return reinterpret_cast<std::intptr_t>(handle_) != -1; }

  int step(char** from, std::size_t* left) {
    char* to = buffer_.data();
    auto room = buffer_.size();
    const int cause = iconv(handle_, from, left, &to, &room) == SIZE_MAX ? errno : 0;
    out_.append(buffer_.data(), to);
    return cause;
  }

  iconv_t handle_;
  std::array<char, 4096> buffer_{};
  std::string out_;
};

std::string reference_to(std::string_view character) {
  std::uint32_t point = static_cast<unsigned char>(character.front());
  if (character.size() > 1) point &= 0x7FU >> std::min<std::size_t>(character.size(), 4);
  for (const char c : character.substr(1))
    point = point << 6U | (static_cast<unsigned char>(c) & 0x3FU);
  return "&#" + std::to_string(point) + ';';
}

}  // namespace

bool is_charset(const std::string& name) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.';
  };
  return std::ranges::all_of(name, is_plain) && tables::is_encoding(name);
}

std::optional<std::string> from_utf8(std::string_view text, const std::string& encoding,
                                     unmappable policy) {
  conversion converter("UTF-8", encoding);
  while (converter.append(text) != 0) {
    if (policy == unmappable::fail) return std::nullopt;
    const auto size = character_size(text);
    const auto reference = reference_to(text.substr(0, size));
    if (std::string_view rest = reference; converter.append(rest) != 0) return std::nullopt;
    text.remove_prefix(size);
  }
  return std::move(converter).finish();
}

result<std::string> to_utf8(std::string_view bytes, std::string encoding) {
  using namespace std::string_view_literals;
  if (bytes.starts_with("\xFF\xFE\0\0"sv) || bytes.starts_with("\0\0\xFE\xFF"sv))
    encoding = "UTF-32";
  else if (bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF"))
    encoding = "UTF-16";
  else if (encoding.empty() || bytes.starts_with("\xEF\xBB\xBF"))
    encoding = "UTF-8";
  conversion converter(encoding, "UTF-8");
  const int cause = converter.append(bytes);
  auto text = std::move(converter).finish();
  if (cause == 0 && is_utf8(text)) return text;
  if (cause == EINVAL) return error{"document.incomplete", "The message ends inside a character."};
  return cannot_read(static_cast<std::size_t>(std::ranges::count(text, '\n')) + 1,
                     "the text is not " + encoding + "; set the content's \"encoding\"");
}

}  // namespace millrace::formats
