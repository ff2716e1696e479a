// Lines and files of a backup.
#include "nodes/backup/archive.hpp"

#include <algorithm>

namespace millrace::backup {
namespace {

constexpr std::size_t line_bytes_max = 4096;
constexpr std::size_t piece_bytes = 1024 * 1024;

error damaged(const std::string& what) { return {"backup.damaged", what}; }

std::uint64_t number(const json_value& from, std::string_view key) {
  const auto* found = from.find(key);
  return found != nullptr ? static_cast<std::uint64_t>(found->integer()) : 0;
}

}  // namespace

json_value to_json(const backup_part& part) {
  auto out = json_value::make_object();
  out.set("plant", part.plant).set("generation", part.generation);
  out.set("checkpoint", part.checkpoint).set("first", part.first).set("last", part.last);
  if (part.stamp.given()) out.set("time", part.stamp.to_string());
  out.set("chain", part.chain).set("size", part.size).set("sha256", part.sha256);
  return out;
}

std::optional<backup_part> part_of(const json_value& from) {
  backup_part out;
  out.plant = from.text("plant");
  out.generation = static_cast<std::uint32_t>(number(from, "generation"));
  out.checkpoint = number(from, "checkpoint");
  out.first = number(from, "first");
  out.last = number(from, "last");
  if (const auto at = timestamp::parse(from.text("time"))) out.stamp = *at;
  out.chain = from.text("chain");
  out.size = number(from, "size");
  out.sha256 = from.text("sha256");
  if (out.plant.empty() || out.generation == 0 || out.size == 0 || out.sha256.empty())
    return std::nullopt;
  return out;
}

result<archive_writer> archive_writer::create(const std::string& path,
                                              const std::optional<master_key>& key,
                                              timestamp taken) {
  auto file = sealed_writer::create(path, key);
  if (!file) return file.error();
  archive_writer out(std::move(*file));
  auto head = json_value::make_object({{"backup", 1}, {"taken", taken.to_string()}});
  if (auto ok = out.line(head); !ok) return ok.error();
  return out;
}

result<void> archive_writer::line(const json_value& what) {
  const auto text = what.dump() + '\n';
  return out_.write({reinterpret_cast<const std::uint8_t*>(text.data()), text.size()});
}

result<void> archive_writer::begin(const backup_part& part) {
  ++parts_;
  return line(to_json(part));
}

result<void> archive_writer::finish() {
  if (auto ok = line(json_value::make_object({{"parts", parts_}})); !ok) return ok;
  return out_.finish();
}

result<archive_reader> archive_reader::open(const std::string& path,
                                            const std::optional<master_key>& key) {
  auto file = sealed_reader::open(path, key);
  if (!file) return file.error();
  archive_reader in(std::move(*file));
  const auto head = in.line();
  if (!head) return head.error();
  if (number(*head, "backup") != 1) return damaged(path + ": a form that is not known");
  in.taken_ = head->text("taken");
  return in;
}

result<json_value> archive_reader::line() {
  std::string text;
  while (text.empty() || text.back() != '\n') {
    const auto one = in_.read(1);
    if (!one) return one.error();
    if (one->empty() || text.size() > line_bytes_max) return damaged("a line is cut");
    text += static_cast<char>(one->front());
  }
  auto parsed = json_value::parse(text);
  if (!parsed) return damaged("a line is not JSON");
  return parsed;
}

result<std::optional<backup_part>> archive_reader::next() {
  const auto what = line();
  if (!what) return what.error();
  if (what->has("parts")) {
    if (number(*what, "parts") != parts_) return damaged("the number of plants is wrong");
    return std::optional<backup_part>();
  }
  auto part = part_of(*what);
  if (!part) return damaged("a plant's line");
  ++parts_;
  left_ = part->size;
  sha256_ = part->sha256;
  hash_ = sha256_stream();
  return part;
}

result<bytes> archive_reader::read() {
  if (left_ == 0) {
    if (!sha256_.empty() && to_hex(hash_.end()) != sha256_)
      return damaged("a plant's file does not match its hash");
    sha256_.clear();
    return bytes();
  }
  auto piece = in_.read(std::min<std::uint64_t>(left_, piece_bytes));
  if (!piece) return piece;
  if (piece->empty()) return damaged("a plant's file is cut");
  left_ -= piece->size();
  hash_.add(*piece);
  return piece;
}

}  // namespace millrace::backup
