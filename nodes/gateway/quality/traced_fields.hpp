// The custom fields of everything that a trace names, for its report.
#pragma once

#include "nodes/common/json_value.hpp"
#include "nodes/gateway/domain/read_group.hpp"

namespace millrace::gateway {

class traced_fields {
 public:
  /// Reads an actor once. An empty id is ignored. This object must outlive the reads.
  void read(core& g, read_group& reads, const address& actor);
  /// For an actor that the caller has read.
  void add(core& g, const actor_view& view);

  /// The actor's name, or one of its fields; empty if it has none.
  [[nodiscard]] std::string name_of(const address& actor) const;
  [[nodiscard]] std::string value(const address& actor, std::string_view field) const;
  /// [{plant, kind, id, name, value}]
  [[nodiscard]] json_value::array all() const;

 private:
  struct description {
    std::string name;
    std::map<std::string, std::string, std::less<>> fields;
  };
  std::map<address, description> actors_;
};

}  // namespace millrace::gateway
