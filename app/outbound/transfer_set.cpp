#include "app/outbound/transfer_set.hpp"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <limits>
#include <new>
#include <span>
#include <system_error>

namespace crema::outbound {

namespace {

using pool_clock = std::chrono::steady_clock;

// The data of an epoll event holds the pool's index in the upper 32 bits and the socket in the lower 32 bits. This special value marks the
// event of wake().
constexpr std::uint64_t wake_up_event = std::numeric_limits<std::uint64_t>::max();
constexpr unsigned pool_index_shift = 32;

}  // namespace

struct transfer_set::pool {
  pool(int epoll_descriptor, std::uint64_t at) : epoll(epoll_descriptor), index(at) {
    if (multi == nullptr) throw std::bad_alloc();
    curl_multi_setopt(multi, CURLMOPT_MAXCONNECTS, static_cast<long>(pool_size));
    curl_multi_setopt(multi, CURLMOPT_SOCKETFUNCTION, &pool::on_socket);
    curl_multi_setopt(multi, CURLMOPT_SOCKETDATA, this);
    curl_multi_setopt(multi, CURLMOPT_TIMERFUNCTION, &pool::on_timer);
    curl_multi_setopt(multi, CURLMOPT_TIMERDATA, this);
  }
  ~pool() { curl_multi_cleanup(multi); }
  pool(const pool&) = delete;
  pool& operator=(const pool&) = delete;

  // Errors are ignored here, because returning an error would end all transfers of the pool. If a socket cannot be watched, its transfer
  // times out.
  static int on_socket(CURL*, curl_socket_t socket, int what, void* self, void*) {
    const auto& p = *static_cast<pool*>(self);
    epoll_event wanted{};
    wanted.events = ((what & CURL_POLL_IN) != 0 ? EPOLLIN : 0U) | ((what & CURL_POLL_OUT) != 0 ? EPOLLOUT : 0U);
    wanted.data.u64 = p.index << pool_index_shift | static_cast<std::uint32_t>(socket);
    if (what == CURL_POLL_REMOVE)
      epoll_ctl(p.epoll, EPOLL_CTL_DEL, socket, nullptr);
    else if (epoll_ctl(p.epoll, EPOLL_CTL_ADD, socket, &wanted) != 0)
      epoll_ctl(p.epoll, EPOLL_CTL_MOD, socket, &wanted);
    return 0;
  }

  static int on_timer(CURLM*, long in_ms, void* self) {
    static_cast<pool*>(self)->due = in_ms < 0 ? pool_clock::time_point::max() : pool_clock::now() + std::chrono::milliseconds(in_ms);
    return 0;
  }

  const int epoll;
  const std::uint64_t index;
  CURLM* const multi = curl_multi_init();
  std::size_t transfers = 0;
  pool_clock::time_point due = pool_clock::time_point::max(), last_used = pool_clock::now();
};

transfer_set::transfer_set(std::chrono::milliseconds idle_max)
    : idle_max_(idle_max), epoll_(epoll_create1(EPOLL_CLOEXEC)), wake_up_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  epoll_event wanted{};
  wanted.events = EPOLLIN;
  wanted.data.u64 = wake_up_event;
  if (epoll_ < 0 || wake_up_ < 0 || epoll_ctl(epoll_, EPOLL_CTL_ADD, wake_up_, &wanted) != 0) {
    const auto error = errno;
    close(wake_up_);
    close(epoll_);
    throw std::system_error(error, std::generic_category(), "the HTTP client cannot be started");
  }
  curl_share_setopt(resolved_names_.get(), CURLSHOPT_SHARE, CURL_LOCK_DATA_DNS);
}

transfer_set::~transfer_set() {
  pools_.clear();
  close(wake_up_);
  close(epoll_);
}

void transfer_set::add(CURL* easy) {
  const auto with_room = std::ranges::find_if(pools_, [](const auto& p) { return p->transfers < pool_size; });
  auto& p = with_room != pools_.end() ? **with_room : *pools_.emplace_back(std::make_unique<pool>(epoll_, pools_.size()));
  ++p.transfers;
  curl_easy_setopt(easy, CURLOPT_PRIVATE, &p);
  curl_easy_setopt(easy, CURLOPT_SHARE, resolved_names_.get());
  curl_multi_add_handle(p.multi, easy);
}

void transfer_set::remove(CURL* easy) {
  void* owner = nullptr;
  curl_easy_getinfo(easy, CURLINFO_PRIVATE, &owner);
  auto& p = *static_cast<pool*>(owner);
  curl_multi_remove_handle(p.multi, easy);
  curl_easy_setopt(easy, CURLOPT_SHARE, static_cast<CURLSH*>(nullptr));
  if (--p.transfers == 0) p.last_used = pool_clock::now();
}

std::vector<transfer_set::ended> transfer_set::advance(std::chrono::milliseconds wait_max) {
  auto now = pool_clock::now();
  while (!pools_.empty() && pools_.back()->transfers == 0 && now - pools_.back()->last_used >= idle_max_) pools_.pop_back();
  auto until = now + std::min(wait_max, idle_max_);
  for (const auto& p : pools_) until = std::min(until, p->due);
  const auto wait_ms = std::max<std::int64_t>(0, std::chrono::ceil<std::chrono::milliseconds>(until - now).count());

  std::array<epoll_event, pool_size> events;
  const auto count = std::max(0, epoll_wait(epoll_, events.data(), static_cast<int>(events.size()), static_cast<int>(wait_ms)));
  std::vector<ended> all_ended;
  for (const auto& e : std::span(events).first(static_cast<std::size_t>(count))) {
    const std::uint64_t source = e.data.u64;
    if (eventfd_t wakes = 0; source == wake_up_event) {
      eventfd_read(wake_up_, &wakes);
      continue;
    }
    // A broken socket is reported as ready, so that libcurl reads or writes it and gets the actual error.
    const bool is_broken = (e.events & (EPOLLERR | EPOLLHUP)) != 0;
    const int ready =
        (is_broken || (e.events & EPOLLIN) != 0 ? CURL_CSELECT_IN : 0) | (is_broken || (e.events & EPOLLOUT) != 0 ? CURL_CSELECT_OUT : 0);
    act(*pools_[source >> pool_index_shift], static_cast<curl_socket_t>(static_cast<std::uint32_t>(source)), ready, all_ended);
  }
  now = pool_clock::now();
  for (const auto& p : pools_) {
    if (p->due > now) continue;
    p->due = pool_clock::time_point::max();
    act(*p, CURL_SOCKET_TIMEOUT, 0, all_ended);
  }
  return all_ended;
}

void transfer_set::wake() { eventfd_write(wake_up_, 1); }

void transfer_set::act(pool& p, curl_socket_t socket, int events, std::vector<ended>& all_ended) {
  int ignored = 0;
  curl_multi_socket_action(p.multi, socket, events, &ignored);
  while (const auto* m = curl_multi_info_read(p.multi, &ignored)) {
    if (m->msg != CURLMSG_DONE) continue;
    all_ended.push_back({m->easy_handle, m->data.result});
    remove(all_ended.back().easy);
  }
}

}  // namespace crema::outbound
