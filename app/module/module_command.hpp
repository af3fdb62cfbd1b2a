// A command that a module adds to the command line. It talks to a running node, and has the options --url, --token and --json.
#pragma once

#include <functional>
#include <iosfwd>
#include <string>
#include <vector>

#include <crema/serve.hpp>

namespace crema {

struct module_command {
  struct context {
    const std::vector<std::string>& values;  ///< the value of each argument, in the order of `arguments`
    /// Sends a request to the node, and returns the body of the response. A rejection ends the command with the node's reason.
    std::function<std::string(const http_request&)> ask_node;
    /// Sends a GET request without credentials to any URL, and follows no redirect. Returns the status, such as "HTTP 200", or the reason
    /// why the request failed.
    std::function<std::string(const std::string& url)> visit;
    std::ostream& out;
    bool prints_json;
  };

  std::string group, name;  ///< as in `crema GROUP NAME`
  std::string help, footer;
  std::vector<program_command::argument> arguments;
  std::function<int(const context&)> run;  ///< returns the exit code
};

}  // namespace crema
