// `millrace history`: imports a plant's past from files, and reviews it.
#pragma once

namespace CLI {
class App;
}

namespace millrace::cli {

void add_history_command(CLI::App& app, int& exit_code);

}  // namespace millrace::cli
