// Each part is preceded by its length, so that different lists of parts never give the same text.
#include "actors/common/fact_key.hpp"

#include "cluster/base/sha256.hpp"

namespace millrace::actors {

void fact_key::add_part(std::string_view part) {
  parts_.append(std::to_string(part.size())).append(1, ':').append(part);
}

void fact_key::add_part(std::uint64_t part) { add(std::to_string(part)); }

void fact_key::add_part(decimal part) { add(part.to_string()); }

void fact_key::add_part(hash128 part) { add(part.hi, part.lo); }

void fact_key::add_part(const std::vector<std::string>& parts) {
  add(parts.size());
  for (const auto& part : parts) add(part);
}

hash128 fact_key::hash() const {
  const auto digest = sha256(parts_);
  hash128 out;
  for (std::size_t i = 0; i < 8; ++i) {
    out.hi = out.hi << 8U | digest[i];
    out.lo = out.lo << 8U | digest[8 + i];
  }
  return out;
}

std::string fact_key::to_string() const {
  constexpr std::string_view digits = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
  const auto digest = sha256(parts_);
  std::string out = "F";
  for (std::size_t i = 0; i < 16; ++i) out += digits[digest[i] % digits.size()];
  return out;
}

}  // namespace millrace::actors
