// The steps of a backup (nodes/gateway/admin/backups.hpp), at several nodes side by side.
#include "nodes/backup/backup_client.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <thread>

#include "cluster/api/placement.hpp"
#include "cluster/base/durable_file.hpp"
#include "nodes/backup/backup_chain.hpp"
#include "nodes/client/api_session.hpp"
#include "nodes/common/correlation.hpp"

namespace millrace::backup {
namespace {

constexpr auto look_again = std::chrono::milliseconds(50);
constexpr auto cut_again = std::chrono::milliseconds(200);
constexpr int cut_tries_max = 50;  // leadership may be moving

/// One node that makes files of some plants.
class source {
 public:
  explicit source(api_node node) : node_(std::move(node)) {}
  ~source() {
    if (!id_.empty()) (void)ask("DELETE", "/v1/cluster/backups/" + id_);
  }
  source(const source&) = delete;
  source& operator=(const source&) = delete;

  [[nodiscard]] result<std::string> raw(const std::string& method, const std::string& path,
                                        const std::string& body = {}) {
    auto answer = node_.call(method, path, body);
    if (!answer) return error{answer.error().code, node_.name + ": " + answer.error().detail};
    return answer;
  }
  [[nodiscard]] result<json_value> ask(const std::string& method, const std::string& path,
                                       const std::string& body = {}) {
    const auto text = raw(method, path, body);
    if (!text) return text.error();
    return json_value::parse(*text, 64);
  }

  [[nodiscard]] result<void> begin(const std::vector<std::string>& plants, json_value body) {
    auto names = json_value::make_array();
    for (const auto& p : plants) names.push(p);
    const auto begun =
        ask("POST", "/v1/cluster/backups", body.set("plants", std::move(names)).dump());
    if (!begun) return begun.error();
    id_ = begun->text("backup");
    return {};
  }
  /// A backup that nobody has asked about for 90 seconds gives way to a new one.
  void keep_alive() {
    const auto now = std::chrono::steady_clock::now();
    if (now - kept_alive_ < std::chrono::seconds(15)) return;
    kept_alive_ = now;
    (void)ask("GET", "/v1/cluster/backups/" + id_);
  }
  /// Waits until it has that phase. Error: why it failed.
  [[nodiscard]] result<json_value> until(std::string_view phase,
                                         const std::function<void()>& meanwhile) {
    while (true) {
      meanwhile();
      auto now = ask("GET", "/v1/cluster/backups/" + id_);
      if (!now || now->text("phase") == phase) return now;
      if (now->text("phase") == "failed")
        return error{now->text("code"), node_.name + ": " + now->text("detail")};
      std::this_thread::sleep_for(look_again);
    }
  }
  [[nodiscard]] result<void> complete(const json_value& cut) {
    const auto done =
        ask("POST", "/v1/cluster/backups/" + id_, json_value::make_object({{"cut", cut}}).dump());
    return done ? result<void>() : done.error();
  }
  [[nodiscard]] result<void> fetch(const backup_part& part, archive_writer& to,
                                   const std::function<void()>& meanwhile) {
    if (auto ok = to.begin(part); !ok) return ok;
    sha256_stream hash;
    for (std::uint64_t at = 0; at < part.size;) {
      meanwhile();
      const auto piece =
          raw("GET", "/v1/cluster/backups/" + id_ + '/' + percent_encode(part.plant) +
                         "?offset=" + std::to_string(at));
      if (!piece) return piece.error();
      const bytes_view content(reinterpret_cast<const std::uint8_t*>(piece->data()), piece->size());
      if (content.empty() || at + content.size() > part.size)
        return error{"backup.damaged", node_.name + ": plant " + part.plant +
                                           " arrived incomplete. Run the backup again"};
      hash.add(content);
      if (auto ok = to.write(content); !ok) return ok;
      at += content.size();
    }
    if (to_hex(hash.end()) != part.sha256)
      return error{"backup.damaged", node_.name + ": plant " + part.plant +
                                         " arrived with a wrong hash. Run the backup again"};
    return {};
  }

