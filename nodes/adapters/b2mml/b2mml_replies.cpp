// A delivery that waits for its reply stays in the outbox, and each attempt looks for the reply.
// Replies are archived under the BODID that they answer, so a new leader finds them too.
#include "nodes/adapters/b2mml/b2mml_replies.hpp"

#include <fstream>

#include "nodes/adapters/b2mml/b2mml_message.hpp"
#include "nodes/adapters/exchange/verdicts.hpp"
#include "nodes/adapters/folder/file_names.hpp"
#include "nodes/adapters/kit/delivery_json.hpp"
#include "nodes/adapters/kit/files/folders.hpp"
#include "nodes/adapters/kit/transcript.hpp"
#include "schemas/text.hpp"

namespace millrace::documents::b2mml {
namespace {

namespace fs = std::filesystem;
using delivery_verdict = attempt_result::verdict;
using transports::folder::file_stem;

attempt_result outcome_with(delivery_verdict what, std::string detail) {
  attempt_result out;
  out.what = what;
  if (detail.size() > detail_bytes_max) {
    detail.resize(detail_bytes_max);
    while (!is_utf8(detail)) detail.pop_back();
    detail += "...";
  }
  out.detail = std::move(detail);
  return out;
}

attempt_result unknown_outcome(std::string detail) {
  auto out = outcome_with(delivery_verdict::retry, std::move(detail));
  out.unknown = true;
  return out;
}

attempt_result outcome_of(const reply_message& answer) {
  auto out = outcome_with(answer.accepted ? delivery_verdict::acknowledged : delivery_verdict::dead,
                          answer.reason);
  out.answered = true;
  return out;
}

result<reply_message> reply_in(const fs::path& file) {
  const auto content = read_document_file(file);
  if (!content) return content.error();
  auto answer = read_reply(*content);
  if (answer && answer->original.empty())
    return error{"document.invalid", "The reply has no OriginalApplicationArea/BODID."};
  return answer;
}

/// Moves finished replies to archive/BODID.xml, and other files to error/.
result<void> sort_replies(const fs::path& folder) {
  const auto files = files_in(folder);
  if (!files) return files.error();
  for (const auto& file : *files) {
    if (!is_final_name(file.filename().string())) continue;
    if (const auto answer = reply_in(file)) {
      const auto target = folder / "archive" / (file_stem(answer->original) + ".xml");
      const auto earlier = reply_in(target);
      const bool rejected_before =
          earlier && !earlier->accepted;  // a rejection outweighs a receipt
      if (auto moved = move_file(file, target.string() + (rejected_before ? ".later" : "")); !moved)
        return moved;
    } else if (answer.error().code == "document.invalid" && !has_writer(file)) {
      const auto target = folder / "error" / file.filename();
      if (move_file(file, target))
        std::ofstream(target.string() + ".error.txt") << answer.error().detail << '\n';
    }
  }
  return {};
}

attempt_result unconfirmed(const connectors::setting_values& settings, const attempt& a) {
  const auto delivery = connectors::delivery_of(a);
  auto out = outcome_with(delivery_verdict::acknowledged, "Delivered without a confirmation.");
  out.pending = !settings.boolean("trust_delivery") &&
                (!delivery || delivery->text("type").starts_with("quality.hold."));
  return out;
}

}  // namespace

attempt_result judge_file(const connectors::setting_values& settings, const attempt& a,
                          const transports::response& written) {
  if (written.what != transports::response::outcome::stored)
    return unknown_outcome(written.failure);
  if (!settings.has("reply_directory")) return unconfirmed(settings, a);
  const fs::path replies = settings.text("reply_directory");
  const auto sorted = sort_replies(replies);
  const auto own = fs::path("archive") / (file_stem(a.id) + ".xml");
  if (const auto content = read_document_file(replies / own))
    connectors::transcript::note({"READ", own.string(), {}, "read", *content});
  if (const auto answer = reply_in(replies / own)) return outcome_of(*answer);
  auto waiting =
      unknown_outcome(sorted ? "Waiting for the reply to " + a.id + '.' : sorted.error().detail);
  waiting.tried = false;  // an open breaker would keep new holds from being written
  return waiting;
}

std::optional<attempt_result> judge_post(const connectors::setting_values& settings,
                                         const attempt& a, const transports::response& response) {
  const bool is_success = response.status >= 200 && response.status < 300;
  const auto answer = read_reply(response.body);
  const bool ours = answer && is_one_of(answer->original, {"", a.id});
  const bool refuses =
      ours && !answer->accepted && (response.status == 400 || response.status == 422);
  if ((ours && is_success) || refuses) return outcome_of(*answer);
  if (!is_success) return std::nullopt;
  if (trim_blanks(response.body).empty() || (!answer && settings.boolean("trust_delivery")))
    return unconfirmed(settings, a);
  return unknown_outcome("HTTP " + std::to_string(response.status) +
                         ", but the body is not a B2MML reply to " + a.id + '.');
}

}  // namespace millrace::documents::b2mml
