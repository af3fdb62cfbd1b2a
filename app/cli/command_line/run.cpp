#include "app/cli/cli.hpp"

#include <sstream>

#include "app/cli/command_line/command_line.hpp"

namespace crema::cli {

bool is_command(const std::string& word, const actions& callbacks) {
  std::ostringstream unused;
  return command_line(callbacks, unused, unused).has_command(word);
}

int run(int argc, const char* const* argv, const actions& callbacks, std::ostream& out, std::ostream& err) {
  return command_line(callbacks, out, err).run(argc, argv);
}

}  // namespace crema::cli
