// Which page of a polled list comes next, by the "poll" section of a mapping. Pure.
// A sweep reads all pages after the cursor; the cursor moves only when the sweep ends.
#pragma once

#include <span>

#include "nodes/adapters/kit/http/guarded_client.hpp"
#include "nodes/adapters/mapping.hpp"
#include "nodes/common/json_value.hpp"
#include "schemas/native.hpp"

namespace millrace::connectors {

/// Kept in memory only: links expire and may hold secrets. A new leader starts the sweep again.
struct poll_sweep {
  std::string url = {};   // of the next page; empty = the sweep has ended
  std::string from = {};  // the value of {/cursor}: the cursor less the overlap
  std::string highest;    // the cursor after the pages so far
  std::int64_t pages = 0;
  std::size_t records = 0;
  bool linked = false;          // the system has sent a Link header, so its absence ends the list
  std::string body = {};        // of the next page's request; empty = a GET
  timestamp started = {};       // when the first page arrived
  bool may_be_cut = false;      // older records may be missing, so the cursor has not moved
  mapped_request request = {};  // for the next page, with its formats and headers
};

class rest_paging {
 public:
  /// `file` is a validated mapping with "inbound" and "poll", and outlives this.
  rest_paging(const json_value& file, std::string base_url)
      : file_(file), poll_(*file.at("/inbound/poll")), base_url_(std::move(base_url)) {}

  [[nodiscard]] result<poll_sweep> begin(const std::string& cursor) const;
  /// Fails rather than skip records: on a link to another host, or on paging that cannot advance.
  [[nodiscard]] result<poll_sweep> advance(poll_sweep sweep, const http_answer& response,
                                           const json_value& body,
                                           std::span<const json_value> records,
                                           timestamp now) const;

 private:
  struct page_request {
    std::string url = {}, body = {};  // without a URL, there is no further page
    mapped_request mapped = {};
    bool operator==(const page_request& other) const {
      return url == other.url && body == other.body;
    }
  };

  /// With `is_later`, "next_path" and "next_body" replace "path" and "body".
  [[nodiscard]] result<page_request> request_for(const json_value& values, bool is_later) const;
  [[nodiscard]] result<page_request> next_request(const poll_sweep& sweep,
                                                  const http_answer& response,
                                                  const json_value& body,
                                                  std::span<const json_value> records) const;
  [[nodiscard]] bool has_later_pages() const {
    return poll_.has("next_path") || poll_.has("next_body");
  }
  /// Whether the page looks like the newest records of a list that cannot be continued.
  [[nodiscard]] bool may_be_cut(const poll_sweep& sweep, std::span<const json_value> records) const;
  /// The record's change time or sequence number; empty if it has none.
  [[nodiscard]] result<std::string> position_of(const json_value& record) const;

  const json_value& file_;
  const json_value& poll_;
  std::string base_url_;
};

}  // namespace millrace::connectors
