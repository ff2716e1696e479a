// The store that is an S3 bucket. A backup is uploaded in parts, becomes visible only when it is
// complete, and is then read back and compared.
#include <algorithm>
#include <cstdlib>
#include <fstream>

#include "nodes/backup/backup_store.hpp"
#include "nodes/backup/s3_client.hpp"
#include "nodes/http/http_client.hpp"

namespace millrace::backup {
namespace {

constexpr std::uint64_t transfer_bytes = std::uint64_t{8} << 20;  // S3 needs at least 5 MiB a part
constexpr std::uint64_t head_bytes = (std::uint64_t{1} << 20) + 4'096;  // the first sealed chunk
constexpr std::uint64_t upload_parts_max = 10'000;

std::string read_up_to(std::ifstream& in, std::uint64_t size) {
  std::string out(size, '\0');
  in.read(out.data(), static_cast<std::streamsize>(size));
  out.resize(static_cast<std::size_t>(in.gcount()));
  return out;
}

class bucket_store final : public backup_store {
 public:
  bucket_store(s3_client client, std::string bucket, std::string prefix, std::string staging)
      : client_(std::move(client)),
        bucket_(std::move(bucket)),
        prefix_(std::move(prefix)),
        staging_(std::move(staging)) {}
  ~bucket_store() override {
    std::error_code ignored;
    std::filesystem::remove_all(staging_, ignored);
  }

  std::string location(const std::string& name) const override {
    return "s3://" + bucket_ + '/' + prefix_ + name;
  }
  std::filesystem::path local_file(const std::string& name) const override {
    return staging_ / name;
  }

  result<void> publish(const std::string& name) override {
    const auto begun = client_.send({"POST", prefix_ + name, "uploads="});
    if (!begun) return begun.error();
    const auto id = xml_texts(begun->body, "UploadId");
    if (id.empty()) return unexpected(name, "started no upload");
    const auto upload = "uploadId=" + percent_encode(id.front());
    if (auto sent = send_parts(name, upload); !sent) {
      (void)client_.send({"DELETE", prefix_ + name, upload});
      return sent;
    }
    auto same = compare(name);
    if (!same) (void)remove(name);  // it must not count as one of the backups to keep
    return same;
  }

  result<void> fetch(const std::string& name) override {
    std::ofstream out(local_file(name), std::ios::binary);
    auto ok = download(name, [&](const std::string& piece) { out << piece; });
    if (ok && !out.flush())
      return error{"file.unreadable", "Cannot write " + local_file(name).string() +
                                          ". Set TMPDIR to a directory with enough space"};
    return ok;
  }

  result<void> remove(const std::string& name) override {
    const auto removed = client_.send({"DELETE", prefix_ + name});
    return removed ? result<void>() : removed.error();
  }

  result<archive_origin> origin_of(const std::string& name,
                                   const std::optional<master_key>& key) override {
    const auto start =
        client_.send({"GET", prefix_ + name, {}, {}, "0-" + std::to_string(head_bytes - 1)});
    if (!start) return start.error();
    const auto file = local_file(name + ".head");
    if (!(std::ofstream(file, std::ios::binary) << start->body).flush())
      return error{"file.unreadable", "Cannot write " + file.string()};
    const auto in = archive_reader::open(file, key);
    std::error_code ignored;
    std::filesystem::remove(file, ignored);
    if (!in) return in.error();
    return in->origin();
  }

 private:
  [[nodiscard]] error unexpected(const std::string& name, const std::string& what) const {
    return {"client.connection", location(name) + ": the server " + what};
  }

  result<std::vector<std::string>> all_names() override {
    std::vector<std::string> out;
    for (std::string token;;) {
      const auto page =
          client_.send({"GET",
                        {},
                        (token.empty() ? "" : "continuation-token=" + percent_encode(token) + '&') +
                            "list-type=2&prefix=" + percent_encode(prefix_ + "millrace-")});
      if (!page) return page.error();
      if (xml_texts(page->body, "ListBucketResult").empty())
        return unexpected({}, "sent no list of objects");
      for (const auto& key : xml_texts(page->body, "Key"))
        if (key.starts_with(prefix_)) out.push_back(key.substr(prefix_.size()));
      const auto next = xml_texts(page->body, "NextContinuationToken");
      if (next.empty() || next.front().empty() || next.front() == token) return out;
      token = next.front();
    }
  }

