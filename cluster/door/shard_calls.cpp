#include "cluster/door/shard_calls.hpp"

#include <future>
#include <memory>
#include <utility>
#include <vector>

#include "cluster/door/forwarded.hpp"

namespace crema::cluster {

namespace {

enum class call_kind : std::uint8_t { question = 1, answer = 2, refusal = 3 };  // FROZEN

std::string encode_call(call_kind kind, std::uint64_t number, std::string_view body) {
  std::string out;
  out.reserve(1 + wire::varint_bytes_max + body.size());
  out.push_back(static_cast<char>(kind));
  wire::put_varint(out, number);
  out.append(body);
  return out;
}

std::string encode_reply(std::uint64_t number, const result<std::string>& answer) {
  if (answer) return encode_call(call_kind::answer, number, *answer);
  auto out = encode_call(call_kind::refusal, number, {});
  put_rejection(out, answer.why());
  return out;
}

rejection no_replica_answers() {
  return {rejection_kind::overloaded, "No node that has this part of the data answers; ask again.", {}, 1000};
}

}  // namespace

void shard_calls::call(std::string question, reply done) {
  const auto to = parts_.server();
  const auto now_ms = parts_.time.steady_ms();
  std::unique_lock lock(mutex_);
  if (stopped_) return lock.unlock(), done(no_replica_answers());
  const auto number = ++numbers_;
  waiting_.emplace(number, waiting{question, std::move(done), now_ms + time_limit_ms, now_ms, to});
  lock.unlock();
  pass_on(number, to, question);
}

std::string shard_calls::call(std::string question) {
  const auto promised = std::make_shared<std::promise<result<std::string>>>();
  auto coming = promised->get_future();
  call(std::move(question), [promised](result<std::string> answer) { promised->set_value(std::move(answer)); });
  // A node that fails ticks no more.
  if (coming.wait_for(std::chrono::milliseconds(2 * time_limit_ms)) != std::future_status::ready) throw query_refused(no_replica_answers());
  auto answer = coming.get();
  if (!answer) throw query_refused(answer.why());
  return std::move(*answer);
}

void shard_calls::pass_on(std::uint64_t number, const std::string& to, std::string_view question) {
  if (to == parts_.node)
    parts_.serve(question, [this, number](result<std::string> answer) { take(number, std::move(answer)); });
  else if (!to.empty())
    parts_.send(to, encode_call(call_kind::question, number, question));
}

void shard_calls::take(std::uint64_t number, result<std::string> answer) {
  std::unique_lock lock(mutex_);
  const auto at = waiting_.find(number);
  if (at == waiting_.end()) return;  // it was sent twice, or is too late
  if (!answer && answer.why().kind == rejection_kind::stopped) return at->second.sent_to.clear();
  const auto done = std::move(at->second.done);
  waiting_.erase(at);
  lock.unlock();
  done(std::move(answer));
}

void shard_calls::receive(const std::string& node, std::string_view message) {
  wire::reader in(message);
  const auto kind = static_cast<call_kind>(in.byte());
  const auto number = in.varint();
  switch (kind) {
    case call_kind::question:
      return parts_.serve(in.rest(), [this, node, number](const result<std::string>& a) { parts_.send(node, encode_reply(number, a)); });
    case call_kind::answer: return take(number, std::string(in.rest()));
    case call_kind::refusal: return take(number, read_rejection(in));
  }
  throw decode_error("a node sent something that is neither a question nor an answer");
}

void shard_calls::tick() {
  const auto to = parts_.server();
  const auto now_ms = parts_.time.steady_ms();
  std::vector<reply> late;
  std::vector<std::pair<std::uint64_t, std::string>> again;
  {
    const std::lock_guard lock(mutex_);
    for (auto at = waiting_.begin(); at != waiting_.end();) {
      auto& w = at->second;
      if (stopped_ || now_ms >= w.deadline_ms) {
        late.push_back(std::move(w.done));
        at = waiting_.erase(at);
        continue;
      }
      if (w.sent_to != to || now_ms - w.sent_ms >= again_after_ms) {
        w.sent_to = to;
        w.sent_ms = now_ms;
        again.emplace_back(at->first, w.question);
      }
      ++at;
    }
  }
  for (const auto& done : late) done(no_replica_answers());
  for (const auto& [number, question] : again) pass_on(number, to, question);
}

void shard_calls::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
  }
  tick();
}

}  // namespace crema::cluster
