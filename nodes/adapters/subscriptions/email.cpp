// Subscriptions by e-mail, through libcurl's SMTP. Each e-mail has a connection of its own, to an
// address that has passed the endpoint's `allowed` networks.
#include <algorithm>

#include "nodes/adapters/kit/endpoint_guard.hpp"
#include "nodes/adapters/kit/http/guarded_client.hpp"
#include "nodes/adapters/kit/http/http_settings.hpp"
#include "nodes/adapters/kit/outcomes.hpp"
#include "nodes/adapters/kit/redaction.hpp"
#include "nodes/adapters/kit/servers/logon_pause.hpp"
#include "nodes/adapters/kit/servers/server_settings.hpp"
#include "nodes/adapters/mapping/request_members.hpp"
#include "nodes/adapters/subscriptions/mail_text.hpp"
#include "nodes/adapters/subscriptions/subscription.hpp"
#include "nodes/common/wall_clock.hpp"
#include "nodes/http/curl_handles.hpp"

namespace millrace::connectors {
namespace subscriptions {
namespace {

constexpr std::size_t mail_bytes_wanted = 4 << 20;
constexpr long closing_reply = 421;  // the server is shutting down, whatever the command was

std::string bracketed(const std::string& host) {
  return host.find(':') == std::string::npos ? host : '[' + host + ']';
}

/// Follows an SMTP session. libcurl's error names neither the refused recipient nor the reason.
struct smtp_dialogue {
  static constexpr std::size_t reply_bytes_max = 2000, shown_bytes_max = 400;

  std::string recipient;             // of the last command; empty if that was no RCPT
  std::string reply;                 // the last one, with its lines joined
  std::vector<std::string> secrets;  // the words sent to sign in, which a server may echo
  bool is_reply_complete = true, has_quit = false;

  void note_command(std::string_view line) {
    constexpr std::string_view command = "RCPT TO:<";
    has_quit |= line.starts_with("QUIT");
    if (has_quit) return;
    recipient = line.starts_with(command)
                    ? line.substr(command.size(), line.find('>') - command.size())
                    : "";
    const auto words = split_at_any(line, " \r\n");
    const bool is_credential =
        reply.starts_with("334") || (line.starts_with("AUTH ") && words.size() > 2);
    if (is_credential && !words.empty()) secrets.emplace_back(words.back());
  }

  void note_reply(std::string_view line) {
    constexpr std::size_t code_bytes = 3;
    if (has_quit || line.size() <= code_bytes) return;
    if (is_reply_complete) reply = line.substr(0, code_bytes);
    is_reply_complete = line[code_bytes] != '-';
    for (const auto word : split_at_any(line.substr(code_bytes + 1), " \t\r\n"))
      if (reply.size() + word.size() < reply_bytes_max) reply += ' ' + std::string(word);
  }

  /// A sentence that quotes the last reply; empty if that reports no failure.
  [[nodiscard]] std::string quoted_failure() const {
    if (!reply.starts_with('4') && !reply.starts_with('5')) return {};
    auto text = redact_secrets(reply, secrets).substr(0, shown_bytes_max);
    std::ranges::replace_if(
        text, [](unsigned char one) { return one < ' ' || one > '~'; }, '?');
    return " The server replied \"" + text + "\".";
  }
};

class mailer final : public transport {
 public:
  mailer(endpoint_context context, bool is_mapped, std::shared_ptr<guarded_client> tokens)
      : context_(std::move(context)), is_mapped_(is_mapped), tokens_(std::move(tokens)) {}

  [[nodiscard]] std::vector<std::string> recipients() const override {
    return context_.settings.list("to");
  }

  result<void> probe() override { return exchange({}, {}); }

  [[nodiscard]] bool outlives_errors() const override { return true; }
  [[nodiscard]] std::size_t group_size(std::span<const message> waiting) const override {
    std::size_t count = 1, bytes = waiting[0].body.size();
    while (count < waiting.size() && (bytes += waiting[count].body.size()) <= mail_bytes_wanted)
      ++count;
    return count;
  }

  /// Each recipient has its own result (RFC 5321, 3.3).
  send_result attempt_send(std::span<const message> group, const send_options& options) override {
    const auto& given = context_.settings;
    const auto content = mail_of(context_.plant, group, is_mapped_);
    const auto text = mime_text(content, given.text("from"), recipients(), gateway::wall_clock());
    send_result out;
    for (auto to = options.recipients;;) {
      const auto sent = exchange(text, to);
      transcript::note({"MAIL", given.text("host"), content.subject + "\n\n" + content.text,
                        sent ? "250" : sent.error().detail});
      out.verdict = sent ? attempt_booked({}) : attempt_failed(sent.error().detail);
      if (sent) return out;
      const auto& why = sent.error();
      const bool is_final = reply_ >= 500;
      if (why.code != "request.invalid") {
        out.verdict.answered = is_final;  // about this message, or about any from this sender
        return out;
      }
      if (!is_final && !options.may_skip_recipients) return out;
      out.refusals[dialogue_.recipient] =
          is_final ? attempt_refused(why.detail) : attempt_deferred(why.detail);
      if (std::erase(to, dialogue_.recipient) == 0 || to.empty()) return out;
    }
  }

