#include "nodes/http/curl_loop.hpp"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <utility>

#include "cluster/base/check.hpp"

namespace millrace {

curl_loop::curl_loop(long connections_max, ended on_end)
    : multi_(curl_multi_init()),
      on_end_(std::move(on_end)),
      poll_(::epoll_create1(EPOLL_CLOEXEC)),
      wake_(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {
  check(multi_ && poll_ >= 0 && wake_ >= 0);
  epoll_event woken{EPOLLIN, {.fd = wake_}};
  check(::epoll_ctl(poll_, EPOLL_CTL_ADD, wake_, &woken) == 0);
  curl_multi_setopt(multi_.get(), CURLMOPT_SOCKETFUNCTION, follow);
  curl_multi_setopt(multi_.get(), CURLMOPT_SOCKETDATA, this);
  curl_multi_setopt(multi_.get(), CURLMOPT_TIMERFUNCTION, set_timer);
  curl_multi_setopt(multi_.get(), CURLMOPT_TIMERDATA, this);
  curl_multi_setopt(multi_.get(), CURLMOPT_MAX_TOTAL_CONNECTIONS, connections_max);
  curl_multi_setopt(multi_.get(), CURLMOPT_MAXCONNECTS, connections_max);
}

curl_loop::~curl_loop() {
  multi_.reset();  // it says goodbye to its sockets
  ::close(wake_);
  ::close(poll_);
}

/// libcurl says which events of a socket it waits for. `known` is not null from the first time on,
/// until it lets go of the socket.
int curl_loop::follow(CURL*, curl_socket_t socket, int what, void* self, void* known) {
  auto& loop = *static_cast<curl_loop*>(self);
  if (what == CURL_POLL_REMOVE) {
    ::epoll_ctl(loop.poll_, EPOLL_CTL_DEL, socket, nullptr);
    return 0;
  }
  epoll_event interest{0, {.fd = socket}};
  if ((what & CURL_POLL_IN) != 0) interest.events |= EPOLLIN;
  if ((what & CURL_POLL_OUT) != 0) interest.events |= EPOLLOUT;
  // libcurl before 8.2 closes some sockets without a word, and the next one may get their number.
  const int how = known == nullptr ? EPOLL_CTL_ADD : EPOLL_CTL_MOD;
  if (::epoll_ctl(loop.poll_, how, socket, &interest) != 0 && (errno == ENOENT || errno == EEXIST))
    ::epoll_ctl(loop.poll_, errno == ENOENT ? EPOLL_CTL_ADD : EPOLL_CTL_MOD, socket, &interest);
  if (known == nullptr) curl_multi_assign(loop.multi_.get(), socket, self);
  return 0;  // else libcurl gives up all transfers: a deaf one ends at its time
}

int curl_loop::set_timer(CURLM*, long ms, void* self) {
  auto& timer = static_cast<curl_loop*>(self)->timer_;
  timer = ms < 0 ? std::nullopt : std::optional(clock::now() + std::chrono::milliseconds(ms));
  return 0;
}

bool curl_loop::add(CURL* easy) { return curl_multi_add_handle(multi_.get(), easy) == CURLM_OK; }

void curl_loop::remove(CURL* easy) { curl_multi_remove_handle(multi_.get(), easy); }

void curl_loop::wake() noexcept {
  const std::uint64_t one = 1;
  [[maybe_unused]] const auto written = ::write(wake_, &one, sizeof one);
}

int curl_loop::wait_ms(std::chrono::milliseconds wait_max) const {
  if (!timer_) return static_cast<int>(wait_max.count());
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(*timer_ - clock::now());
  return static_cast<int>(std::clamp(left, std::chrono::milliseconds(0), wait_max).count());
}

void curl_loop::turn(std::chrono::milliseconds wait_max) {
  std::array<epoll_event, 64> ready;
  const int count =
      ::epoll_wait(poll_, ready.data(), static_cast<int>(ready.size()), wait_ms(wait_max));
  int running = 0;
  for (int i = 0; i < count; ++i) {
    const auto& one = ready[static_cast<std::size_t>(i)];
    if (one.data.fd == wake_) {
      std::uint64_t times = 0;
      [[maybe_unused]] const auto read = ::read(wake_, &times, sizeof times);
      continue;
    }
    int what = 0;
    if ((one.events & EPOLLIN) != 0) what |= CURL_CSELECT_IN;
    if ((one.events & EPOLLOUT) != 0) what |= CURL_CSELECT_OUT;
    if ((one.events & (EPOLLERR | EPOLLHUP)) != 0) what |= CURL_CSELECT_ERR;
    curl_multi_socket_action(multi_.get(), one.data.fd, what, &running);
  }
  if (timer_ && *timer_ <= clock::now()) {
    timer_.reset();  // libcurl sets the next one within the call
    curl_multi_socket_action(multi_.get(), CURL_SOCKET_TIMEOUT, 0, &running);
  }
  collect();
}

void curl_loop::collect() {
  int left = 0;
  while (const CURLMsg* message = curl_multi_info_read(multi_.get(), &left)) {
    if (message->msg != CURLMSG_DONE) continue;
    CURL* const easy = message->easy_handle;
    const CURLcode how = message->data.result;  // the message goes with the handle
    remove(easy);
    on_end_(easy, how);
  }
}

}  // namespace millrace
