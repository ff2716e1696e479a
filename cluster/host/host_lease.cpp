// A plant whose standbys may take it over while its voters are cut off is fenced: who leads it
// answers only while it has a lease. Without one nothing is proposed, fired or delivered either, so
// that what others cannot see does not grow.
#include <limits>

#include "cluster/host/host.hpp"

namespace millrace {

error plant_host::no_lease() {
  return {"plant.fenced",
          "The leader's lease expired because the system group is unreachable. A standby may have "
          "taken over; retry at another node."};
}

/// One voter is an edge: it works on alone, and is taken over when somebody says that it is
/// stopped.
void plant_host::see_members(const group_status& status) {
  fenced_ = status.voters > 1 && status.standbys > 0;
  keeps_bodies_ = status.standbys > 0;
}

timestamp plant_host::silent_from() const {
  constexpr auto never = std::numeric_limits<std::int64_t>::max();
  return options_.leases && fenced_ ? lease_until_ : timestamp::from_micros(never);
}

/// Neither that something has happened nor that it has not: the same key tells.
reply plant_host::withheld(const reply& r) const {
  if (http_status(r.code) == 503) return r;
  reply out;
  out.tag = r.tag;
  out.correlation = r.correlation;
  return lost_read(std::move(out), {"outcome.unknown", no_lease().detail});
}

}  // namespace millrace
