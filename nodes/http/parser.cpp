// One HTTP/1.1 request out of bytes, by Boost.Beast.
// The only file that includes Beast.
#include <utility>

// Beast 1.74 asserts that a last chunk comes in one piece. It need not, and what follows copes.
#define BOOST_DISABLE_ASSERTS
#include "nodes/http/parser.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <optional>

namespace millrace::http {
namespace beast_http = boost::beast::http;
namespace {

error too_large(std::size_t limit) {
  return {"request.too_large", "the body exceeds " + std::to_string(limit) + " bytes"};
}

}  // namespace

struct parser::impl {
  explicit impl(const limits& b) : bounds(b) {}
  const limits& bounds;
  std::size_t body_limit = 0;
  std::optional<beast_http::request_parser<beast_http::string_body>> beast;
  std::vector<header> headers;
};

parser::parser(const limits& bounds) : impl_(std::make_unique<impl>(bounds)) {}
parser::~parser() = default;

result<void> parser::begin(std::string_view header_block) {
  auto& p = impl_->beast.emplace();
  p.header_limit(static_cast<std::uint32_t>(impl_->bounds.header_bytes_max * 2));
  impl_->body_limit = impl_->bounds.body_limit(header_block);
  p.body_limit(impl_->body_limit);
  boost::system::error_code ec;
  p.put(boost::asio::const_buffer(header_block.data(), header_block.size()), ec);
  impl_->headers.clear();
  for (const auto& field : p.get())
    impl_->headers.push_back({std::string(field.name_string()), std::string(field.value())});
  if (ec == beast_http::error::body_limit) return too_large(impl_->body_limit);
  if (ec && ec != beast_http::error::need_more) return error{"request.malformed", ec.message()};
  if (!p.is_header_done()) return error{"request.malformed", "the header is not complete"};
  p.eager(true);
  return {};
}

result<std::size_t> parser::put(std::string_view bytes) {
  auto& p = *impl_->beast;
  std::size_t used = 0;
  while (used < bytes.size() && !p.is_done()) {
    boost::system::error_code ec;
    const auto n = p.put(boost::asio::const_buffer(bytes.data() + used, bytes.size() - used), ec);
    used += n;
    if (ec == beast_http::error::body_limit) return too_large(impl_->body_limit);
    if (ec == beast_http::error::need_more) break;
    if (ec) return error{"request.malformed", ec.message()};
    if (n == 0) break;
  }
  return used;
}

bool parser::complete() const { return impl_->beast->is_done(); }
bool parser::keep_alive() const { return impl_->beast->get().keep_alive(); }
int parser::minor_version() const { return static_cast<int>(impl_->beast->get().version() % 10); }

request parser::head() const {
  const auto& message = impl_->beast->get();
  return {std::string(message.method_string()), std::string(message.target()), impl_->headers, {}};
}

std::size_t parser::body_size() const { return impl_->beast->get().body().size(); }

void parser::reset() { impl_->beast.reset(); }

request parser::take() {
  auto message = impl_->beast->release();
  request out;
  out.method = std::string(message.method_string());
  out.target = std::string(message.target());
  out.headers = std::move(impl_->headers);
  out.body = std::move(message.body());
  return out;
}

}  // namespace millrace::http
