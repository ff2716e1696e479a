// Bodies of the media type multipart/form-data (RFC 7578), which is how browsers upload files.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "schemas/result.hpp"

namespace millrace::http {

struct form_part {
  std::string name, file_name;
  std::string_view content;
};

/// The parts refer to `body`. Error: request.malformed.
[[nodiscard]] result<std::vector<form_part>> read_form_data(std::string_view content_type,
                                                            std::string_view body);
/// The body for the content type "multipart/form-data; boundary=" + `boundary`.
[[nodiscard]] std::string write_form_data(const std::vector<form_part>& parts,
                                          const std::string& boundary);

}  // namespace millrace::http
