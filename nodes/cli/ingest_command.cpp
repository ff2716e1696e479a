// The node reads the documents. The command only cuts a large XML file into requests that finish
// within the HTTP time limit, and repeats a request whose outcome is unknown.
#include "nodes/cli/ingest_command.hpp"

#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <future>

#include "nodes/adapters/documents/documents_connector.hpp"
#include "nodes/adapters/kit/files/folders.hpp"
#include "nodes/adapters/kit/translation.hpp"
#include "nodes/cli/plant_parts.hpp"
#include "nodes/common/exit_codes.hpp"
#include "nodes/tables/output.hpp"

namespace millrace::cli {
namespace {

constexpr std::size_t documents_per_request = 200;
constexpr std::size_t ingest_request_bytes = 4U << 20U;
constexpr long ingest_attempt_ms = 120'000;
constexpr std::size_t ingest_bytes_per_ms_min = 10;
constexpr std::chrono::milliseconds ingest_progress_interval{500};
constexpr const char* ingest_statuses[] = {"committed", "duplicate", "filtered", "waiting",
                                           "rejected"};

struct ingest_options : plant_options {
  std::vector<std::string> files, settings;
  std::string endpoint;
};

/// Documents come from outside, so their text must not control the terminal.
void print_document_line(const std::string& line) { std::puts(tables::single_line(line).c_str()); }

void print_document(const json_value& record, bool dry_run) {
  auto line = record.text("status");
  line.resize(11, ' ');
  line += record.text("source");
  if (!record.text("summary").empty()) line += ": " + record.text("summary");
  print_document_line(line);
  const std::string indent(11, ' ');
  const auto reason = record.text("reason");
  if (!reason.empty()) print_document_line(indent + reason);
  for (const auto& command : documents::items_of(record, "commands")) {
    const auto code = command.text("code");
    if (code.empty() && !dry_run) continue;
    line = indent + command.text("kind") + '/' + command.text("id") + ' ' + command.text("command");
    if (const auto* body = command.find("body")) line += ' ' + body->dump();
    if (!code.empty()) line += ": " + command.text("outcome") + " (" + code + ')';
    if (reason.find(command.text("detail")) == std::string::npos)
      line += ' ' + command.text("detail");
    print_document_line(line);
  }
}

/// Installed for one signal, so that raising it again ends the process.
void explain_interrupted_ingest(int signal) {
  constexpr std::string_view note =
      "\nInterrupted. The node still applies the request that it has received. Run the same "
      "command again to send the rest and see every outcome.\n";
  [[maybe_unused]] const auto written = ::write(STDERR_FILENO, note.data(), note.size());
  std::raise(signal);
}

/// A signal that the caller ignores, as a shell does for a background job, stays ignored.
void explain_interruptions() {
  for (const int signal : {SIGINT, SIGTERM}) {
    struct sigaction action = {};
    if (::sigaction(signal, nullptr, &action) != 0 || action.sa_handler == SIG_IGN) continue;
    action.sa_handler = explain_interrupted_ingest;
    action.sa_flags = static_cast<int>(SA_RESETHAND);
    ::sigaction(signal, &action, nullptr);
  }
}

/// Uses the token that was given last, whichever system it is for.
session_options ingest_session(const ingest_options& o) {
  auto out = session_of(o, retry_policy::few_rounds);
  if (!o.tokens.empty()) out.tokens = {o.tokens.back()};
  return out;
}

class ingest_run {
 public:
  explicit ingest_run(const ingest_options& chosen)
      : options_(chosen), api_(ingest_session(chosen)) {}

  int run() {
    int exit_code = exit_fine;
    bool has_stopped = false;
    if (!options_.dry_run) explain_interruptions();
    for (const auto& file : options_.files) {
      ++file_number_;
      const auto sent = send_file(file);
      if (sent) continue;
      const auto& code = sent.error().code;
      exit_code = say({code, file + ": " + sent.error().detail, sent.error().findings});
      has_stopped = !code.starts_with("file.") && code != "request.too_large";  // affects all files
      if (has_stopped) break;
    }
    const bool is_partial = has_stopped && !counts_.empty();
    print_totals();
    std::fflush(stdout);
    if (is_partial)
      std::fprintf(
          stderr,
          "Stopped in file %zu of %zu. The totals omit the rest of that file and all later "
          "files. Run the same command again.\n",
          file_number_, options_.files.size());
    if (exit_code != exit_fine) return exit_code;
    return counts_["rejected"] > 0 ? exit_failed : exit_fine;
  }

