// The line between two sites, as ports on this machine that lead to others. While it is cut nothing
// comes through and nobody is told: what was sent waits, as in routers that have lost their way.
#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <condition_variable>
#include <cstdint>
#include <list>
#include <mutex>
#include <thread>

namespace millrace::test {

class wan_relay {
 public:
  ~wan_relay() {
    {
      const std::scoped_lock lock(mutex_);
      ended_ = true;
      for (const auto socket : sockets_) ::shutdown(socket, SHUT_RDWR);
    }
    changed_.notify_all();
    for (auto& t : threads_) t.join();  // none begins another one now
    for (const auto socket : sockets_) ::close(socket);
  }
  /// A port that leads to that one; 0 = none is free.
  std::uint16_t to(std::uint16_t port) {
    const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
    auto at = loopback(0);
    socklen_t size = sizeof at;
    if (::bind(listener, reinterpret_cast<sockaddr*>(&at), size) != 0 ||
        ::listen(listener, SOMAXCONN) != 0 ||
        ::getsockname(listener, reinterpret_cast<sockaddr*>(&at), &size) != 0)
      return 0;
    const std::scoped_lock lock(mutex_);
    sockets_.push_back(listener);
    threads_.emplace_back([this, listener, port] { take(listener, port); });
    return ntohs(at.sin_port);
  }
  void cut() { set(true); }
  void heal() { set(false); }

 private:
  static sockaddr_in loopback(std::uint16_t port) {
    sockaddr_in out{};
    out.sin_family = AF_INET;
    out.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    out.sin_port = htons(port);
    return out;
  }
  void set(bool cut) {
    {
      const std::scoped_lock lock(mutex_);
      cut_ = cut;
    }
    changed_.notify_all();
  }
  void take(int listener, std::uint16_t port) {
    while (true) {
      const int near = ::accept(listener, nullptr, nullptr);
      if (near < 0) return;
      const int far = ::socket(AF_INET, SOCK_STREAM, 0);
      const auto at = loopback(port);
      const bool there = ::connect(far, reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0;
      const std::scoped_lock lock(mutex_);
      sockets_.insert(sockets_.end(), {near, far});
      if (!there || ended_) {
        ::shutdown(near, SHUT_RDWR);
        continue;
      }
      threads_.emplace_back([this, near, far] { carry(near, far); });
      threads_.emplace_back([this, near, far] { carry(far, near); });
    }
  }
  void carry(int from, int to) {
    std::array<char, 65'536> part;
    for (ssize_t size = 0; (size = ::recv(from, part.data(), part.size(), 0)) > 0;) {
      {
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this] { return !cut_ || ended_; });
      }
      for (ssize_t sent = 0, n = 0; sent < size; sent += n)
        if ((n = ::send(to, part.data() + sent, static_cast<std::size_t>(size - sent),
                        MSG_NOSIGNAL)) <= 0)
          break;
    }
    ::shutdown(from, SHUT_RDWR);
    ::shutdown(to, SHUT_RDWR);
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  bool cut_ = false, ended_ = false;
  std::list<int> sockets_;
  std::list<std::thread> threads_;
};

}  // namespace millrace::test
