#pragma once

#include <functional>
#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/base/process/mutex.hpp"

struct pg_conn;

namespace crema::postgresql {

/// Returns the connection options that a URL sets, such as "host", or nullopt if libpq cannot read the URL.
std::optional<std::map<std::string, std::string>> options_in(const std::string& url);

/// A libpq connection for one thread. Calls block until they finish or a stop is requested. Every failure throws copy_failed.
class connection {
 public:
  using value = std::optional<std::string>;  ///< nullopt is SQL's NULL
  using rows = std::vector<std::vector<value>>;

  connection() = default;
  ~connection() { close(); }
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;

  /// `url`: postgresql://user@host:port/database?sslmode=verify-full
  void open(const std::string& url, const std::string& password, const std::stop_token& stop);
  void close() noexcept;

  /// Runs `sql`, with `parameters` as the text values of $1, $2 and so on. A statement with parameters is prepared on its first use.
  /// Without parameters, `sql` may contain several statements.
  rows query(const std::string& sql, const std::vector<value>& parameters = {});
  /// Returns the first column of the result. A NULL becomes an empty text.
  std::vector<std::string> texts(const std::string& sql, const std::vector<value>& parameters = {});
  /// Inserts rows into the table `into`. `lines` is in the text format of COPY … FROM STDIN.
  void copy(const std::string& into, const std::string& lines);

 private:
  [[noreturn]] void fail() const;
  const std::string& prepare(const std::string& sql);

  pg_conn* server_ = nullptr;
  std::unordered_map<std::string, std::string> prepared_;  // the names of the prepared statements, by their SQL text
  mutex mutex_;                                            // another thread may shut down the socket to stop a query
  int socket_ GUARDED_BY(mutex_) = -1;
  std::optional<std::stop_callback<std::function<void()>>> on_stop_;
};

}  // namespace crema::postgresql
