#include "http/handlers/revoked_tokens.hpp"

#include <algorithm>
#include <utility>

#include "core/base/telemetry/log.hpp"

namespace crema::http {

namespace {

// FROZEN: part of the peer protocol. The target does not begin with a slash, so an HTTP client cannot request it.
constexpr const char* revoked_tokens_target = "revoked-tokens";

}  // namespace

void send_revoked_tokens(other_nodes& others, std::string revocations, std::function<void()> done) {
  others.ask_all({"POST", revoked_tokens_target, std::move(revocations), {}},
                 [done = std::move(done)](const auto& /*answers*/) { done(); });
}

std::optional<std::size_t> answers_to_catch_up(const system_facade& cluster) {
  // A drained node is never ready, but it knows the leaders.
  const auto has_leader = [](const auto* facade) { return facade->others()->has_leader(); };
  if (!cluster.ready() && !has_leader(&cluster) && std::ranges::none_of(cluster.shards(), has_leader)) return std::nullopt;
  return cluster.others()->is_only_node() ? 0 : 1;
}

void fetch_revoked_tokens(other_nodes& others, std::optional<std::size_t> answers_needed,
                          const std::shared_ptr<identity::token_verifier>& tokens, std::int64_t now_s, std::function<void()> done) {
  others.ask_all({"GET", revoked_tokens_target, tokens->revoked().digest(now_s), {}},
                 [answers_needed, tokens, now_s, done = std::move(done)](const std::vector<node_response>& answers) {
                   std::size_t answered = 0;
                   for (const auto& a : answers) {
                     if (a.status == 200) tokens->add_revocations(a.body, now_s);
                     if (a.status == 200 || a.status == 204) ++answered;
                   }
                   if (answers_needed && answered >= *answers_needed) tokens->set_behind(false);
                   done();
                 });
}

bool store_revoked_tokens(identity::token_verifier& tokens, std::int64_t now_s) try {
  tokens.store_revocations(now_s);
  return true;
} catch (const std::exception& e) {
  telemetry::log(telemetry::level::error, "the signed-out tokens cannot be stored; check the data directory's disk", {{"error", e.what()}});
  return false;
}

std::optional<node_response> answer_revoked_tokens(const node_request& asked, identity::token_verifier* tokens, std::int64_t now_s) {
  if (asked.target != revoked_tokens_target) return std::nullopt;
  if (tokens != nullptr && asked.method == "POST") {
    tokens->add_revocations(asked.body, now_s);
    store_revoked_tokens(*tokens, now_s);
  }
  if (tokens == nullptr || asked.method == "POST" || asked.body == tokens->revoked().digest(now_s)) return node_response{204, {}, {}, {}};
  return node_response{200, {}, {}, tokens->revoked().lines(now_s)};
}

}  // namespace crema::http
