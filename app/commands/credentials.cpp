#include "app/commands/credentials.hpp"

#include <cstdint>
#include <iostream>

#include "actors/execution/clock.hpp"
#include "cluster/transport/development_certificates.hpp"
#include "http/identity/development_tokens.hpp"
#include "http/identity/machines.hpp"

namespace crema::commands {

int make_certificates(const std::filesystem::path& directory, const std::vector<std::string>& names) {
  cluster::make_development_certificates(directory, names);
  const auto at = [&](const std::string& name) { return (directory / name).string(); };
  const auto own = at(names.front() + ".pem"), key = at(names.front() + "-key.pem");
  std::cout << "Made " << names.size() << (names.size() == 1 ? " certificate" : " certificates") << ". Use the first certificate\n"
            << "  for the HTTP API:         --set http.certificateFile=" << own << " --set http.keyFile=" << key << '\n'
            << "  for a node of a cluster:  --set cluster.certificateFile=" << own << " --set cluster.keyFile=" << key
            << " --set cluster.authorityFile=" << at("authority.pem") << '\n'
            << "Clients must trust " << at("authority.pem") << ". Keep " << at("authority-key.pem") << " secret.\n";
  return cli::ok;
}

int make_token(const cli::token_options& options) {
  constexpr std::int64_t hour_s = 3600;
  const auto now_s = actors::system_clock().wall().ms / 1000;
  const identity::development_claims says{options.roles, options.claims, now_s, now_s + options.hours * hour_s};
  std::cout << identity::make_development_token(options.directory, says) << '\n';
  return cli::ok;
}

int make_key(const cli::key_options& options) {
  constexpr std::int64_t day_s = 86400;
  const auto until_s = options.days == 0 ? 0 : actors::system_clock().wall().ms / 1000 + options.days * day_s;
  const auto key = identity::add_machine(options.file, {options.name, options.roles, options.claims, options.certificate, until_s});
  if (!key.empty()) std::cout << key << '\n';
  return cli::ok;
}

}  // namespace crema::commands
