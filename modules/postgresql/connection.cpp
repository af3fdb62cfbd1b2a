#include "modules/postgresql/connection.hpp"

#include <postgresql/libpq-fe.h>
#include <sys/socket.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <iterator>
#include <memory>
#include <thread>

#include "core/ports/view_copy.hpp"

namespace crema::postgresql {

namespace {

struct libpq_deleter {
  void operator()(PGresult* r) const noexcept { ::PQclear(r); }
  void operator()(PGconn* s) const noexcept { ::PQfinish(s); }
};
using result_ptr = std::unique_ptr<PGresult, libpq_deleter>;
using connection_ptr = std::unique_ptr<PGconn, libpq_deleter>;

// Returns the first line of a PostgreSQL error message, which states the error. The other lines have details that only help the author of
// the SQL statement.
std::string first_line(const char* message) {
  const std::string text = message == nullptr ? "" : message;
  return text.substr(0, text.find('\n'));
}

constexpr int stop_poll_interval_ms = 100;

// Only this blocking form of connecting goes on to the URL's next host when a host is silent.
connection_ptr connect_to(const std::string& url, const std::string& password) {
  // The URL, which is "dbname", overrides the parameters before it, and is overridden by those after it. The keepalive and the timeout
  // detect a server that has silently disappeared.
  const char* const names[] = {"connect_timeout", "dbname",          "password",         "application_name",
                               "client_encoding", "keepalives_idle", "tcp_user_timeout", nullptr};
  const char* const values[] = {"10", url.c_str(), password.empty() ? nullptr : password.c_str(), "crema", "UTF8", "10", "20000", nullptr};
  constexpr int url_is_dbname = 1;
  return connection_ptr(::PQconnectdbParams(names, values, url_is_dbname));
}

// Connecting may take long and cannot be cancelled, so it runs on a thread that can be abandoned.
connection_ptr connect_in_background(const std::string& url, const std::string& password, const std::stop_token& stop) {
  std::packaged_task<connection_ptr()> beginning([url, password] { return connect_to(url, password); });
  auto begun = beginning.get_future();
  std::thread(std::move(beginning)).detach();
  while (begun.wait_for(std::chrono::milliseconds(stop_poll_interval_ms)) != std::future_status::ready)
    if (stop.stop_requested()) throw copy_failed("stopped while connecting to the PostgreSQL server");
  return begun.get();
}

}  // namespace

std::optional<std::map<std::string, std::string>> options_in(const std::string& url) {
  const std::unique_ptr<PQconninfoOption, decltype(&::PQconninfoFree)> all(::PQconninfoParse(url.c_str(), nullptr), ::PQconninfoFree);
  if (!all || !(url.starts_with("postgresql://") || url.starts_with("postgres://"))) return std::nullopt;
  std::map<std::string, std::string> given;
  for (const auto* option = all.get(); option->keyword != nullptr; ++option)
    if (option->val != nullptr) given.emplace(option->keyword, option->val);
  return given;
}

void connection::open(const std::string& url, const std::string& password, const std::stop_token& stop) {
  close();
  server_ = connect_in_background(url, password, stop).release();
  if (::PQstatus(server_) != CONNECTION_OK) fail();
  {
    const lock_guard lock(mutex_);
    socket_ = ::PQsocket(server_);
  }
  on_stop_.emplace(stop, [this] {  // runs at once if a stop was already requested
    const lock_guard lock(mutex_);
    if (socket_ >= 0) ::shutdown(socket_, SHUT_RDWR);
  });
}

void connection::close() noexcept {
  on_stop_.reset();
  {
    const lock_guard lock(mutex_);
    socket_ = -1;
  }
  ::PQfinish(server_);
  server_ = nullptr;
  prepared_.clear();
}

connection::rows connection::query(const std::string& sql, const std::vector<value>& parameters) {
  std::vector<const char*> arguments;
  arguments.reserve(parameters.size());
  for (const auto& p : parameters) arguments.push_back(p ? p->c_str() : nullptr);
  constexpr int as_text = 0;
  const result_ptr r(parameters.empty() ? ::PQexec(server_, sql.c_str())
                                        : ::PQexecPrepared(server_, prepare(sql).c_str(), static_cast<int>(arguments.size()),
                                                           arguments.data(), nullptr, nullptr, as_text));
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

std::vector<std::string> connection::texts(const std::string& sql, const std::vector<value>& parameters) {
  std::vector<std::string> column;
  std::ranges::transform(query(sql, parameters), std::back_inserter(column), [](const auto& row) { return row.front().value_or(""); });
  return column;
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

void connection::fail() const {
  throw copy_failed(server_ == nullptr ? "not connected to the PostgreSQL server" : first_line(::PQerrorMessage(server_)));
}

const std::string& connection::prepare(const std::string& sql) {
  const auto [at, fresh] = prepared_.try_emplace(sql, "s" + std::to_string(prepared_.size()));
  if (fresh && ::PQresultStatus(result_ptr(::PQprepare(server_, at->second.c_str(), sql.c_str(), 0, nullptr)).get()) != PGRES_COMMAND_OK)
    fail();
  return at->second;
}

}  // namespace crema::postgresql
