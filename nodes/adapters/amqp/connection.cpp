// Proton's connection driver has no I/O of its own, so the socket goes to an address that the guard
// has checked.
#include "nodes/adapters/amqp/connection.hpp"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <proton/condition.h>
#include <proton/connection.h>
#include <proton/link.h>
#include <proton/sasl.h>
#include <proton/session.h>
#include <proton/ssl.h>
#include <proton/terminus.h>
#include <proton/transport.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <system_error>

#include "nodes/adapters/kit/redaction.hpp"
#include "nodes/adapters/kit/servers/logon_pause.hpp"
#include "nodes/adapters/kit/servers/server_settings.hpp"
#include "nodes/adapters/kit/transcript.hpp"

namespace millrace::transports::amqp {
namespace {

using std::chrono::milliseconds;

constexpr std::uint32_t broker_silence_ms_max = 60'000, frame_bytes_max = 64 << 10;
constexpr std::size_t reason_bytes_max = 400;
constexpr milliseconds goodbye_wait{1000};
/// A full sink still gets a frame this often, or Proton would take the broker for dead.
constexpr milliseconds trickle_interval{1000};

std::string last_system_error() { return std::generic_category().message(errno); }

int milliseconds_until(steady::time_point deadline) {
  const auto left = std::chrono::ceil<milliseconds>(deadline - steady::now());
  return static_cast<int>(std::max(left, milliseconds(0)).count());
}

bool is_closed(pn_state_t state) { return (state & PN_REMOTE_CLOSED) != 0; }

}  // namespace

result<std::unique_ptr<connection>> connection::open(const connectors::endpoint_context& context,
                                                     transfer_sink* sink,
                                                     steady::time_point deadline) {
  const connectors::logon_pause logons(context.settings);
  if (const auto allowed = logons.check(); !allowed) return allowed.error();
  const auto addresses = connectors::permitted_addresses(context);
  if (!addresses) return addresses.error();
  auto made = std::make_unique<connection>(context, sink);
  auto status = made->configure(context.settings);
  if (!status) return status.error();
  for (auto left = std::ssize(*addresses); const auto& address : *addresses) {
    const auto now = steady::now();
    status = made->dial(address, context.settings.text("port"), now + (deadline - now) / left--);
    if (status) break;
  }
  if (status) status = made->log_on(deadline);
  if (!status && status.error().code == "auth.invalid") return logons.note_refusal(status.error());
  if (!status) return status.error();
  logons.end();
  return made;
}

connection::connection(const connectors::endpoint_context& context, transfer_sink* sink)
    : name_("millrace-" + context.plant + '-' + context.name),
      secrets_{context.settings.text("password")},
      sink_(sink) {}

connection::~connection() {
  if (thread_.joinable()) {
    auto held = lock();
    const auto deadline = steady::now() + goodbye_wait;
    // RabbitMQ 3 may keep a consumer, and hand it messages, if only the connection is closed.
    if (session_ != nullptr) {
      pn_session_close(session_);
      await(held, deadline, [this] { return is_closed(pn_session_state(session_)); });
    }
    pn_connection_close(driver_.connection);
    await(held, deadline, [] { return false; });
    fail(held, "The connection was closed.");
    held.unlock();
    thread_.join();
  }
  pn_connection_driver_destroy(&driver_);
  for (const int descriptor : {socket_, wake_up_})
    if (descriptor >= 0) ::close(descriptor);
}

result<void> connection::configure(const connectors::setting_values& given) {
  wake_up_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (wake_up_ < 0 || pn_connection_driver_init(&driver_, nullptr, nullptr) != 0)
    return error{"client.connection", "Cannot start an AMQP connection: " + last_system_error()};
  pn_connection_set_container(driver_.connection, name_.c_str());
  const auto host =
      given.has("virtual_host") ? "vhost:" + given.text("virtual_host") : given.text("host");
  pn_connection_set_hostname(driver_.connection, host.c_str());
  pn_transport_set_idle_timeout(driver_.transport, broker_silence_ms_max);
  pn_transport_set_max_frame(driver_.transport, frame_bytes_max);
  auto* sasl = pn_sasl(driver_.transport);
  if (given.has("username")) {
    pn_connection_set_user(driver_.connection, given.text("username").c_str());
    pn_connection_set_password(driver_.connection, given.text("password").c_str());
    pn_sasl_set_allow_insecure_mechs(sasl, true);  // only matters with tls=false
  }
  pn_sasl_allowed_mechs(sasl, given.has("username")           ? "PLAIN"
                              : given.has("client_cert_file") ? "EXTERNAL ANONYMOUS"
                                                              : "ANONYMOUS");
  if (given.boolean("tls"))
    if (auto started = start_tls(given); !started) return started;
  pn_connection_open(driver_.connection);
  return {};
}

result<void> connection::start_tls(const connectors::setting_values& given) {
  const std::unique_ptr<pn_ssl_domain_t, decltype(&pn_ssl_domain_free)> domain(
      pn_ssl_domain(PN_SSL_MODE_CLIENT), pn_ssl_domain_free);
  if (!domain || pn_ssl_domain_set_trusted_ca_db(domain.get(), given.text("ca_file").c_str()) != 0)
    return error{"config.invalid", "Cannot read ca_file."};
  if (given.has("client_cert_file") &&
      pn_ssl_domain_set_credentials(domain.get(), given.text("client_cert_file").c_str(),
                                    given.text("client_key_file").c_str(), "") != 0)
    return error{"config.invalid", "Cannot read client_cert_file or client_key_file."};
  auto* ssl = pn_ssl(driver_.transport);
  if (pn_ssl_domain_set_protocols(domain.get(), "TLSv1.2 TLSv1.3") != 0 ||
      pn_ssl_domain_set_peer_authentication(domain.get(), PN_SSL_VERIFY_PEER_NAME, nullptr) != 0 ||
      pn_ssl_init(ssl, domain.get(), nullptr) != 0 ||
      pn_ssl_set_peer_hostname(ssl, given.text("host").c_str()) != 0)
    return error{"config.invalid", "Cannot set up TLS."};
  return {};
}

result<void> connection::dial(const std::string& address, const std::string& port,
                              steady::time_point deadline) {
  const auto refusal = [&](const std::string& why) {
    return error{"client.connection", "Cannot connect to the AMQP broker at " + address +
                                          ", port " + port + ": " + why + '.'};
  };
  addrinfo hints{}, *found = nullptr;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  if (const int code = getaddrinfo(address.c_str(), port.c_str(), &hints, &found); code != 0)
    return refusal(gai_strerror(code));
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> owner(found, freeaddrinfo);
  if (socket_ >= 0) ::close(socket_);
  socket_ = ::socket(found->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (socket_ < 0 ||
      (::connect(socket_, found->ai_addr, found->ai_addrlen) != 0 && errno != EINPROGRESS))
    return refusal(last_system_error());
  pollfd watched{socket_, POLLOUT, 0};
  int code = ETIMEDOUT;
  socklen_t size = sizeof code;
  if (::poll(&watched, 1, milliseconds_until(deadline)) > 0)
    getsockopt(socket_, SOL_SOCKET, SO_ERROR, &code, &size);
  if (code != 0) return refusal(std::generic_category().message(code));
  const int on = 1;
  setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return {};
}

result<void> connection::log_on(steady::time_point deadline) {
  auto held = lock();
  thread_ = std::thread([this] { work(); });
  const auto is_open = [this] {
    return (pn_connection_state(driver_.connection) & PN_REMOTE_ACTIVE) != 0;
  };
  await(held, deadline, is_open);
  if (failure_.empty() && is_open()) return {};
  fail(held, "The AMQP broker did not accept the connection in time.");
  const auto outcome = pn_sasl_outcome(pn_sasl(driver_.transport));
  if (outcome == PN_SASL_AUTH || outcome == PN_SASL_PERM)
    return error{"auth.invalid", "The AMQP broker refuses the logon. Check username and password."};
  return error{"client.connection",
               failure_ + (outcome == PN_SASL_OK ? " Check virtual_host and the user's rights."
                           : failure_.find("certificate") != std::string::npos
                               ? " Check ca_file, and that the broker's certificate names host."
                               : " Check port and tls, and that the broker speaks AMQP 1.0.")};
}

result<pn_link_t*> connection::attach(guard& held, link_role role, const std::string& address,
                                      steady::time_point deadline) {
  const bool sends = role == link_role::sender;
  auto& known = links_[{role, address}];
  if (known == nullptr || !failure(held, known).empty()) {
    // RabbitMQ 3 ends the session for a link's error.
    if (session_ == nullptr || is_closed(pn_session_state(session_))) {
      session_ = pn_session(driver_.connection);
      pn_session_open(session_);
    }
    const auto name = name_ + '-' + std::to_string(link_count_++);
    known = (sends ? pn_sender : pn_receiver)(session_, name.c_str());
    auto* node = (sends ? pn_link_target : pn_link_source)(known);
    pn_terminus_set_address(node, address.c_str());
    pn_terminus_set_durability(node, PN_CONFIGURATION);  // for a queue that the broker creates
    pn_terminus_set_address((sends ? pn_link_source : pn_link_target)(known), name.c_str());
    pn_link_set_snd_settle_mode(known, PN_SND_UNSETTLED);
    pn_link_open(known);
  }
  auto* link = known;
  // A broker that refuses an address responds without it, and then says why (2.6.3).
  const auto is_attached = [&] {
    return (pn_link_state(link) & PN_REMOTE_ACTIVE) != 0 &&
           pn_terminus_get_type((sends ? pn_link_remote_target : pn_link_remote_source)(link)) !=
               PN_UNSPECIFIED;
  };
  if (!is_attached())
    await(held, deadline, [&] { return is_attached() || !failure(held, link).empty(); });
  if (!is_attached() && failure(held, link).empty())
    fail(held, "The AMQP broker does not respond.");
  if (const auto why = failure(held, link); !why.empty())
    return error{"client.connection", "Cannot use the address " + address + ". " + why};
  return link;
}

void connection::await(guard& held, steady::time_point deadline,
                       const std::function<bool()>& is_done) {
  flush(held);
  changed_.wait_until(held, deadline, [&] { return !failure_.empty() || is_done(); });
}

void connection::flush(const guard&) const { eventfd_write(wake_up_, 1); }

void connection::fail(const guard& held, const std::string& why) {
  note_failure(why);
  flush(held);
  changed_.notify_all();
}

std::string connection::failure(const guard&, pn_link_t* link) const {
  auto* session = pn_link_session(link);
  if (is_closed(pn_link_state(link)))
    return "The AMQP broker closed the link" + reason_in(pn_link_remote_condition(link)) + '.';
  if (is_closed(pn_session_state(session)))
    return "The AMQP broker ended the session" + reason_in(pn_session_remote_condition(session)) +
           '.';
  return failure_;
}

std::string connection::reason_in(pn_condition_t* condition) const {
  std::string text;
  for (const char* part :
       {pn_condition_get_name(condition), pn_condition_get_description(condition)})
    if (part != nullptr) text += std::string(": ") + part;
  bool is_cut = false;
  return connectors::kept_part(connectors::redact_secrets(std::move(text), secrets_),
                               reason_bytes_max, is_cut);
}

void connection::work() {
  auto held = lock();
  auto read_at = steady::now();
  while (failure_.empty()) {
    const auto now = steady::now();
    const auto now_ms = std::chrono::floor<milliseconds>(now.time_since_epoch()).count();
    const auto tick_at_ms = pn_transport_tick(driver_.transport, now_ms);
    bool has_output = false;
    do {  // asking for the output can cause further events
      while (auto* event = pn_connection_driver_next_event(&driver_)) handle(event);
      has_output = pn_connection_driver_write_buffer(&driver_).size > 0;
    } while (pn_connection_driver_has_event(&driver_));
    changed_.notify_all();
    if (!failure_.empty()) break;
    const bool reads = sink_ == nullptr || !sink_->is_full() || now - read_at >= trickle_interval;
    std::array<pollfd, 2> watched{
        {{socket_, static_cast<short>((reads ? POLLIN : 0) | (has_output ? POLLOUT : 0)), 0},
         {wake_up_, POLLIN, 0}}};
    auto wait_ms = trickle_interval.count();
    if (tick_at_ms != 0) wait_ms = std::clamp<std::int64_t>(tick_at_ms - now_ms, 0, wait_ms);
    held.unlock();
    ::poll(watched.data(), watched.size(), static_cast<int>(wait_ms));
    if (eventfd_t count = 0; watched[1].revents != 0) eventfd_read(wake_up_, &count);
    held.lock();
    if ((watched[0].revents & POLLIN) != 0) read_at = steady::now();
    if (failure_.empty()) transfer_bytes(watched[0].revents);
  }
  ::shutdown(socket_, SHUT_RDWR);
  changed_.notify_all();
}

void connection::transfer_bytes(short ready) {
  const auto note_error = [this] {
    if (errno != EAGAIN && errno != EINTR)
      note_failure("The connection to the AMQP broker failed: " + last_system_error() + '.');
  };
  if ((ready & ~POLLOUT) != 0) {
    if (const auto room = pn_connection_driver_read_buffer(&driver_); room.size > 0) {
      const auto size = ::recv(socket_, room.start, room.size, 0);
      if (size > 0) pn_connection_driver_read_done(&driver_, static_cast<std::size_t>(size));
      if (size == 0) pn_connection_driver_close(&driver_);
      if (size < 0) note_error();
    }
  }
  // What was read may explain why a write would fail.
  while (auto* event = pn_connection_driver_next_event(&driver_)) handle(event);
  if (!failure_.empty()) return;
  if (const auto output = pn_connection_driver_write_buffer(&driver_); output.size > 0) {
    const auto size = ::send(socket_, output.start, output.size, MSG_NOSIGNAL);
    if (size > 0) pn_connection_driver_write_done(&driver_, static_cast<std::size_t>(size));
    if (size < 0) note_error();
  }
}

void connection::handle(pn_event_t* event) {
  switch (pn_event_type(event)) {
    case PN_DELIVERY:
      if (sink_ != nullptr && pn_link_is_receiver(pn_event_link(event)))
        sink_->read(pn_event_delivery(event));
      break;
    case PN_LINK_REMOTE_DETACH:  // unlike a close, it does not show in the link's state
      note_failure("The AMQP broker detached a link" +
                   reason_in(pn_link_remote_condition(pn_event_link(event))) + '.');
      break;
    case PN_LINK_REMOTE_CLOSE:
      pn_link_close(pn_event_link(event));
      break;
    case PN_SESSION_REMOTE_CLOSE:
      pn_session_close(pn_event_session(event));
      break;
    case PN_CONNECTION_REMOTE_CLOSE:
      note_failure("The AMQP broker closed the connection" +
                   reason_in(pn_connection_remote_condition(driver_.connection)) + '.');
      break;
    case PN_TRANSPORT_ERROR:
    case PN_TRANSPORT_TAIL_CLOSED:
    case PN_TRANSPORT_HEAD_CLOSED:
      note_failure("The connection to the AMQP broker failed" +
                   reason_in(pn_transport_condition(driver_.transport)) + '.');
      break;
    default:
      break;
  }
}

void connection::note_failure(const std::string& why) {
  if (failure_.empty()) failure_ = why;
}

}  // namespace millrace::transports::amqp
