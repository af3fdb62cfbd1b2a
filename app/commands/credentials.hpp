// `crema certs`, `crema token` and `crema key`: make development certificates, development tokens and API keys. Each function runs its
// command, and returns the exit code. The functions throw std::runtime_error.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "app/cli/cli.hpp"

namespace crema::commands {

int make_certificates(const std::filesystem::path& directory, const std::vector<std::string>& names);
int make_token(const cli::token_options& options);
int make_key(const cli::key_options& options);

}  // namespace crema::commands
