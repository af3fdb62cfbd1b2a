// The file of --state: a log of the sandbox's inputs. Replaying it restores payments, idempotency keys and everything that is pending.
// The first line names the format. Each further line is a JSON array: the real time, the kind of input, and its data.
#pragma once

#include <fstream>
#include <string>

#include "tools/sandbox/sandbox.hpp"

namespace crema::sim {

class state_file {
 public:
  /// Replays the file into a new sandbox, or creates the file. An empty path keeps nothing. Throws std::runtime_error.
  state_file(const std::string& path, sandbox& target);

  /// Each of the following functions logs an input, and then applies that input to the sandbox at the current time.
  void start(const nlohmann::json& run);
  void handle(const http_request& r, const reply::callback& done);
  void complete_delivery(std::uint64_t id, unsigned status);

  void advance_to_now();

 private:
  void replay(const std::string& path);
  void append(const char* kind, const nlohmann::json& data);

  sandbox& sandbox_;
  std::ofstream file_;
};

}  // namespace crema::sim
