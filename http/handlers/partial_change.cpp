#include "http/handlers/partial_change.hpp"

#include <nlohmann/json.hpp>
#include <string>

#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"

namespace crema::http {

shard_result result_of_shard(const result<node_response>& answer) {
  if (!answer) return {completion_of(answer.why().kind), answer.why().detail};
  if (answer->status < 300) return {completion::done};
  const auto document = json_or_discarded(answer->body);
  if (!document.is_object()) return {};
  const bool is_certain = document.value("outcome", "") == name_of(completion::not_done);
  return {is_certain ? completion::not_done : completion::unknown, document.value("detail", "")};
}

std::string about_shard(const system_declaration& system, shard_position shard, const std::string& detail) {
  const auto name = capitalized(describe_shard(system, shard));
  return detail.starts_with(name + " ") ? detail : name + ": " + detail;
}

std::optional<problem> partial_change(const system_declaration& system, const std::vector<result<node_response>>& answers,
                                      shard_mask unaffected) {
  std::string done, others;
  bool is_known = true;
  const auto total = static_cast<shard_id>(answers.size());
  for (shard_id shard = 0; shard < total; ++shard) {
    if (unaffected[shard]) continue;
    const auto [outcome, detail] = result_of_shard(answers[shard]);
    is_known = is_known && outcome != completion::unknown;
    if (outcome == completion::done)
      done.append(done.empty() ? "" : ", ").append(std::to_string(shard));
    else if (const auto why = " " + about_shard(system, {shard, total}, detail); !others.ends_with(why))
      others += why;
  }
  if (others.empty() || (done.empty() && is_known)) return std::nullopt;
  if (done.empty())
    return problem{problem_code::outcome_unknown, "No shard has confirmed the change, so its outcome is unknown." + others, {}, 1000};
  const auto where = system.microservices.empty() ? "these shards: " + done : "only a part of the system";
  return problem{problem_code::partly_done, "The change was made in " + where + "." + others, {}, 1000};
}

}  // namespace crema::http
