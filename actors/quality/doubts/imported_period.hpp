// Up to which day a plant's imported history is known, and from which files. Reports state it.
#pragma once

#include <string>
#include <vector>

namespace millrace::history_import {
struct StateT;
}

namespace millrace::actors::doubts {

struct imported_period {
  std::string plant;
  std::string last_day = {};  // "2025-11-07" in the plant's zone; empty if no row has a date
  std::vector<std::string> files = {};
};

[[nodiscard]] imported_period period_of(const std::string& site,
                                        const millrace::history_import::StateT& state,
                                        const std::string& zone);

}  // namespace millrace::actors::doubts
