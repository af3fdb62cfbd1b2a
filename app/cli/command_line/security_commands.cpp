// The commands for credentials and the audit log: certs, token, key and audit.
#include "app/cli/command_line/commands.hpp"
#include "config/text_formats.hpp"

namespace crema::cli {

namespace {

struct security_arguments {
  std::string directory, certificate, noted;
  std::vector<std::string> names, roles, claims;
  std::int64_t hours = 8, days = 0;
};

// Adds the options for the claims of a token or key.
void add_identity_options(security_arguments& args, CLI::App& c) {
  c.add_option("--role", args.roles, "A role: manager, operator, or one that the system names")->required()->allow_extra_args(false);
  c.add_option("--claim", args.claims, "A claim that identifies the principal's own rows: a field name and the value that these rows have")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false)
      ->check([](const std::string& text) { return config::is_assignment(text) ? std::string() : text + " is not NAME=VALUE"; });
}

std::vector<std::pair<std::string, std::string>> claims(const security_arguments& args) {
  std::vector<std::pair<std::string, std::string>> all;
  for (const auto& text : args.claims) all.emplace_back(text.substr(0, text.find('=')), text.substr(text.find('=') + 1));
  return all;
}

void add_certs(command_line& line, security_arguments& args) {
  auto& c = line.add_command(line.root(), "certs", "Create development certificates",
                             [&] { return line.callbacks().make_certificates(args.directory, args.names); });
  c.add_option("DIR", args.directory, "Output directory; its certificate authority is reused, or created if missing")->required();
  c.add_option("NAME", args.names, "Host names, addresses or cluster node names")->required()->check([](const std::string& name) {
    return config::is_host(name) ? std::string() : name + " is neither a host name nor an address";
  });
  c.footer(
      "Examples:\n  crema certs ./certificates localhost\n"
      "  crema serve --set http.certificateFile=certificates/localhost.pem --set http.keyFile=certificates/localhost-key.pem\n"
      "  curl --cacert certificates/authority.pem https://localhost:8080/");
}

void add_token(command_line& line, security_arguments& args) {
  auto& c = line.add_command(line.root(), "token", "Print a development token, without an authorization server", [&] {
    return line.callbacks().make_token({args.directory, args.roles, claims(args), args.hours});
  });
  c.add_option("DIR", args.directory, "Directory of the signing key, which is created on first use. A node needs DIR/tokens.json")
      ->required();
  add_identity_options(args, c);
  c.add_option("--hours", args.hours, "Validity period")->capture_default_str()->check(CLI::Range(1, 87600));
  c.footer(
      "Examples:\n  crema token ./secrets --role customer --claim FIELD=VALUE\n"
      "  crema serve --set security.keysFile=secrets/tokens.json\n"
      "  curl -H \"Authorization: Bearer $(crema token ./secrets --role manager)\" http://127.0.0.1:8080/{collection}");
}

void add_key(command_line& line, security_arguments& args) {
  auto& c = line.add_command(line.root(), "key", "Authorize a program: print an API key for it, or register its certificate", [&] {
    return line.callbacks().make_key({args.directory, args.names.front(), args.roles, claims(args), args.certificate, args.days});
  });
  c.add_option("FILE", args.directory, "The file that lists the machines (security.machinesFile); it stores only the key's digest")
      ->required();
  c.add_option("NAME", args.names, "Name of the machine; replaces an entry of the same name")->required()->expected(1);
  add_identity_options(args, c);
  c.add_option("--certificate", args.certificate, "Common name (CN) of a client certificate to accept instead of a key");
  c.add_option("--days", args.days, "Validity period; unlimited by default")->check(CLI::Range(1, 36500));
  c.footer(
      "A node reads the list when it starts, and on SIGHUP.\n"
      "Examples:\n  crema key machines.json reports --role manager > reports.key\n"
      "  crema serve --set security.machinesFile=machines.json\n"
      "  curl -H \"Authorization: Bearer $(cat reports.key)\" http://127.0.0.1:8080/{collection}");
}

void add_audit(command_line& line, security_arguments& args) {
  auto& group = line.add_group("audit", "Check the audit log of management actions and denied requests");
  auto& c = line.add_command(group, "verify", "Check the audit log for tampering", [&] {
    return line.callbacks().verify_audit(std::filesystem::path(line.settings().get_text("data.directory")) / "logs" / "audit.log",
                                         args.noted);
  });
  c.add_option("--noted", args.noted, "A digest from an earlier run; proves that the log up to that line was not replaced");
  line.add_settings_options(c);
  group.footer("Exit code 1: the log was modified.\nExamples:\n  crema audit verify --data /var/lib/crema");
}

}  // namespace

void add_security_commands(command_line& line) {
  auto& args = line.make_arguments<security_arguments>();
  add_certs(line, args);
  add_token(line, args);
  add_key(line, args);
  add_audit(line, args);
}

}  // namespace crema::cli
