// The owner in JSON, in messages, and in the data directory of a node without [cluster].
#include "nodes/backup/backup_owner.hpp"

#include <fstream>
#include <iterator>

#include "cluster/base/durable_file.hpp"

namespace millrace::backup {
namespace {

constexpr const char* identity_file = "founded";

}  // namespace

backup_owner backup_owner::read_from(const json_value& object) {
  const auto* number = object.find("generation");
  return {object.text("cluster"), object.text("founded"), object.text("upgraded"),
          number != nullptr ? static_cast<std::uint32_t>(number->integer()) : 0};
}

void backup_owner::write_to(json_value& object) const {
  if (!cluster.empty()) object.set("cluster", cluster);
  if (!founded.empty()) object.set("founded", founded);
  if (!upgraded.empty()) object.set("upgraded", upgraded);
  if (generation != 0) object.set("generation", generation);
}

std::string backup_owner::to_string() const {
  if (generation == 0) return "a cluster that ran release 0.3 or earlier";
  auto out = cluster.empty() ? "a single node" : "cluster " + cluster;
  if (!founded.empty()) out += ", founded " + founded;
  if (!upgraded.empty()) out += ", upgraded " + upgraded;
  return out + ", generation " + std::to_string(generation);
}

bool backup_owner::may_continue(const backup_owner& earlier) const {
  // If an abandoned generation wrote the later backup, it kept running beside the restored one.
  if (generation != 0 && earlier.generation > generation) return false;
  if (earlier.has_identity()) return founded == earlier.founded && upgraded == earlier.upgraded;
  // A cluster that was founded at level 5 has no backups from before it.
  return founded.empty() &&
         (earlier.generation == 0 || generation == 0 || cluster == earlier.cluster);
}

backup_owner read_identity(const std::filesystem::path& data) {
  std::ifstream in(data / identity_file);
  const auto object = json_value::parse(std::string(std::istreambuf_iterator<char>(in), {}));
  return object ? backup_owner::read_from(*object) : backup_owner();
}

result<void> write_identity(const std::filesystem::path& data, const backup_owner& owner) {
  auto object = json_value::make_object({});
  backup_owner{{}, owner.founded, owner.upgraded}.write_to(object);
  return replace_file(data / identity_file, object.dump() + '\n');
}

}  // namespace millrace::backup