 private:
  [[nodiscard]] std::string url_for(const std::string& file) const {
    auto url = "/v1/plants/" + percent_encode(options_.plant);
    url += options_.endpoint.empty()
               ? "/documents"
               : "/endpoints/" + percent_encode(options_.endpoint) + "/records";
    url += "?source=" + percent_encode(file) + (options_.dry_run ? "&dry_run=true" : "");
    for (const auto& pair : options_.settings) {
      const auto sign = pair.find('=');
      url +=
          '&' + percent_encode(pair.substr(0, sign)) + '=' + percent_encode(pair.substr(sign + 1));
    }
    return url;
  }

  /// Stays on the terminal while a request is under way. It is short, because a line that wraps
  /// could not be erased. `documents` is 0 if only the node can count them.
  void show_progress(std::size_t done, std::size_t documents) const {
    std::fflush(stdout);  // an interruption must not lose the outcomes so far
    if (!shows_progress_) return;
    std::fprintf(stderr, "Sending file %zu of %zu", file_number_, options_.files.size());
    if (documents > 1) std::fprintf(stderr, ": %zu of %zu documents done", done, documents);
  }

  /// The endpoint's count of records from all senders, if it can be read.
  [[nodiscard]] std::optional<std::uint64_t> records_received(api_session& session) const {
    const auto ledger =
        session.get("/v1/plants/" + percent_encode(options_.plant) + "/endpoint-inputs/" +
                    percent_encode(options_.endpoint.empty() ? "documents" : options_.endpoint));
    if (!ledger) return ledger.error().code == "actor.unknown" ? std::optional(0U) : std::nullopt;
    const auto* state = ledger->find("state");
    if (state == nullptr) return std::nullopt;
    return std::strtoull(state->text("received").c_str(), nullptr, 10);
  }

  /// For a file that only the node can split, and whose outcomes therefore come all at once.
  result<http_answer> exchange_and_count(const api_call& upload) {
    api_session watcher(ingest_session(options_));
    const auto before = records_received(watcher);
    auto response = std::async(std::launch::async, [&] { return api_.exchange(upload); });
    while (before && response.wait_for(ingest_progress_interval) != std::future_status::ready) {
      const auto now = records_received(watcher);
      if (!now || *now < *before) continue;
      std::fputs("\r\033[K", stderr);
      show_progress(0, 0);
      std::fprintf(stderr, ": %s records done", std::to_string(*now - *before).c_str());
    }
    return response.get();
  }

  result<json_value::array> post(const std::string& file, std::string body, bool is_split) {
    api_call upload{"POST",
                    url_for(file),
                    std::move(body),
                    {{"Content-Type", "application/octet-stream"}, {"Millrace-Report", "true"}}};
    // A large file takes the node longer, and sending it again would only add to its work.
    upload.attempt_ms = std::max(ingest_attempt_ms, 1000L * options_.timeout_s) +
                        static_cast<long>(upload.body.size() / ingest_bytes_per_ms_min);
    const bool counts = shows_progress_ && !is_split && !options_.dry_run;
    const auto response = document_of(counts ? exchange_and_count(upload) : api_.exchange(upload));
    if (shows_progress_) std::fputs("\r\033[K", stderr);
    if (!response) return response.error();
    if (!response->has("records"))
      return error{"client.connection", "The response has no records. Check --url."};
    return documents::items_of(*response, "records");
  }

  /// None if the file is not XML or cannot be split here; the node then gives the reason.
  [[nodiscard]] std::vector<documents::xml_fragment> fragments_of(
      const std::string& content) const {
    std::string encoding;
    for (const auto& pair : options_.settings)
      if (pair.starts_with("encoding=")) encoding = pair.substr(pair.find('=') + 1);
    const auto text = documents::decode_text(content, encoding);
    if (!text) return {};
    auto fragments = documents::split_xml(*text, connectors::is_known_document);
    if (!fragments) return {};
    return std::move(*fragments);
  }

