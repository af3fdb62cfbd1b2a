#include "testkit/sim/tokens.hpp"

#include <map>

#include "http/identity/development_tokens.hpp"
#include "http/identity/principal.hpp"
#include "testkit/disk/temporary_directory.hpp"

namespace crema::sim {

namespace {

const std::filesystem::path& key_directory() {
  static const tests::temporary_directory directory;
  return directory.path;
}

}  // namespace

identity::token_settings required_tokens() {
  (void)staff_token();  // the first token generates the key
  identity::token_settings settings;
  settings.keys_file = key_directory() / "tokens.json";
  return settings;
}

const std::string& token_for(const std::vector<std::string>& roles, const std::vector<std::pair<std::string, std::string>>& owned) {
  constexpr std::int64_t year_3000_s = 32'503'680'000;
  static std::map<std::string, std::string> by_subject;
  const auto subject = nlohmann::json(std::pair(roles, owned)).dump();
  auto& token = by_subject[subject];
  if (token.empty()) {
    identity::development_claims claims{roles, owned, 0, year_3000_s};
    // A test may name the subject in its first claim, to have several tokens of one user.
    if (owned.empty() || owned.front().first != "sub") claims.more.emplace_back("sub", subject);
    token = identity::make_development_token(key_directory(), claims);
  }
  return token;
}

const std::string& staff_token() { return token_for({std::string(identity::manager), std::string(identity::operator_role)}); }

}  // namespace crema::sim
