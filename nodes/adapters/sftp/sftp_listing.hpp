// Reads a folder's listing. libcurl gives the server's "long names", which version 3 of the
// protocol recommends in the form of `ls -l` (draft-ietf-secsh-filexfer-02, section 7). Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "schemas/result.hpp"

namespace millrace::transports::sftp {

/// The names of the regular files. Error: file.unreadable, with a file's line that has another
/// form.
[[nodiscard]] result<std::vector<std::string>> files_in_listing(std::string_view listing);

}  // namespace millrace::transports::sftp
