#include "http/handlers/partial_change.hpp"

#include <nlohmann/json.hpp>
#include <string>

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

std::optional<problem> partial_change(const std::vector<result<node_response>>& answers, shard_mask unaffected) {
  std::string done, others;
  bool is_known = true;
  for (std::size_t shard = 0; shard < answers.size(); ++shard) {
    if (unaffected[shard]) continue;
    const auto [outcome, detail] = result_of_shard(answers[shard]);
    is_known = is_known && outcome != completion::unknown;
    if (outcome == completion::done)
      done.append(done.empty() ? "" : ", ").append(std::to_string(shard));
    else
      others.append(" Shard ").append(std::to_string(shard)).append(": ").append(detail);
  }
  if (others.empty() || (done.empty() && is_known)) return std::nullopt;
  if (done.empty()) return problem{problem_code::outcome_unknown, "No shard has confirmed it." + others, {}, 1000};
  return problem{problem_code::partly_done, "It was carried out in these shards: " + done + "." + others, {}, 1000};
}

}  // namespace crema::http
