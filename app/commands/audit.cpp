#include "app/commands/audit.hpp"

#include <iostream>

#include "app/cli/cli.hpp"
#include "http/identity/audit_log.hpp"

namespace crema::commands {

int verify_audit(const std::filesystem::path& file, const std::string& noted) {
  const auto report = identity::verify_audit_log(file, noted);
  if (report.first_invalid_line != 0) {
    std::cout << file.string() << " was changed: line " << report.first_invalid_line
              << " does not match the digest of the line before it.\n";
    return cli::failed;
  }
  if (!noted.empty() && !report.found) {
    std::cout << file.string() << " was replaced: no line in it has the digest " << noted << ".\n";
    return cli::failed;
  }
  std::cout << report.lines << " lines are intact. Keep this digest in another place, and pass it with --noted next time:\n"
            << report.last << '\n';
  return cli::ok;
}

}  // namespace crema::commands
