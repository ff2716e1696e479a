// The workload of the benchmark: confirm-operation on released orders, spread over plants.

#include <algorithm>
#include <chrono>
#include <random>

#include "nodes/load/http_connection.hpp"
#include "nodes/load/load.hpp"
#include "schemas/json_text.hpp"
#include "schemas/production/order_generated.h"

namespace millrace::load {
namespace {

constexpr std::size_t fixed_bytes = 140;  // of a confirm-operation's FlatBuffer without padding
constexpr std::string_view material_id = "BENCH-1";

std::string run_name(const options& o) {
  if (!o.run.empty()) return o.run;
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
}

/// Shop-floor remarks with readings and serial numbers, the same in every run. Each command carries
/// a different part, because constant padding would flatter compression.
std::string remarks() {
  static constexpr std::array words{"torque", "spindle",  "gauge",   "fixture",  "operator",
                                    "shift",  "pallet",   "cavity",  "offset",   "coolant",
                                    "runout", "tool",     "checked", "adjusted", "replaced",
                                    "within", "pressure", "cycle",   "station",  "serial"};
  std::mt19937 generator(1);
  std::string out;
  while (out.size() < 1024 * 1024) {
    out.append(words[generator() % words.size()]).append(" ");
    if (generator() % 2 == 0) out.append(std::to_string(generator() % 1'000'000)).append(", ");
  }
  return out;
}

std::string_view remark_of(std::string_view all, std::size_t payload, const work_item& item) {
  const auto size = std::min<std::size_t>(payload - fixed_bytes, 1000);
  return all.substr(item.number * size % (all.size() - size), size);
}

/// One setup request; 200, and 409 for what an earlier run has made, are fine.
result<void> post(http_connection& to, const workload& w, std::string_view path,
                  std::string_view system, std::string_view body) {
  std::string request;
  append_request(request, "POST", path, w.settings().token_of(system), {}, body, true);
  const auto answer = to.exchange(request);
  if (answer.status == 200 || answer.status == 409) return {};
  return error{"request.malformed", "set-up failed: " + std::string(path) + ": " +
                                        std::to_string(answer.status) + " " +
                                        std::string(answer.body)};
}

/// "0010" for the first.
std::string operation_id(std::uint32_t position) {
  return std::to_string(10'000 + 10 * (position + 1)).substr(1);
}

std::string part_id(std::uint32_t position) { return "PART-" + std::to_string(position + 1); }

std::string material_json(const options& o) {
  json_text out;
  out.open('{').pair("revision", "A").pair("base_unit", "EA").key("routing").open('[');
  for (std::uint32_t i = 0; i < o.operations; ++i)
    out.open('{')
        .pair("operation", operation_id(i))
        .pair("work_center", "WC-" + std::to_string(i + 1))
        .pair("description", "Assemble")
        .close('}');
  out.close(']').key("components").open('[');
  for (std::uint32_t i = 0; i < o.components; ++i)
    out.open('{')
        .pair("material", part_id(i))
        .pair("quantity", "0.001")
        .pair("unit", "EA")
        .pair("operation", operation_id(i % o.operations))
        .close('}');
  return out.close(']').close('}').take();
}

/// An order that lacks a component would check the stock again and again during the measurement.
result<void> stock_part(http_connection& to, const workload& w, const std::string& base,
                        const std::string& part) {
  if (auto r = post(to, w, base + "/materials/" + part + "/define", "erp",
                    R"({"revision":"A","base_unit":"EA"})");
      !r)
    return r;
  return post(to, w, base + "/batches/" + part + "-" + w.settings().run + "/receive", "erp",
              R"({"material":")" + part + R"(","quantity":"100000000000","unit":"EA"})");
}

result<void> prepare_plant(http_connection& to, const workload& w, const std::string& plant) {
  const std::string base = "/v1/plants/" + plant;
  if (auto r = post(to, w, base + "/commission", "ops",
                    R"({"region":"eu","time_zone":"Europe/Berlin"})");
      !r)
    return r;
  for (std::uint32_t i = 0; i < w.settings().components; ++i)
    if (auto r = stock_part(to, w, base, part_id(i)); !r) return r;
  return post(to, w, base + "/materials/" + std::string(material_id) + "/define", "erp",
              material_json(w.settings()));
}

/// Sends `requests` pipelined in slices and checks each answer.
result<void> post_many(http_connection& to, const std::vector<std::string>& requests) {
  constexpr std::size_t slice = 64;
  for (std::size_t from = 0; from < requests.size(); from += slice) {
    const auto until = std::min(requests.size(), from + slice);
    std::string bytes;
    for (auto i = from; i < until; ++i) bytes += requests[i];
    auto answer = to.exchange(bytes);
    for (auto i = from; i < until; ++i) {
      if (answer.status != 200 && answer.status != 409)
        return error{"request.malformed", "set-up failed: " + std::to_string(answer.status) + " " +
                                              std::string(answer.body)};
      if (i + 1 < until) answer = to.exchange({});
    }
  }
  return {};
}

}  // namespace

workload::workload(const options& o) : options_(o) {
  options_.run = run_name(o);
  if (options_.payload > fixed_bytes) padding_ = remarks();
}

/// A run reuses the orders of earlier runs, so each size of order has its own plants.
std::string workload::plant_of(std::uint32_t actor) const {
  std::string name = "bench-";
  if (options_.operations != 1 || options_.components != 0)
    name += std::to_string(options_.operations) + 'x' + std::to_string(options_.components) + '-';
  return name + std::to_string(actor % options_.plants);
}

std::string workload::order_of(std::uint32_t actor) const { return "B-" + std::to_string(actor); }

std::string workload::lot_of(std::uint32_t hold) const {
  return "H-" + options_.run + '-' + std::to_string(hold);
}

std::string workload::confirmation_id(const work_item& item) const {
  return options_.run + "-" + std::to_string(item.number);
}

bytes workload::confirm_table(const work_item& item) const {
  thread_local flatbuffers::FlatBufferBuilder builder(1024);
  builder.Clear();
  const auto id = builder.CreateString(confirmation_id(item));
  const auto operation = builder.CreateString("0010", 4);
  const auto unit = builder.CreateString("EA", 2);
  const auto text = padding_.empty()
                        ? flatbuffers::Offset<flatbuffers::String>()
                        : builder.CreateString(remark_of(padding_, options_.payload, item));
  const auto one = flatbuffers::Pack(decimal::from_units(1));
  order::ConfirmOperationBuilder table(builder);
  table.add_confirmation(id);
  table.add_operation(operation);
  table.add_unit(unit);
  table.add_yield(&one);
  if (!padding_.empty()) table.add_text(text);
  builder.Finish(table.Finish());
  return bytes(builder.GetBufferPointer(), builder.GetBufferPointer() + builder.GetSize());
}

std::string workload::confirm_json(const work_item& item) const {
  std::string body = R"({"confirmation":")" + confirmation_id(item) +
                     R"(","operation":"0010","yield":"1","unit":"EA")";
  if (!padding_.empty())
    body += R"(,"text":")" + std::string(remark_of(padding_, options_.payload, item)) + '"';
  return body + '}';
}

result<void> prepare(const workload& w) {
  auto to = http_connection::open(w.settings().http);
  if (!to) return std::move(to).error();
  for (std::uint32_t p = 0; p < w.settings().plants; ++p)
    if (auto r = prepare_plant(*to, w, w.plant_of(p)); !r) return r;
  if (!w.settings().client.empty()) return prepare_orders(w);
  std::vector<std::string> creates;
  std::vector<std::string> releases;
  for (std::uint32_t a = 0; a < w.settings().actors; ++a) {
    const auto path = "/v1/plants/" + w.plant_of(a) + "/orders/" + w.order_of(a);
    append_request(
        creates.emplace_back(), "POST", path + "/create", w.settings().token_of("erp"), {},
        R"({"material":"BENCH-1","revision":"A","quantity":"1000000000","unit":"EA"})", true);
    append_request(releases.emplace_back(), "POST", path + "/release", w.settings().token_of("erp"),
                   {}, "{}", true);
  }
  if (auto r = post_many(*to, creates); !r) return r;
  return post_many(*to, releases);
}

}  // namespace millrace::load