  result<void> send_parts(const std::string& name, const std::string& upload) {
    std::error_code failed;
    const auto size = std::filesystem::file_size(local_file(name), failed);
    if (failed) return error{"file.unreadable", name + ": " + failed.message()};
    const auto part_bytes = std::max<std::uint64_t>(transfer_bytes, size / upload_parts_max + 1);
    std::ifstream in(local_file(name), std::ios::binary);
    std::string list = "<CompleteMultipartUpload>";
    for (std::uint64_t number = 1; (number - 1) * part_bytes < size; ++number) {
      const auto part = read_up_to(in, part_bytes);
      const auto sent = client_.send(
          {"PUT", prefix_ + name, "partNumber=" + std::to_string(number) + '&' + upload, part});
      if (!sent) return sent.error();
      list += "<Part><PartNumber>" + std::to_string(number) + "</PartNumber><ETag>" + sent->etag +
              "</ETag></Part>";
    }
    list += "</CompleteMultipartUpload>";
    // Completing the upload would replace what another cluster has stored in the same second.
    const auto present = all_names();
    if (!present) return present.error();
    if (std::ranges::count(*present, name) > 0)
      return error{"file.unreadable", location(name) + " already exists"};
    const auto done = client_.send({"POST", prefix_ + name, upload, list});
    if (!done) return done.error();
    // This request reports late errors inside a 200.
    if (const auto code = xml_texts(done->body, "Code"); !code.empty())
      return unexpected(name, "did not complete the upload: " + code.front());
    return {};
  }

  result<void> download(const std::string& name,
                        const std::function<void(const std::string&)>& take) {
    for (std::uint64_t at = 0, size = 1; at < size;) {
      const auto range = std::to_string(at) + '-' + std::to_string(at + transfer_bytes - 1);
      const auto piece = client_.send({"GET", prefix_ + name, {}, {}, range});
      if (!piece) return piece.error();
      if (piece->body.empty()) return unexpected(name, "sent no data");
      take(piece->body);
      at += piece->body.size();
      size = piece->object_bytes;
    }
    return {};
  }

  result<void> compare(const std::string& name) {
    std::ifstream in(local_file(name), std::ios::binary);
    bool same = true;
    const auto read = download(name, [&](const std::string& piece) {
      same = same && read_up_to(in, piece.size()) == piece;
    });
    if (!read || (same && read_up_to(in, 1).empty())) return read;
    return error{"backup.damaged", location(name) + " differs from what was uploaded"};
  }

  s3_client client_;
  const std::string bucket_, prefix_;  // the prefix is empty or ends with a slash
  const std::filesystem::path staging_;
};

}  // namespace

result<std::unique_ptr<backup_store>> open_bucket(std::string_view location, s3_access access,
                                                  const std::filesystem::path& staging,
                                                  std::function<bool()> cancelled) {
  auto path = std::string(location.substr(std::string_view("s3://").size()));
  if (!path.ends_with('/')) path += '/';
  const auto plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_' || c == '/';
  };
  if (!std::ranges::all_of(path, plain) || ('/' + path).find("//") != std::string::npos ||
      path.find("./") != std::string::npos)
    return error{"config.invalid", std::string(location) +
                                       " is not s3://BUCKET/PREFIX with letters, digits, '.', '_' "
                                       "and '-' between the slashes"};
  if (access.endpoint.ends_with('/')) access.endpoint.pop_back();
  std::error_code ignored;
  std::filesystem::create_directories(staging, ignored);
  auto directory = (staging / "millrace-XXXXXX").string();
  if (::mkdtemp(directory.data()) == nullptr)
    return error{"file.unreadable", "Cannot create a directory in " + staging.string()};
  const auto slash = path.find('/');
  const auto bucket = path.substr(0, slash);
  return std::unique_ptr<backup_store>(
      std::make_unique<bucket_store>(s3_client(std::move(access), bucket, std::move(cancelled)),
                                     bucket, path.substr(slash + 1), std::move(directory)));
}

}  // namespace millrace::backup
