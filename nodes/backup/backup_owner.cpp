// What an older release did not record matches anything, but only among clusters without a founding
// time. A newer cluster cannot have written such a backup.
#include "nodes/backup/backup_owner.hpp"

#include <fstream>

#include "cluster/base/durable_file.hpp"

namespace millrace::backup {
namespace {

constexpr const char* founding_file = "founded";

}  // namespace

backup_owner backup_owner::read_from(const json_value& object) {
  const auto* number = object.find("generation");
  return {object.text("cluster"), object.text("founded"),
          number != nullptr ? static_cast<std::uint32_t>(number->integer()) : 0};
}

void backup_owner::write_to(json_value& object) const {
  if (!cluster.empty()) object.set("cluster", cluster);
  if (!founded.empty()) object.set("founded", founded);
  if (generation != 0) object.set("generation", generation);
}

std::string backup_owner::to_string() const {
  if (generation == 0) return "a cluster that ran release 0.3 or earlier";
  return (cluster.empty() ? "a single node" : "cluster " + cluster) + ", founded " +
         (founded.empty() ? "before feature level 5" : founded) + ", generation " +
         std::to_string(generation);
}

bool backup_owner::is_same_cluster(const backup_owner& other) const {
  if (founded != other.founded) return false;
  return !founded.empty() || cluster == other.cluster || generation == 0 || other.generation == 0;
}

bool backup_owner::is_same_history(const backup_owner& other) const {
  return is_same_cluster(other) &&
         (generation == other.generation || generation == 0 || other.generation == 0);
}

std::string read_founding_time(const std::filesystem::path& data) {
  std::string out;
  std::ifstream(data / founding_file) >> out;
  return out;
}

result<void> write_founding_time(const std::filesystem::path& data, const std::string& founded) {
  if (auto made = make_directory(data); !made) return made;
  return replace_file(data / founding_file, founded + '\n');
}

}  // namespace millrace::backup
