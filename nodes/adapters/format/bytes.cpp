// Text is encoded first, and then wrapped in base64.
#include "nodes/adapters/format/bytes.hpp"

#include <sodium.h>

#include <algorithm>

#include "nodes/adapters/format/charset.hpp"
#include "nodes/adapters/format/tree.hpp"
#include "nodes/adapters/kit/xml/xml_text.hpp"
#include "nodes/adapters/webhook_signature.hpp"
#include "schemas/text.hpp"

namespace millrace::formats {
namespace {

constexpr std::string_view utf8_signature = "\xEF\xBB\xBF";

std::string_view without_signature(std::string_view text) {
  return text.starts_with(utf8_signature) ? text.substr(utf8_signature.size()) : text;
}

result<std::string> bytes_of_base64(std::string_view text) {
  std::string out(text.size() / 4 * 3 + 3, '\0');
  std::size_t size = 0;
  const char* end = text.data();
  if (!text.empty() && (sodium_base642bin(reinterpret_cast<unsigned char*>(out.data()), out.size(),
                                          text.data(), text.size(), " \t\r\n", &size, &end,
                                          sodium_base64_VARIANT_ORIGINAL) != 0 ||
                        end != text.data() + text.size()))
    return error{"document.invalid", "The text is not base64 at character " +
                                         std::to_string(end - text.data() + 1) + '.'};
  out.resize(size);
  return out;
}

bool declares_code_page(std::string_view xml) {
  constexpr std::size_t declaration_bytes_max = 200;
  auto start = xml.substr(0, declaration_bytes_max);
  start = start.substr(0, start.find('>'));
  return start.find("<?xml") != start.npos && start.find("encoding") != start.npos &&
         fold_case(start).find("utf") == std::string::npos;
}

/// The pointer of the first name, or also value, that `encoding` cannot hold.
std::optional<std::string> first_misfit(const json_value& tree, const std::string& encoding,
                                        bool checks_values) {
  if (checks_values && tree.is_string() && !from_utf8(tree.text(), encoding)) return "";
  for (std::size_t i = 0; i < tree.items().size(); ++i)
    if (const auto rest = first_misfit(tree.items()[i], encoding, checks_values))
      return '/' + std::to_string(i) + *rest;
  for (const auto& [key, value] : tree.members()) {
    if (const auto rest = first_misfit(value, encoding, checks_values)) return step_to(key) + *rest;
    if (!from_utf8(key, encoding)) return step_to(key);
  }
  return std::nullopt;
}

class byte_format final : public format {
 public:
  byte_format(format_ptr syntax, option_reader& options)
      : syntax_(std::move(syntax)),
        is_xml_(name() == "xml" || name().starts_with("soap")),
        is_base64_(options.flag("base64", false)),
        media_type_(options.text("media_type")) {
    if (name() == "form") return;
    encoding_ = options.text("encoding");
    if (!encoding_.empty() && !is_charset(encoding_))
      options.refuse("/encoding", "must name an encoding, such as windows-1252 or UTF-16");
    const auto folded = fold_case(encoding_);
    const bool is_marked_anyway = folded == "utf-16" || folded == "utf-32";
    adds_mark_ = options.flag("byte_order_mark", false) && !is_marked_anyway;
    if (adds_mark_ && !folded.empty() && !folded.starts_with("utf"))
      options.refuse("/byte_order_mark", "needs a Unicode encoding");
    if (folded == "utf-8" || folded == "utf8") encoding_.clear();
  }

  result<std::string> encode(const json_value& tree) const override {
    auto text = syntax_->encode(tree);
    return text ? within_limit(to_bytes(*std::move(text), tree)) : text;
  }

  result<std::string> encode_field(const json_value& tree) const override {
    return is_base64_ ? encode(tree) : within_limit(syntax_->encode(tree));
  }

  result<json_value> decode(std::string_view bytes) const override {
    std::string storage;
    const auto text = to_text(bytes, storage);
    if (!text) return text.error();
    return syntax_->decode(*text);
  }

  result<json_value> decode_field(std::string_view text) const override {
    return is_base64_ ? decode(text) : syntax_->decode(without_signature(text));
  }

  result<outside_paths> read_records(std::string_view bytes, const std::string& pointer,
                                     const record_handler& take) const override {
    std::string storage;
    const auto text = to_text(bytes, storage);
    if (!text) return text.error();
    return syntax_->read_records(*text, pointer, take);
  }

  std::string_view name() const override { return syntax_->name(); }

  std::string media_type() const override {
    if (!media_type_.empty()) return media_type_;
    if (is_base64_) return "text/plain";
    if (encoding_.empty() && (name() == "json" || name() == "form")) return syntax_->media_type();
    return syntax_->media_type() + "; charset=" + (encoding_.empty() ? "utf-8" : encoding_);
  }

  std::vector<std::pair<std::string, std::string>> headers() const override {
    return syntax_->headers();
  }

  std::optional<fault> fault_in(const json_value& tree) const override {
    return syntax_->fault_in(tree);
  }

  std::optional<std::string> encode_fault(const fault& what) const override {
    auto text = syntax_->encode_fault(what);
    if (!text) return std::nullopt;
    auto bytes = to_bytes(*std::move(text), json_value());
    return bytes ? std::optional(*std::move(bytes)) : std::nullopt;
  }

 private:
  static result<std::string> within_limit(result<std::string> bytes) {
    if (!bytes || bytes->size() <= message_bytes_max) return bytes;
    return cannot_write("", "is larger than 128 MiB");
  }

  /// `text` was written from `tree`.
  result<std::string> to_bytes(std::string text, const json_value& tree) const {
    if (adds_mark_) text.insert(0, utf8_signature);
    if (!encoding_.empty()) {
      auto converted = from_utf8(text, encoding_);
      if (!converted) {
        // XML has references for the characters of a value, but not for those of a name.
        const auto misfit = first_misfit(tree, encoding_, !is_xml_);
        if (is_xml_ && !misfit) converted = from_utf8(text, encoding_, unmappable::xml_reference);
        if (!converted)
          return cannot_write(misfit.value_or(""), "has a character that " + encoding_ + " lacks");
      }
      text = *std::move(converted);
    }
    if (is_base64_) return encode_base64(text);
    return text;
  }

  /// The result is a view into one of the arguments.
  result<std::string_view> to_text(std::string_view bytes, std::string& storage) const {
    if (bytes.size() > message_bytes_max)
      return error{"request.too_large", "The message is larger than 128 MiB. Split it."};
    if (is_base64_) {
      auto raw = bytes_of_base64(bytes);
      if (!raw) return raw.error();
      storage = *std::move(raw);
      bytes = storage;
    }
    const bool is_marked = bytes.starts_with(utf8_signature);
    const bool is_wide = bytes.substr(0, 2).find('\0') != bytes.npos;
    const bool claims_utf8 = is_xml_ ? !is_wide && !declares_code_page(bytes) : encoding_.empty();
    if ((is_marked || claims_utf8) && is_utf8(bytes)) return without_signature(bytes);
    auto text = is_xml_ ? documents::decode_text(bytes, encoding_) : to_utf8(bytes, encoding_);
    if (!text) return text.error();
    storage = *std::move(text);
    return without_signature(storage);
  }

  format_ptr syntax_;
  bool is_xml_, is_base64_, adds_mark_ = false;
  std::string media_type_;
  std::string encoding_;  // empty = UTF-8
};

}  // namespace

format_ptr with_bytes(format_ptr syntax, option_reader& options) {
  return std::make_shared<byte_format>(std::move(syntax), options);
}

}  // namespace millrace::formats
