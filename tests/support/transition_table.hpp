// A kind's table of transitions: every state by every command of its schema, and by what else
// reaches a process: answers, timers, deliveries that have ended. A cell says where an accepted
// input leads ("paused", or "=" when the state stays), or the code that it is refused with
// ("-not_active") or parked with ("!closed"), both without the kind's name, or that it waits for
// another actor ("?open"), or that the input cannot come there ("."). A row with one cell has it in
// every state. A command of the schema
// without a row, or a row without a cell for a state, fails the test.
#pragma once

#include <functional>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "tests/kind_harness.hpp"

namespace millrace::testing {

/// Sends a command as a client that speaks for that system.
template <class K, class CommandT>
auto by(System system, CommandT command) {
  return [system, command](given<K>& g) { g.when(command, system); };
}
/// Sends a command as another actor ("kind/id").
template <class K, class CommandT>
auto from(std::string actor, CommandT command) {
  return [actor = std::move(actor), command](given<K>& g) { g.when_from(actor, command); };
}
/// "=  -held  !closed" as cells.
inline std::vector<std::string> cells(const std::string& text) {
  std::istringstream words(text);
  std::vector<std::string> out;
  for (std::string word; words >> word;) out.push_back(word);
  return out;
}

template <class K>
struct transition_table {
  using schema = typename K::schema;
  using command_type = decltype(schema::command::type);
  using step = std::function<void(given<K>&)>;

  struct state_column {
    std::string name;
    step reach;  // commands that bring a new actor there
  };
  struct command_row {
    command_type command;
    step send;
    std::vector<std::string> cells;  // in the order of the columns
  };
  struct input_row {
    std::string input;  // what it is, for people
    step send;
    std::vector<std::string> cells;
  };

  std::function<std::string(const typename schema::state&)> name_of;
  std::vector<state_column> columns;
  std::vector<command_row> rows;
  /// Answers, timers, deliveries, and commands that say something else than in their row.
  std::vector<input_row> inputs;

  /// `all` are the members of the schema's union of commands (EnumValuesCommand()).
  template <class Members>
  void check(const Members& all) const {
    std::set<command_type> listed;
    for (const auto& row : rows) {
      BOOST_CHECK_MESSAGE(listed.insert(row.command).second, label(row.command) << " twice");
      check_row(label(row.command), row.send, row.cells);
    }
    for (const auto command : all)
      if (command != command_type::NONE)
        BOOST_CHECK_MESSAGE(listed.contains(command), label(command) << " has no row");
    check_inputs();
  }
  /// The inputs alone, where another table has the commands.
  void check_inputs() const {
    for (const auto& row : inputs) check_row(row.input, row.send, row.cells);
  }

 private:
  static std::string label(command_type command) { return EnumNameCommand(command); }

  void check_row(const std::string& input, const step& send,
                 const std::vector<std::string>& expected) const {
    BOOST_REQUIRE_MESSAGE(expected.size() == columns.size() || expected.size() == 1,
                          input << " has a cell for each state");
    for (std::size_t i = 0; i < columns.size(); ++i)
      check_cell(columns[i], input, send, expected[expected.size() == 1 ? 0 : i]);
  }
  void check_cell(const state_column& column, const std::string& input, const step& send,
                  const std::string& cell) const {
    if (cell == ".") return;
    given<K> actor;
    column.reach(actor);
    BOOST_REQUIRE_MESSAGE(name_of(actor.state()) == column.name,
                          column.name << " is reached as " << name_of(actor.state()));
    send(actor);
    const auto expected = cell == "=" ? column.name : cell;
    BOOST_CHECK_MESSAGE(outcome_of(actor) == expected, column.name << " x " << input
                                                                   << ": expected " << expected
                                                                   << ", is " << outcome_of(actor));
  }
  std::string outcome_of(const given<K>& actor) const {
    const auto& last = actor.last();
    const auto code = last.code.substr(last.code.find('.') + 1);
    switch (last.outcome) {
      case engine::Outcome::refused:
        return '-' + code;
      case engine::Outcome::parked:
        return '!' + code;
      case engine::Outcome::pending:
        return '?' + name_of(actor.state());
      case engine::Outcome::accepted:
        return name_of(actor.state());
    }
    return "no outcome";
  }
};

}  // namespace millrace::testing
