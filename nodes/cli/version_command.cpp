// `millrace version`.
// One line unless more is asked for, so that scripts can read it.
#include "nodes/cli/version_command.hpp"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>

#include "cluster/feature_level.hpp"
#include "nodes/common/exit_codes.hpp"

namespace millrace::cli {

void add_version_command(CLI::App& app, int& exit_code) {
  app.set_version_flag("--version", std::string(this_program().version));
  auto levels = std::make_shared<bool>(false);
  auto* command = app.add_subcommand("version", "Show the version");
  command->add_flag("--levels", *levels, "also list the supported feature levels");
  command->callback([levels, &exit_code] {
    const auto program = this_program();
    std::printf("millrace %s\n", std::string(program.version).c_str());
    for (const auto& f : features)
      if (const auto level = static_cast<level_number>(f.what); *levels && level <= program.highest)
        std::printf("%u  %s\n", level, std::string(f.brought).c_str());
    exit_code = exit_fine;
  });
}

}  // namespace millrace::cli
