// What actors have to say alike of each other when everything has come to rest, whatever the order,
// the repetitions and the losses on the way there.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "tests/simulation/account.hpp"

namespace millrace::simulation {

/// The reason in every rejection that the simulated ERP reports by itself.
inline constexpr std::string_view reported_by_erp = "reported by the ERP";

using all_books = std::map<std::string, std::unique_ptr<account>>;

/// `n`: where the child rows are read.
void check_agreement(node& n, const all_books& books, findings& found);

}  // namespace millrace::simulation