 private:
  void configure(CURL* easy) const {
    const auto& given = context_.settings;
    const bool starts_with_tls = given.boolean("tls") && given.boolean("implicit_tls");
    const auto url = (starts_with_tls ? "smtps://" : "smtp://") + bracketed(given.text("host")) +
                     ':' + given.text("port");
    curl_easy_setopt(easy, CURLOPT_URL, url.c_str());
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "smtp,smtps");
    curl_easy_setopt(easy, CURLOPT_PROXY, "");
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, static_cast<long>(given.integer("timeout_ms")));
    if (given.boolean("tls"))
      curl_easy_setopt(easy, CURLOPT_USE_SSL, static_cast<long>(CURLUSESSL_ALL));
    curl_easy_setopt(easy, CURLOPT_KEYPASSWD, "");  // or OpenSSL would ask at the terminal
    for (const auto& [option, name] : {std::pair{CURLOPT_CAINFO, "ca_file"},
                                       {CURLOPT_SSLCERT, "client_cert_file"},
                                       {CURLOPT_SSLKEY, "client_key_file"},
                                       {CURLOPT_USERNAME, "username"},
                                       {CURLOPT_PASSWORD, "password"},
                                       {CURLOPT_MAIL_FROM, "from"}})
      if (given.has(name)) curl_easy_setopt(easy, option, given.text(name).c_str());
  }

  static void use_token(CURL* easy, const http_headers& credentials) {
    if (credentials.empty()) return;
    const auto& bearer = credentials.back().second;
    curl_easy_setopt(easy, CURLOPT_XOAUTH2_BEARER, bearer.substr(bearer.find(' ') + 1).c_str());
    curl_easy_setopt(easy, CURLOPT_LOGIN_OPTIONS, "AUTH=XOAUTH2");
  }

  void follow_dialogue(CURL* easy, const http_headers& credentials) {
    dialogue_.secrets.push_back(context_.settings.text("password"));
    for (const auto& one : credentials)
      dialogue_.secrets.push_back(one.second.substr(one.second.find(' ') + 1));
    curl_easy_setopt(easy, CURLOPT_VERBOSE, 1L);
    curl_easy_setopt(easy, CURLOPT_DEBUGDATA, &dialogue_);
    curl_easy_setopt(
        easy, CURLOPT_DEBUGFUNCTION,
        +[](CURL*, curl_infotype type, char* data, std::size_t size, void* state) {
          auto& dialogue = *static_cast<smtp_dialogue*>(state);
          if (type == CURLINFO_HEADER_OUT) dialogue.note_command({data, size});
          if (type == CURLINFO_HEADER_IN) dialogue.note_reply({data, size});
          return 0;
        });
  }

