// Adds the everyday commands to the program.
// All kinds share the one subcommand `kind`, which the user may omit.
#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace millrace::cli {

void add_everyday_commands(CLI::App& app, int& exit_code);
/// A sentence that names the command or kind which was probably meant; else empty.
[[nodiscard]] std::string command_hint(const CLI::App& app, const std::string& typed);
/// Inserts an omitted `kind`.
[[nodiscard]] std::vector<std::string> expand_arguments(const CLI::App& app,
                                                        std::vector<std::string> words);
/// Null if `parent` has no such subcommand.
[[nodiscard]] const CLI::App* find_subcommand(const CLI::App& parent, const std::string& name);

void add_completion_command(CLI::App& app);
/// Prints the words that may follow `words`. The completion scripts call `millrace __complete`.
void print_completions(const CLI::App& app, const std::vector<std::string>& words);

}  // namespace millrace::cli
