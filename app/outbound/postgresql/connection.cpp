#include "app/outbound/postgresql/connection.hpp"

#include <poll.h>
#include <postgresql/libpq-fe.h>
#include <sys/socket.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <thread>

namespace crema::outbound {

namespace {

struct libpq_deleter {
  void operator()(PGresult* r) const noexcept { ::PQclear(r); }
  void operator()(PGconn* s) const noexcept { ::PQfinish(s); }
};
using result_ptr = std::unique_ptr<PGresult, libpq_deleter>;
using connection_ptr = std::unique_ptr<PGconn, libpq_deleter>;

// The server's first line says what; the rest is for those who wrote the statement.
std::string first_line(const char* message) {
  const std::string text = message == nullptr ? "" : message;
  return text.substr(0, text.find('\n'));
}

constexpr int look_for_stop_every_ms = 100;

connection_ptr begin(const std::string& url, const std::string& password) {
  // What stands behind the URL is stronger than it. A server that is gone without a word is noticed.
  const char* const names[] = {"dbname", "password", "application_name", "client_encoding", "keepalives_idle", "tcp_user_timeout", nullptr};
  const char* const values[] = {url.c_str(), password.empty() ? nullptr : password.c_str(), "crema", "UTF8", "10", "20000", nullptr};
  constexpr int url_is_dbname = 1;
  return connection_ptr(::PQconnectStartParams(names, values, url_is_dbname));
}

// It looks up the server's name, which takes as long as the name servers like, and nothing can stop that: so it is left to itself.
connection_ptr begin_beside(const std::string& url, const std::string& password, const std::stop_token& stop) {
  std::packaged_task<connection_ptr()> beginning([url, password] { return begin(url, password); });
  auto begun = beginning.get_future();
  std::thread(std::move(beginning)).detach();
  while (begun.wait_for(std::chrono::milliseconds(look_for_stop_every_ms)) != std::future_status::ready)
    if (stop.stop_requested()) throw copy_failed("the server's name is not found yet");
  return begun.get();
}

}  // namespace

void connection::open(const std::string& url, const std::string& password, const std::stop_token& stop) {
  close();
  server_ = begin_beside(url, password, stop).release();
  await_server(stop);
  {
    const std::lock_guard lock(mutex_);
    socket_ = ::PQsocket(server_);
  }
  on_stop_.emplace(stop, [this] { shut(); });  // at once, where it was told so meanwhile
}

void connection::await_server(const std::stop_token& stop) {
  using std::chrono::steady_clock;
  constexpr std::chrono::seconds limit{10};
  const auto end = steady_clock::now() + limit;
  for (auto wanted = PGRES_POLLING_WRITING; wanted != PGRES_POLLING_OK;) {
    if (::PQstatus(server_) == CONNECTION_BAD || wanted == PGRES_POLLING_FAILED) fail();
    if (stop.stop_requested() || steady_clock::now() > end) throw copy_failed("the server does not answer");
    pollfd socket{::PQsocket(server_), static_cast<short>(wanted == PGRES_POLLING_READING ? POLLIN : POLLOUT), 0};
    if (::poll(&socket, 1, look_for_stop_every_ms) != 0) wanted = ::PQconnectPoll(server_);
  }
}

void connection::close() noexcept {
  on_stop_.reset();
  {
    const std::lock_guard lock(mutex_);
    socket_ = -1;
  }
  ::PQfinish(server_);
  server_ = nullptr;
  prepared_.clear();
}

void connection::shut() noexcept {
  const std::lock_guard lock(mutex_);
  if (socket_ >= 0) ::shutdown(socket_, SHUT_RDWR);
}

void connection::fail() const { throw copy_failed(server_ == nullptr ? "not connected" : first_line(::PQerrorMessage(server_))); }

const std::string& connection::prepare(const std::string& sql) {
  const auto [at, fresh] = prepared_.try_emplace(sql, "s" + std::to_string(prepared_.size()));
  if (fresh && ::PQresultStatus(result_ptr(::PQprepare(server_, at->second.c_str(), sql.c_str(), 0, nullptr)).get()) != PGRES_COMMAND_OK)
    fail();
  return at->second;
}

connection::rows connection::query(const std::string& sql, const std::vector<value>& parameters) {
  std::vector<const char*> texts;
  texts.reserve(parameters.size());
  for (const auto& p : parameters) texts.push_back(p ? p->c_str() : nullptr);
  constexpr int as_text = 0;
  const result_ptr r(parameters.empty() ? ::PQexec(server_, sql.c_str())
                                        : ::PQexecPrepared(server_, prepare(sql).c_str(), static_cast<int>(texts.size()), texts.data(),
                                                           nullptr, nullptr, as_text));
  const auto status = ::PQresultStatus(r.get());
  if (status != PGRES_TUPLES_OK && status != PGRES_COMMAND_OK) fail();
  rows all(static_cast<std::size_t>(::PQntuples(r.get())));
  for (int row = 0; row < ::PQntuples(r.get()); ++row)
    for (int column = 0; column < ::PQnfields(r.get()); ++column)
      all[static_cast<std::size_t>(row)].push_back(
          ::PQgetisnull(r.get(), row, column) != 0
              ? value{}
              : std::string(::PQgetvalue(r.get(), row, column), static_cast<std::size_t>(::PQgetlength(r.get(), row, column))));
  return all;
}

void connection::copy(const std::string& into, const std::string& lines) {
  if (lines.empty()) return;
  if (::PQresultStatus(result_ptr(::PQexec(server_, ("COPY " + into + " FROM STDIN").c_str())).get()) != PGRES_COPY_IN) fail();
  constexpr std::size_t piece = 1U << 20U;
  for (std::size_t at = 0; at < lines.size(); at += piece)
    if (::PQputCopyData(server_, lines.data() + at, static_cast<int>(std::min(piece, lines.size() - at))) != 1) fail();
  if (::PQputCopyEnd(server_, nullptr) != 1) fail();
  std::optional<std::string> why;
  while (const result_ptr r{::PQgetResult(server_)})
    if (::PQresultStatus(r.get()) != PGRES_COMMAND_OK) why = first_line(::PQresultErrorMessage(r.get()));
  if (why) throw copy_failed(*why);
}

}  // namespace crema::outbound