  result<void> send_file(const std::string& file) {
    auto content = documents::read_document_file(file);
    if (!content) return content.error();
    if (content->empty()) return error{"file.unreadable", "The file is empty."};
    const auto fragments = fragments_of(*content);
    if (fragments.size() > documents_per_request ||
        (fragments.size() > 1 && content->size() > ingest_request_bytes))
      return send_in_parts(file, fragments);
    show_progress(0, fragments.size());
    auto records = post(file, std::move(*content), !fragments.empty());
    if (!records) return records.error();
    for (const auto& record : *records) report(record);
    return {};
  }

  result<void> send_in_parts(const std::string& file,
                             const std::vector<documents::xml_fragment>& fragments) {
    for (std::size_t next = 0; next < fragments.size();) {
      show_progress(next, fragments.size());
      std::string body;
      const auto end = std::min(fragments.size(), next + documents_per_request);
      while (next < end && body.size() < ingest_request_bytes)
        body += fragments[next++].with_position();
      const auto records = post(file, std::move(body), true);
      if (!records) return records.error();
      for (const auto& record : *records) report(record);
    }
    return {};
  }

  void report(const json_value& record) {
    ++counts_[record.text("status")];
    const auto parks = [](const json_value& command) {
      return command.text("outcome") == "parked";
    };
    if (std::ranges::any_of(documents::items_of(record, "commands"), parks)) ++parked_;
    if (options_.output != "json") return print_document(record, options_.dry_run);
    if (!json_records_.empty()) json_records_ += ',';
    record.dump_to(json_records_);
  }

  void print_totals() {
    std::string text;
    const bool json = options_.output == "json";
    if (counts_.empty() && !json) return;
    for (const std::string status : ingest_statuses) {
      const auto count = std::to_string(counts_[status]);
      text += json ? '"' + status + "\":" + count + ','
                   : (text.empty() ? "" : ", ") + count + ' ' + status;
    }
    if (json) {
      std::printf("{%s\"records\":[%s]}\n", text.c_str(),
                  tables::printable_json(json_records_).c_str());
      return;
    }
    std::printf("%s%s\n", options_.dry_run ? "Dry run, nothing was changed: " : "", text.c_str());
    if (options_.dry_run) return;
    if (counts_["waiting"] > 0) std::puts("Waiting documents are kept and retried automatically.");
    if (parked_ > 0)
      std::printf("Documents with parked facts: %zu. See /v1/exceptions?plant=%s\n", parked_,
                  options_.plant.c_str());
  }

  const ingest_options& options_;
  api_session api_;
  std::map<std::string, std::size_t> counts_;
  std::size_t parked_ = 0;
  std::size_t file_number_ = 0;
  const bool shows_progress_ = ::isatty(STDERR_FILENO) != 0;
  std::string json_records_;
};

}  // namespace

void add_ingest_command(CLI::App& app, int& exit_code) {
  auto o = std::make_shared<ingest_options>();
  auto* command = add_plant_verb(
      app, "ingest", "Send document files to a plant; exit with 1 if a document is rejected", *o,
      {"table", "json"});
  command
      ->add_option("files", o->files,
                   "IDoc, B2MML or EPCIS; with --endpoint also CSV, .xlsx, JSON or other XML")
      ->required();
  command->add_option("--plant", o->plant, "Plant that receives the documents")->required();
  auto* endpoint = command->add_option("--endpoint", o->endpoint,
                                       "Read the files with this endpoint's settings and mapping");
  command->add_option("--set", o->settings, "NAME=VALUE; see `connector describe documents`")
      ->allow_extra_args(false)
      ->excludes(endpoint)
      ->check([](const std::string& pair) -> std::string {
        return pair.find('=') == std::string::npos ? "takes NAME=VALUE" : "";
      });
  command->add_flag("--dry-run", o->dry_run, "Show the commands without changing anything");
  command->callback([o, &exit_code] { exit_code = ingest_run(*o).run(); });
}

}  // namespace millrace::cli
