// Six decimal places are what a quantity or a parameter can hold.
#include "nodes/adapters/kit/machines/readings.hpp"

#include <array>
#include <charconv>
#include <cmath>

namespace millrace::connectors::machines {
namespace {

template <class Float>
json_value shortest_number(Float value) {
  if (!std::isfinite(value)) return {};
  std::array<char, 400> buffer{};
  const auto format = [&](auto... precision) {
    return std::string(buffer.data(), std::to_chars(buffer.data(), &buffer.back(), value,
                                                    std::chars_format::fixed, precision...)
                                          .ptr);
  };
  const auto shortest = format();
  return json_value::number{decimal::parse(shortest) ? shortest : format(6)};
}

}  // namespace

json_value float_value(float value) { return shortest_number(value); }
json_value float_value(double value) { return shortest_number(value); }

}  // namespace millrace::connectors::machines