  /// Without a text, it only connects and signs in.
  result<void> exchange(std::string_view text, std::span<const std::string> to) {
    const auto& given = context_.settings;
    const logon_pause logons(given);
    reply_ = 0;
    dialogue_ = {};
    if (auto allowed = logons.check(); !allowed) return allowed;
    const auto token = tokens_ ? tokens_->log_in(given.integer("timeout_ms"))
                               : result<http_headers>(http_headers());
    if (!token) return token.error();
    const auto addresses = permitted_addresses(context_);
    if (!addresses) return addresses.error();
    auto pinned = given.text("host") + ':' + given.text("port") + ':';
    for (const auto& one : *addresses) pinned += bracketed(one) + ',';
    pinned.pop_back();
    curl_begin();
    const curl_list resolved(curl_slist_append(nullptr, pinned.c_str()));
    curl_list envelope;
    for (const auto& one : to) envelope.reset(curl_slist_append(envelope.release(), one.c_str()));
    std::array<char, CURL_ERROR_SIZE> why{};
    const curl_easy easy(curl_easy_init());
    configure(easy.get());
    use_token(easy.get(), *token);
    follow_dialogue(easy.get(), *token);
    if (given.text("host").find(':') == std::string::npos)
      curl_easy_setopt(easy.get(), CURLOPT_RESOLVE, resolved.get());
    curl_easy_setopt(easy.get(), CURLOPT_ERRORBUFFER, why.data());
    curl_easy_setopt(easy.get(), text.empty() ? CURLOPT_CONNECT_ONLY : CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(easy.get(), CURLOPT_MAIL_RCPT, envelope.get());
    curl_easy_setopt(easy.get(), CURLOPT_READDATA, &text);
    curl_easy_setopt(
        easy.get(), CURLOPT_READFUNCTION,
        +[](char* into, std::size_t size, std::size_t count, void* source) {
          auto& rest = *static_cast<std::string_view*>(source);
          const auto copied = rest.copy(into, size * count);
          rest.remove_prefix(copied);
          return copied;
        });
    const auto code = curl_easy_perform(easy.get());
    if (code == CURLE_LOGIN_DENIED) {
      http_outcome refusal;
      refusal.status = 401;
      if (tokens_) tokens_->expire(refusal, *token);
      return logons.note_refusal({"client.connection", "The mail server refuses the sign-in." +
                                                           dialogue_.quoted_failure()});
    }
    if (code == CURLE_OK) logons.end();
    if (code == CURLE_OK) return {};
    curl_easy_getinfo(easy.get(), CURLINFO_RESPONSE_CODE, &reply_);
    const auto failure = dialogue_.quoted_failure();
    const auto reply = reply_ >= 400 ? " (reply " + std::to_string(reply_) + ")." : ".";
    if (reply_ >= 400 && reply_ != closing_reply && !dialogue_.recipient.empty())
      return error{"request.invalid", "The mail server refuses the recipient " +
                                          dialogue_.recipient + reply + failure};
    // libcurl calls the refusal of a message's text a "weird server reply".
    const char* cause = code == CURLE_WEIRD_SERVER_REPLY && !failure.empty()
                            ? "The mail server refuses the request"
                        : why[0] != '\0' ? why.data()
                                         : curl_easy_strerror(code);
    return error{"client.connection", "SMTP: " + (cause + reply) + failure};
  }

  endpoint_context context_;
  bool is_mapped_;
  std::shared_ptr<guarded_client> tokens_;  // null without OAuth2
  long reply_ = 0;                          // to the last command of a failed exchange
  smtp_dialogue dialogue_;                  // of the last exchange
};

result<std::unique_ptr<transport>> open_mailer(const endpoint_context& context,
                                               const event_rules& rules) {
  const auto& given = context.settings;
  if (!is_mail_address(given.text("from")) ||
      !std::ranges::all_of(given.list("to"), is_mail_address))
    return error{"config.invalid",
                 "from and each value of to must be one address, such as quality@example.com."};
  if (given.text("host").find_first_of("/@?# ") != std::string::npos)
    return error{"config.invalid", "host takes a name or an address."};
  const bool has_token = given.has("token") || given.has("token_url") || given.has("client_id");
  if (has_token && (!given.has("username") || given.has("password")))
    return error{"config.invalid", "With OAuth2, set username to the mailbox, and no password."};
  if (!has_token && given.has("username") != given.has("password"))
    return error{"config.invalid", "Set both username and password, or neither."};
  if (given.has("username") && !given.boolean("tls"))
    return error{"config.invalid", "A password or token needs tls."};
  const auto map = rules.request_source();
  if (!map) return map.error();
  if (const auto at = member_against_batches((*map)->file()); !at.empty())
    return error{"config.invalid",
                 "An e-mail has no formats, headers, secrets or logon. Change " + at + '.'};
  if (const auto guard = endpoint_guard(context); !guard) return guard.error();
  std::shared_ptr<guarded_client> tokens;
  if (has_token) {
    auto access = http_access_of(given, context.allow_loopback);
    access.username.clear();
    access.logons = std::make_shared<logon_pause>(given);
    auto client = guarded_client::open(std::move(access));
    if (!client) return client.error();
    tokens = *std::move(client);
  }
  return std::unique_ptr<transport>(
      std::make_unique<mailer>(context, rules.source() != nullptr, std::move(tokens)));
}

}  // namespace
}  // namespace subscriptions

connector email_connector() {
  auto own = server_settings("587");
  own.front().required = true;
  own.insert(own.begin() + 1,
             {{.name = "to", .type = setting_type::list, .required = true, .help = "Recipients"},
              {.name = "from", .required = true, .help = "The sender's address"}});
  own.push_back({.name = "implicit_tls",
                 .type = setting_type::boolean,
                 .help = "Start with TLS, as on port 465, instead of STARTTLS"});
  for (const auto& one : http_auth_settings())
    if (one.name != "username" && one.name != "password") own.push_back(one);
  auto out = subscriptions::describe("email", "Sends the plant's events by e-mail.", std::move(own),
                                     subscriptions::open_mailer);
  std::ranges::find(out.settings, "gather_ms", &setting::name)->default_value = "10000";
  return out;
}

feed_connector email_feed() { return subscriptions::feed_over(subscriptions::open_mailer); }

}  // namespace millrace::connectors
