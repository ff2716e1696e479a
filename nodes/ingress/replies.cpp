// Status codes and exception ids of replies.
#include "nodes/ingress/replies.hpp"

#include "schemas/errors.hpp"

namespace millrace::gateway {

int status_of(const reply& r) {
  switch (r.outcome) {
    case engine::Outcome::accepted:
      return http_status(r.code);
    case engine::Outcome::pending:
    case engine::Outcome::parked:
      return 202;
    case engine::Outcome::refused:
      return http_status(r.code.empty() ? "kind.fault" : r.code);
  }
  return 500;
}

std::string public_exception_id(const std::string& plant, const std::string& id) {
  return id.rfind(plant + '~', 0) == 0 ? id : plant + '~' + id;
}

}  // namespace millrace::gateway
