// Lines and files of a backup.
#include "nodes/backup/archive.hpp"

#include <zstd.h>

#include <cstring>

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
  if (part.incremental) out.set("incremental", true);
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
  out.incremental = from.text("incremental") == "true";
  if (out.plant.empty() || out.generation == 0 || (out.size == 0 && !out.incremental) ||
      out.sha256.empty())
    return std::nullopt;
  return out;
}

result<archive_writer> archive_writer::create(const std::string& path,
                                              const std::optional<master_key>& key, timestamp taken,
                                              const archive_origin& origin) {
  auto file = sealed_writer::create(path, key);
  if (!file) return file.error();
  archive_writer out(std::move(*file));
  auto head = json_value::make_object({{"backup", 1}, {"taken", taken.to_string()}});
  origin.owner.write_to(head);
  out.compressed_ = origin.compressed();
  if (out.compressed_) head.set("backup", 2).set("level", origin.level);
  if (!origin.base.empty()) head.set("base", origin.base).set("base_taken", origin.base_taken);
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

result<void> archive_writer::write(bytes_view piece) {
  if (!compressed_) return out_.write(piece);
  constexpr std::size_t head = sizeof(std::uint32_t);
  bytes frame(head + ZSTD_compressBound(piece_bytes));
  while (!piece.empty()) {
    const auto some = std::min(piece.size(), piece_bytes);
    const auto size = ZSTD_compress(frame.data() + head, frame.size() - head, piece.data(), some,
                                    ZSTD_CLEVEL_DEFAULT);
    if (ZSTD_isError(size) != 0) return damaged(std::string("zstd: ") + ZSTD_getErrorName(size));
    const auto stored = static_cast<std::uint32_t>(size);
    std::memcpy(frame.data(), &stored, head);
    if (auto ok = out_.write(bytes_view(frame).first(head + size)); !ok) return ok;
    piece = piece.subspan(some);
  }
  return {};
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
  const auto format = number(*head, "backup"), level = number(*head, "level");
  if (format != 1 && format != 2)
    return damaged(path + " has an unknown format. Restore it with the version that wrote it");
  if (format == 2)
    in.origin_ = {static_cast<level_number>(level), head->text("base"), head->text("base_taken")};
  in.origin_.owner = backup_owner::read_from(*head);
  in.taken_ = head->text("taken");
  return in;
}

result<json_value> archive_reader::line() {
  std::string text;
  while (text.empty() || text.back() != '\n') {
    const auto one = in_.read(1);
    if (!one) return one.error();
    if (one->empty() || text.size() > line_bytes_max) return damaged("a line is truncated");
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

result<bytes> archive_reader::exactly(std::size_t size) {
  bytes out;
  while (out.size() < size) {
    auto more = in_.read(size - out.size());
    if (!more) return more;
    if (more->empty()) return damaged("a plant's file is truncated");
    out.insert(out.end(), more->begin(), more->end());
  }
  return out;
}

result<bytes> archive_reader::decompress() {
  std::uint32_t stored = 0;
  auto head = exactly(sizeof stored);
  if (!head) return head;
  std::memcpy(&stored, head->data(), sizeof stored);
  if (stored > ZSTD_compressBound(piece_bytes)) return damaged("a compressed frame is too large");
  auto frame = exactly(stored);
  if (!frame) return frame;
  bytes out(std::min<std::uint64_t>(left_, piece_bytes));
  const auto size = ZSTD_decompress(out.data(), out.size(), frame->data(), frame->size());
  if (ZSTD_isError(size) != 0) return damaged(std::string("zstd: ") + ZSTD_getErrorName(size));
  out.resize(size);
  return out;
}

result<bytes> archive_reader::read() {
  if (left_ == 0) {
    if (!sha256_.empty() && to_hex(hash_.end()) != sha256_)
      return damaged("a plant's file does not match its hash");
    sha256_.clear();
    return bytes();
  }
  auto piece =
      origin_.compressed() ? decompress() : in_.read(std::min<std::uint64_t>(left_, piece_bytes));
  if (!piece) return piece;
  if (piece->empty()) return damaged("a plant's file is truncated");
  left_ -= piece->size();
  hash_.add(*piece);
  return piece;
}

}  // namespace millrace::backup
