// `mapping try` prints one line of JSON per message.
#include "nodes/cli/workbench/mapping_command.hpp"

#include <CLI/CLI.hpp>
#include <cstdio>

#include "nodes/adapters/authoring/mapping_trial.hpp"
#include "nodes/cli/workbench/workbench_commands.hpp"
#include "nodes/common/exit_codes.hpp"
#include "nodes/onboarding/plan.hpp"
#include "nodes/tables/output.hpp"
#include "schemas/text.hpp"
#include "schemas/time_zone.hpp"

namespace millrace::cli {
namespace {

constexpr std::size_t sample_bytes_max = 64 << 20;

struct trial_options {
  std::string mapping_path, sample_path, plant = "plant", zone = "UTC";
  std::vector<std::string> settings, headers;
};

class offline_plant final : public connectors::plant_reader {
 public:
  explicit offline_plant(std::string zone) : zone_(std::move(zone)) {}
  result<json_value> state(std::string_view, std::string_view) override {
    return error{"actor.unknown", "An offline plant has no actors."};
  }
  result<std::vector<std::string>> find(std::string_view, std::string_view,
                                        std::string_view) override {
    return std::vector<std::string>();
  }
  result<std::string> time_zone() override { return zone_; }

 private:
  std::string zone_;
};

result<json_value::array> try_files(const trial_options& options) {
  if (!is_time_zone(options.zone))
    return error{"config.invalid", options.zone + " is not an IANA time zone."};
  const auto map = mapping::load_file(options.mapping_path);
  if (!map) return map.error();
  const auto sample = onboarding_file::read_file(options.sample_path, sample_bytes_max);
  if (!sample) return sample.error();
  authoring::trial_setup setup{options.plant, options.zone,
                               std::make_shared<offline_plant>(options.zone)};
  setup.is_file = !options.settings.empty();
  setup.source = options.sample_path;
  for (const auto& pair : options.settings) {
    const auto equals = pair.find('=');
    if (equals == std::string::npos) return error{"config.invalid", "--set takes NAME=VALUE."};
    setup.settings.values[pair.substr(0, equals)].push_back(pair.substr(equals + 1));
  }
  for (const auto& pair : options.headers) {
    const auto equals = pair.find('=');
    if (equals == std::string::npos) return error{"config.invalid", "--header takes NAME=VALUE."};
    setup.headers[fold_case(pair.substr(0, equals))] = pair.substr(equals + 1);
  }
  return authoring::try_mapping(**map, *sample, setup);
}

int print_trial(const result<json_value::array>& lines) {
  if (!lines) {
    std::fprintf(stderr, "%s: %s\n", lines.error().code.c_str(),
                 tables::single_line(lines.error().detail).c_str());
    for (const auto& f : lines.error().findings)
      std::fprintf(stderr, "  %s\n", tables::single_line(f.pointer + ' ' + f.detail).c_str());
    return exit_usage;
  }
  for (const auto& line : *lines) std::puts(tables::printable_json(line.dump()).c_str());
  const auto rejected = [](const json_value& line) { return line.text("status") == "rejected"; };
  return std::ranges::any_of(*lines, rejected) ? exit_failed : exit_fine;
}

}  // namespace

void add_mapping_command(CLI::App& app, int& exit_code) {
  const auto options = std::make_shared<trial_options>();
  auto* group = app.add_subcommand("mapping", "Work with mapping files")->require_subcommand(1);
  auto* command = group->add_subcommand(
      "try", "Apply a mapping to a file offline; exit with 1 if a message is rejected");
  command->add_option("MAPPING", options->mapping_path, "Mapping file")->required();
  command
      ->add_option("FILE", options->sample_path,
                   "Delivery envelopes, or an external system's message or page in its own format")
      ->required();
  command->add_option("--plant", options->plant, "Plant name")->capture_default_str();
  command->add_option("--time-zone", options->zone, "The plant's time zone")->capture_default_str();
  command->add_option("--set", options->settings, "Setting of the file connector, as NAME=VALUE")
      ->allow_extra_args(false);
  command->add_option("--header", options->headers, "Header of the message, as NAME=VALUE")
      ->allow_extra_args(false);
  command->callback([options, &exit_code] { exit_code = print_trial(try_files(*options)); });
  add_mapping_authoring_commands(*group, exit_code);
}

}  // namespace millrace::cli
