// Chunks through OpenSSL's AES-256-GCM.
#include "nodes/backup/sealed_file.hpp"

#include <fcntl.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string_view>

#include "nodes/config/config_parts.hpp"

namespace millrace::backup {
namespace {

constexpr std::string_view magic = "millrace sealed 1\n";
constexpr std::size_t salt_bytes = 16;
constexpr std::size_t tag_bytes = 16;
constexpr std::size_t chunk_bytes = 1024 * 1024;
constexpr std::uint32_t last_mark = 1u << 31;

using context_ptr = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;
using tag = std::array<std::uint8_t, tag_bytes>;

error not_possible(const std::string& path) {
  return {"file.unreadable", path + ": " + std::strerror(errno)};
}

master_key key_of(const master_key& master, bool encrypted, bytes_view salt) {
  bytes text{static_cast<std::uint8_t>(encrypted ? 1 : 0)};
  text.insert(text.end(), salt.begin(), salt.end());
  master_key out{};
  unsigned size = out.size();
  HMAC(EVP_sha256(), master.data(), static_cast<int>(master.size()), text.data(), text.size(),
       out.data(), &size);
  return out;
}

std::array<std::uint8_t, 12> nonce_of(std::uint64_t number) {
  std::array<std::uint8_t, 12> out{};
  std::memcpy(out.data(), &number, sizeof number);
  return out;
}

/// Turns the content into what stands in the file, and answers the tag. False: OpenSSL failed.
bool seal(const master_key& key, bool encrypted, std::uint64_t number, std::uint32_t head,
          bytes& content, tag& out) {
  const context_ptr c(EVP_CIPHER_CTX_new(), &EVP_CIPHER_CTX_free);
  const auto nonce = nonce_of(number);
  const auto* said = reinterpret_cast<const std::uint8_t*>(&head);
  const auto size = static_cast<int>(content.size());
  int done = 0;
  if (!c ||
      EVP_EncryptInit_ex(c.get(), EVP_aes_256_gcm(), nullptr, key.data(), nonce.data()) != 1 ||
      EVP_EncryptUpdate(c.get(), nullptr, &done, said, sizeof head) != 1 ||
      EVP_EncryptUpdate(c.get(), encrypted ? content.data() : nullptr, &done, content.data(),
                        size) != 1)
    return false;
  tag rest{};
  return EVP_EncryptFinal_ex(c.get(), rest.data(), &done) == 1 &&
         EVP_CIPHER_CTX_ctrl(c.get(), EVP_CTRL_GCM_GET_TAG, tag_bytes, out.data()) == 1;
}

/// The way back; false when the tag is not theirs.
bool unseal(const master_key& key, bool encrypted, std::uint64_t number, std::uint32_t head,
            bytes& content, tag want) {
  const context_ptr c(EVP_CIPHER_CTX_new(), &EVP_CIPHER_CTX_free);
  const auto nonce = nonce_of(number);
  const auto* said = reinterpret_cast<const std::uint8_t*>(&head);
  const auto size = static_cast<int>(content.size());
  int done = 0;
  if (!c ||
      EVP_DecryptInit_ex(c.get(), EVP_aes_256_gcm(), nullptr, key.data(), nonce.data()) != 1 ||
      EVP_DecryptUpdate(c.get(), nullptr, &done, said, sizeof head) != 1 ||
      EVP_DecryptUpdate(c.get(), encrypted ? content.data() : nullptr, &done, content.data(),
                        size) != 1)
    return false;
  tag rest{};
  return EVP_CIPHER_CTX_ctrl(c.get(), EVP_CTRL_GCM_SET_TAG, tag_bytes, want.data()) == 1 &&
         EVP_DecryptFinal_ex(c.get(), rest.data(), &done) == 1;
}

}  // namespace

result<master_key> read_master_key(const std::string& file) {
  const auto lines = read_secret(file);
  if (!lines) return error{"backup.key", lines.error().detail};
  const auto& text = lines->front();
  master_key out{};
  bool sound = text.size() == 2 * out.size() &&
               text.find_first_not_of("0123456789abcdefABCDEF") == std::string::npos;
  for (std::size_t i = 0; sound && i < out.size(); ++i)
    out[i] = static_cast<std::uint8_t>(std::stoul(text.substr(2 * i, 2), nullptr, 16));
  if (!sound)
    return error{"backup.key", file + " does not hold 64 hexadecimal digits: openssl rand -hex 32"};
  return out;
}

// ---- writing ----

result<sealed_writer> sealed_writer::create(const std::string& path,
                                            const std::optional<master_key>& key) {
  const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (fd < 0) return not_possible(path);
  sealed_writer out(path, file_ptr(::fdopen(fd, "wb"), &std::fclose));
  std::array<std::uint8_t, salt_bytes> salt{};
  if (RAND_bytes(salt.data(), salt.size()) != 1)
    return error{"backup.key", "the system's random number generator failed"};
  out.encrypted_ = key.has_value();
  out.key_ = key_of(key.value_or(master_key{}), out.encrypted_, salt);
  const std::uint8_t kind = out.encrypted_ ? 1 : 0;
  if (std::fwrite(magic.data(), magic.size(), 1, out.file_.get()) != 1 ||
      std::fwrite(&kind, 1, 1, out.file_.get()) != 1 ||
      std::fwrite(salt.data(), salt.size(), 1, out.file_.get()) != 1)
    return not_possible(path);
  return out;
}

result<void> sealed_writer::put_chunk(bool last) {
  const auto head = static_cast<std::uint32_t>(waiting_.size()) | (last ? last_mark : 0u);
  tag sealed{};
  if (!seal(key_, encrypted_, number_++, head, waiting_, sealed))
    return error{"backup.key", path_ + ": cannot be encrypted"};
  const bool whole =
      std::fwrite(&head, sizeof head, 1, file_.get()) == 1 &&
      std::fwrite(waiting_.data(), 1, waiting_.size(), file_.get()) == waiting_.size() &&
      std::fwrite(sealed.data(), sealed.size(), 1, file_.get()) == 1;
  waiting_.clear();
  return whole ? result<void>() : not_possible(path_);
}

result<void> sealed_writer::write(bytes_view content) {
  while (!content.empty()) {
    const auto some = std::min(content.size(), chunk_bytes - waiting_.size());
    waiting_.insert(waiting_.end(), content.begin(),
                    content.begin() + static_cast<std::ptrdiff_t>(some));
    content = content.subspan(some);
    if (waiting_.size() == chunk_bytes)
      if (auto ok = put_chunk(false); !ok) return ok;
  }
  return {};
}

result<void> sealed_writer::finish() {
  if (auto ok = put_chunk(true); !ok) return ok;
  if (std::fflush(file_.get()) != 0 || ::fsync(::fileno(file_.get())) != 0)
    return not_possible(path_);
  return {};
}

// ---- reading ----

error sealed_reader::damaged(const std::string& what) const {
  return {"backup.damaged", path_ + ": " + what};
}

result<sealed_reader> sealed_reader::open(const std::string& path,
                                          const std::optional<master_key>& key) {
  sealed_reader in(path, file_ptr(std::fopen(path.c_str(), "rbe"), &std::fclose));
  if (!in.file_) return not_possible(path);
  std::array<char, magic.size()> first{};
  std::uint8_t kind = 0;
  std::array<std::uint8_t, salt_bytes> salt{};
  if (std::fread(first.data(), first.size(), 1, in.file_.get()) != 1 ||
      std::string_view(first.data(), first.size()) != magic ||
      std::fread(&kind, 1, 1, in.file_.get()) != 1 || kind > 1 ||
      std::fread(salt.data(), salt.size(), 1, in.file_.get()) != 1)
    return in.damaged("not a backup");
  in.encrypted_ = kind == 1;
  if (in.encrypted_ != key.has_value())
    return error{"backup.key",
                 path + (in.encrypted_ ? " is encrypted: name its key" : " is not encrypted")};
  in.key_ = key_of(key.value_or(master_key{}), in.encrypted_, salt);
  return in;
}

result<void> sealed_reader::take_chunk() {
  std::uint32_t head = 0;
  if (std::fread(&head, sizeof head, 1, file_.get()) != 1) return damaged("its end is missing");
  const auto size = head & ~last_mark;
  if (size > chunk_bytes) return damaged("a chunk's size");
  chunk_.resize(size);
  at_ = 0;
  tag sealed{};
  if (std::fread(chunk_.data(), 1, size, file_.get()) != size ||
      std::fread(sealed.data(), sealed.size(), 1, file_.get()) != 1)
    return damaged("it is truncated");
  if (!unseal(key_, encrypted_, number_, head, chunk_, sealed))
    return encrypted_ && number_ == 0
               ? error{"backup.key",
                       path_ + ": the key is wrong, or the start of the file is damaged"}
               : damaged("chunk " + std::to_string(number_) + " was changed");
  ++number_;
  last_ = (head & last_mark) != 0;
  if (last_ && std::fgetc(file_.get()) != EOF) return damaged("something follows its end");
  return {};
}

result<bytes> sealed_reader::read(std::size_t size_max) {
  while (at_ == chunk_.size() && !last_)
    if (auto ok = take_chunk(); !ok) return ok.error();
  const auto size = std::min(size_max, chunk_.size() - at_);
  const auto from = chunk_.begin() + static_cast<std::ptrdiff_t>(at_);
  at_ += size;
  return bytes(from, from + static_cast<std::ptrdiff_t>(size));
}

}  // namespace millrace::backup
