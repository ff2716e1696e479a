// The texts that explain a verdict. They are defined in verdicts.cpp, whose own header is public.
#pragma once

#include "nodes/adapters/exchange/verdicts.hpp"

namespace millrace {

/// As in "HTTP 200", for the start of a detail.
[[nodiscard]] std::string status_label(const rest_answer& answer);
/// The first text under a name such as "message" or "ErrorExplanation"; empty if there is none.
[[nodiscard]] std::string explanation_in(const json_value& tree);
/// The best reason that it gives, which is the start of its body if there is no other.
[[nodiscard]] std::string explanation_of(const rest_answer& answer);

}  // namespace millrace