 private:
  api_node node_;
  std::string id_;
  std::chrono::steady_clock::time_point kept_alive_;
};

using sources = std::vector<std::unique_ptr<source>>;

/// Which plants each node makes; every wanted one is with one of them.
result<std::vector<std::vector<std::string>>> share(const backup_wish& wish, const sources& from) {
  std::vector<std::vector<std::string>> out(from.size());
  std::map<std::string, std::string> elsewhere;  // plant -> the nodes that have it
  std::vector<std::string> taken;
  // Two rounds: a replica that is unfit or far behind is used only if no other has the plant.
  constexpr std::int64_t lag_max = 1'000;
  for (std::size_t turn = 0; turn < 2 * from.size(); ++turn) {
    const auto i = turn % from.size();
    if (turn == from.size() && taken.size() == elsewhere.size()) break;
    const auto cluster = from[i]->ask("GET", "/v1/cluster");
    if (!cluster) return cluster.error();
    std::string self;
    for (const auto& n : cluster->find("nodes")->items())
      if (const auto* own = n.find("self"); own != nullptr && own->truth()) self = n.text("node");
    for (const auto& p : cluster->find("plants")->items()) {
      const auto name = p.text("plant");
      const bool wanted = wish.plants.empty() || name == system_plant ||
                          std::ranges::find(wish.plants, name) != wish.plants.end();
      if (!wanted || std::ranges::find(taken, name) != taken.end()) continue;
      std::string nodes;
      bool here = false;
      // The damage may be in entries that are left out. The node refuses to copy damaged data.
      const bool despite_damage = wish.without_history || p.find("replicas")->items().size() == 1;
      for (const auto& r : p.find("replicas")->items()) {
        const bool joining = r.text("applied") == "0" && r.text("node") != p.text("leader");
        const auto* lag = r.find("lag");
        const bool weak = r.has("unfit") || (lag != nullptr && lag->integer() > lag_max);
        here = here || (r.text("node") == self && (!weak || turn >= from.size()) &&
                        !r.has("differs") && !joining && (!r.has("damage") || despite_damage));
        nodes += ' ' + r.text("node") + (r.has("damage") ? " (damaged)" : "");
      }
      elsewhere[name] = nodes;
      if (!here) continue;
      out[i].push_back(name);
      taken.push_back(name);
    }
  }
  for (const auto& name : wish.plants)
    if (!elsewhere.contains(name)) return error{"plant.unknown", "there is no plant " + name};
  for (const auto& [name, nodes] : elsewhere)
    if (std::ranges::find(taken, name) == taken.end())
      return error{"plant.unknown", "plant " + name + " is on the nodes" + nodes +
                                        " only: name the --url of one of them as well"};
  return out;
}

/// A cut that the files of all nodes reach up to: it is taken once their states are written.
result<void> cut_all(const sources& makers) {
  for (int tries = 1;; ++tries) {
    std::this_thread::sleep_for(cut_again);  // leaders have then what was written of a replica
    const auto cut = makers.front()->ask("POST", "/v1/cluster/cut");
    if (!cut && (cut.error().code != "plant.not_leader" || tries >= cut_tries_max))
      return cut.error();
    if (!cut) continue;
    for (const auto& m : makers)
      if (auto ok = m->complete(*cut->find("plants")); !ok) return ok;
    return {};
  }
}

struct backup_plan {
  archive_origin origin;
  json_value request;  // what each node is asked for, besides its plants
  std::vector<backup_part> base;
};

/// A plant that is written in full replaces its part of the base, history included.
void warn_of_broken_chain(const backup_part& part, const std::vector<backup_part>& base,
                          const backup_wish& wish) {
  const auto before = std::ranges::find(base, part.plant, &backup_part::plant);
  if (part.incremental || before == base.end()) return;
  if (!before->incremental && part.first < before->first) return;  // it has more than the base
  auto text = "plant " + part.plant +
              " cannot continue its base. A restore has its history only from entry " +
              std::to_string(part.first);
  if (part.first > before->last + 1)
    text += ". Entries " + std::to_string(before->last + 1) + " to " +
            std::to_string(part.first - 1) +
            " are in neither backup: back up more often, or extend retention";
  wish.warn(text);
}

/// Raises the backup's feature level to the node's.
result<void> take_level(source& node, archive_origin& origin) {
  const auto cluster = node.ask("GET", "/v1/cluster");
  if (!cluster) return cluster.error();
  if (const auto* level = cluster->find("level"))
    origin.level = std::max(origin.level, static_cast<level_number>(level->integer()));
  return {};
}

result<backup_plan> plan_backup(const backup_wish& wish, source& any) {
  backup_plan out;
  if (auto ok = take_level(any, out.origin); !ok) return ok.error();
  const auto owner = owner_at(wish.nodes.front());
  if (!owner) return owner.error();
  out.origin.owner = *owner;
  if (wish.without_history) out.request.set("without_history", true);
  if (wish.base.empty()) return out;
  if (!out.origin.compressed())
    return error{"config.invalid",
                 "Incremental backups need feature level 3. Omit --base, or run `millrace cluster "
                 "upgrade --finish` first"};
  out.origin.base = std::filesystem::path(wish.base).filename();
  if (out.origin.base == std::filesystem::path(wish.file).filename())
    return error{"config.invalid",
                 "The backup needs another file name than its base, because both are restored from "
                 "one directory"};
  const auto base = read_backup(wish.base, wish.key);
  if (!base) return base.error();
  out.origin.base_taken = base->taken;
  out.base = base->parts;
  auto parts = json_value::make_array();
  for (const auto& part : base->parts) parts.push(to_json(part));
  out.request.set("base", std::move(parts));
  return out;
}

result<std::vector<backup_part>> take(const backup_wish& wish, const std::string& file) {
  sources from;
  for (const auto& node : wish.nodes) from.push_back(std::make_unique<source>(node));
  const auto shares = share(wish, from);
  if (!shares) return shares.error();
  auto plan = plan_backup(wish, *from.front());
  if (!plan) return plan.error();
  sources makers;
  for (std::size_t i = 0; i < from.size(); ++i) {
    if ((*shares)[i].empty()) continue;
    if (auto ok = from[i]->begin((*shares)[i], plan->request); !ok) return ok.error();
    makers.push_back(std::move(from[i]));
  }
  if (makers.empty()) return error{"plant.unknown", "There is no plant to back up"};
  const auto keep_all_alive = [&makers] {
    for (auto& each : makers) each->keep_alive();
  };
  for (auto& m : makers)
    if (const auto made = m->until("made", keep_all_alive); !made) return made.error();
  if (auto ok = cut_all(makers); !ok) return ok.error();
  for (auto& m : makers)  // an upgrade may have finished while the parts were made
    if (auto ok = take_level(*m, plan->origin); !ok) return ok.error();

  const auto now = timestamp::from_micros(std::chrono::duration_cast<std::chrono::microseconds>(
                                              std::chrono::system_clock::now().time_since_epoch())
                                              .count());
  auto archive = archive_writer::create(file, wish.key, now, plan->origin);
  if (!archive) return archive.error();
  std::vector<backup_part> parts;
  for (auto& m : makers) {
    const auto ready = m->until("ready", keep_all_alive);
    if (!ready) return ready.error();
    for (const auto& p : ready->find("plants")->items()) {
      auto part = part_of(p);
      if (!part) return error{"backup.damaged", "a node's response names no plant"};
      if (auto ok = m->fetch(*part, *archive, keep_all_alive); !ok) return ok.error();
      warn_of_broken_chain(*part, plan->base, wish);
      parts.push_back(std::move(*part));
    }
  }
  if (auto ok = archive->finish(); !ok) return ok.error();
  return parts;
}

}  // namespace

api_node node_at_url(const std::string& url, const std::string& token) {
  cli::session_options options;
  options.urls = {url};
  options.tokens = {"ops=" + token};
  options.waits = cli::retry_policy::one_round;
  return {url,
          [api = std::make_shared<cli::api_session>(options)](
              const std::string& method, const std::string& path,
              const std::string& body) -> result<std::string> {
            auto answer = api->exchange({method, path, body});
            if (!answer) return answer.error();
            if (answer->status == 200) return std::move(answer->body);
            const auto problem = json_value::parse(answer->body);
            return error{problem ? problem->text("code") : "request.malformed",
                         problem ? problem->text("detail") : answer->body};
          }};
}

result<backup_owner> owner_at(const api_node& node) {
  const auto text = node.call("GET", "/v1/cluster", {});
  const auto cluster = text ? json_value::parse(*text, 64) : text.error();
  if (!cluster) return error{cluster.error().code, node.name + ": " + cluster.error().detail};
  auto owner = backup_owner::read_from(*cluster);
  if (cluster->text("level") == "0" || (!owner.cluster.empty() && owner.generation == 0))
    return error{"node.not_ready", node.name + " has not read the system group yet"};
  return owner;
}

result<std::vector<backup_part>> take_backup(const backup_wish& wish) {
  std::error_code failed;
  const error taken{"file.unreadable", wish.file + " already exists. Choose another file name"};
  if (std::filesystem::exists(wish.file, failed)) return taken;
  // Two clusters that share a folder start their schedules in the same second, under one name.
  const auto growing = wish.file + '.' + gateway::make_correlation() + ".part";
  auto parts = take(wish, growing);
  if (parts)
    if (const auto read = read_backup(growing, wish.key); !read) parts = read.error();
  if (parts && std::filesystem::exists(wish.file, failed)) parts = taken;
  if (parts) std::filesystem::rename(growing, wish.file, failed);
  if (parts && failed) parts = error{"file.unreadable", wish.file + ": " + failed.message()};
  if (!parts) std::filesystem::remove(growing, failed);
  if (parts)
    if (auto ok = sync_directory(std::filesystem::absolute(wish.file).parent_path()); !ok)
      return ok.error();
  return parts;
}

}  // namespace millrace::backup
