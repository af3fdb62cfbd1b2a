#include "testkit/sim/canary.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "core/encoding/json.hpp"
#include "storage/layout/layout.hpp"

namespace crema::sim {

namespace {

using storage::store;
using storage::table;
using storage::wrapping_transaction;
using storage::write_transaction;

constexpr std::array names{
    std::pair{canary::acknowledge_before_commit, std::string_view("acknowledge-before-commit")},
    std::pair{canary::consume_twice, std::string_view("consume-twice")},
    std::pair{canary::decide_on_intent, std::string_view("decide-on-intent")},
    std::pair{canary::show_intent, std::string_view("show-intent")},
    std::pair{canary::read_old_state, std::string_view("read-old-state")},
    std::pair{canary::deny_what_is_there, std::string_view("deny-what-is-there")},
    std::pair{canary::call_before_commit, std::string_view("call-before-commit")},
    std::pair{canary::change_key, std::string_view("change-key")},
    std::pair{canary::change_request, std::string_view("change-request")},
    std::pair{canary::outlive_key, std::string_view("outlive-key")},
    std::pair{canary::answer_before_sync, std::string_view("answer-before-sync")},
    std::pair{canary::forget_names, std::string_view("forget-names")},
    std::pair{canary::cut_damaged_log, std::string_view("cut-damaged-log")},
    std::pair{canary::read_without_asking, std::string_view("read-without-asking")},
    std::pair{canary::vote_after_amnesia, std::string_view("vote-after-amnesia")},
};

struct row_before {
  table where;
  std::string key;
  std::optional<std::string> value;
};
using commit_before = std::vector<row_before>;

// Saves the values that the last commit overwrote.
class remembering_transaction final : public wrapping_transaction {
 public:
  remembering_transaction(std::unique_ptr<write_transaction> below, commit_before& last)
      : wrapping_transaction(std::move(below)), last_(last) {}
  void put(table t, std::string_view key, std::string_view value) override {
    remember(t, key);
    below_->put(t, key, value);
  }
  void erase(table t, std::string_view key) override {
    remember(t, key);
    below_->erase(t, key);
  }
  void commit() override {
    below_->commit();
    last_ = std::move(before_);
  }

 private:
  void remember(table t, std::string_view key) {
    const auto is = below_->get(t, key);
    before_.push_back({t, std::string(key), is ? std::optional<std::string>(*is) : std::nullopt});
  }
  commit_before& last_;
  commit_before before_;
};

class early_acknowledging_disk final : public canary_disk {
 public:
  using canary_disk::canary_disk;
  std::unique_ptr<write_transaction> write() override { return std::make_unique<remembering_transaction>(below_->write(), last_); }
  damage crash() override {
    return [lost = std::exchange(last_, {})](store& data) {
      const auto t = data.write();
      for (auto row = lost.rbegin(); row != lost.rend(); ++row)
        row->value ? t->put(row->where, row->key, *row->value) : t->erase(row->where, row->key);
      t->commit();
    };
  }

 private:
  commit_before last_;
};

// Ignores some deletions from the outbox.
class outbox_leaking_transaction final : public wrapping_transaction {
 public:
  outbox_leaking_transaction(std::unique_ptr<write_transaction> below, std::uint64_t& erased)
      : wrapping_transaction(std::move(below)), erased_(erased) {}
  void erase(table t, std::string_view key) override {
    constexpr std::uint64_t one_in = 8;
    if (t != table::outbox || ++erased_ % one_in != 0) below_->erase(t, key);
  }

 private:
  std::uint64_t& erased_;
};

class outbox_leaking_disk final : public canary_disk {
 public:
  using canary_disk::canary_disk;
  std::unique_ptr<write_transaction> write() override { return std::make_unique<outbox_leaking_transaction>(below_->write(), erased_); }

 private:
  std::uint64_t erased_ = 0;
};

class denying_disk final : public canary_disk {
 public:
  using canary_disk::canary_disk;
  bool may_contain(table t, std::string_view prefix) const noexcept override {
    constexpr std::uint64_t one_in = 4;
    return ++asked_ % one_in != 0 && below_->may_contain(t, prefix);
  }

 private:
  mutable std::uint64_t asked_ = 0;
};

void repeat_calls_for_ever(system_declaration& system) {
  for (auto& context : system.contexts)
    if (context.service)
      for (auto& call : context.service->calls)
        if (call.repeatable_for.count() > 0) call.repeatable_for = std::chrono::years(100);
}

}  // namespace

std::string_view name_of(canary c) noexcept { return names[static_cast<std::size_t>(c)].second; }

std::optional<canary> find_canary(std::string_view name) noexcept {
  const auto found = std::find_if(names.begin(), names.end(), [&](const auto& n) { return n.second == name; });
  return found == names.end() ? std::nullopt : std::optional(found->first);
}

std::vector<std::string> canary_names() {
  std::vector<std::string> all;
  all.reserve(names.size());
  for (const auto& n : names) all.emplace_back(n.second);
  return all;
}

bool needs_files(canary c) noexcept { return c >= canary::answer_before_sync && !needs_cluster(c); }

bool needs_cluster(canary c) noexcept { return c >= canary::read_without_asking; }

bool needs_services(canary c) noexcept { return c >= canary::call_before_commit && c < canary::answer_before_sync; }

bool leaks_intents(canary c) noexcept { return c == canary::decide_on_intent || c == canary::show_intent; }

bool concerns(canary c, const system_declaration& system) {
  // This deliberate bug shows only if several transactions share one participant, and address it by its id.
  const auto is_shared_participant = [&](const context_declaration& context) {
    return context.key_of == nullptr &&
           std::ranges::any_of(context.overlapping, [&](const auto* command) { return is_asked_for(system, *command); });
  };
  if (c == canary::decide_on_intent) return std::ranges::any_of(system.contexts, is_shared_participant);
  return c != canary::deny_what_is_there ||
         std::any_of(system.contexts.begin(), system.contexts.end(), [](const auto& context) { return context.key_of != nullptr; });
}

std::shared_ptr<canary_disk> make_canary_disk(std::shared_ptr<store> below, canary c) {
  switch (c) {
    case canary::acknowledge_before_commit: return std::make_shared<early_acknowledging_disk>(std::move(below));
    case canary::consume_twice: return std::make_shared<outbox_leaking_disk>(std::move(below));
    case canary::deny_what_is_there: return std::make_shared<denying_disk>(std::move(below));
    default: break;
  }
  return std::make_shared<canary_disk>(std::move(below));
}

void break_rules(system_declaration& system, canary c) {
  if (c == canary::outlive_key) repeat_calls_for_ever(system);
}

result<outcome> leaking_intents::run_rule(const actors::rule_call& call) {
  auto& last = last_steps_[{call.context.index, static_cast<std::uint64_t>(call.inputs.id)}];
  const bool leaks =
      canary_ == canary::decide_on_intent && last.after && last.version == call.version && last.trace.trace_id != call.trace.trace_id;
  const auto state = leaks ? last.after : call.state;
  auto decided = log_.run_rule({call.context, state, call.version, call.command, call.inputs, call.trace});
  if (!decided || decided->events.empty() || !is_asked_for(system_, call.command.type())) return decided;
  auto after = call.context.state->copy(state.data());
  storage::fold(call.context, after.get(), decided->events);
  last = {call.version, call.trace, {*call.context.state, std::move(after)}};
  return decided;
}

void leaking_intents::show_in(const std::vector<exchange_ptr>& all) {
  for (; canary_ == canary::show_intent && shown_in_ < all.size() && (all[shown_in_]->answer || all[shown_in_]->cut); ++shown_in_) {
    auto& x = *all[shown_in_];
    for (const auto& [who, step] : last_steps_) {
      const auto& collection = system_.contexts[who.first].resource->collection;
      if (!step.after || !x.answer || x.answer->status != 200 || !x.request.target.starts_with("/" + collection + "?")) continue;
      std::string fields = "{";
      append_json_fields(fields, step.after.type(), step.after.data(), time_format_of(system_));
      auto row = nlohmann::json::parse(fields + "}"), page = nlohmann::json::parse(x.answer->body);
      row["_links"]["self"]["href"] = "/" + collection + "/" + std::to_string(who.second);
      page["_embedded"][collection].push_back(std::move(row));
      x.answer->body = page.dump();
    }
  }
}

result<outcome> stale_reads::run_rule(const actors::rule_call& call) {
  auto& states = states_[{call.context.index, static_cast<std::uint64_t>(call.inputs.id)}];
  const auto current = states.insert_or_assign(call.version, call.state).first;
  const auto decided = call.context.handler_of(call.command.type())->decide(call.state.data(), call.command.data(), call.inputs);
  const bool only_reads = decided && decided->asks.empty() && decided->events.empty() && !decided->has_effects();
  const auto& [version, state] = *(only_reads && call.inputs.replies.empty() && current != states.begin() ? std::prev(current) : current);
  auto inputs = call.inputs;
  inputs.exists = inputs.exists && version > 0;
  return log_.run_rule({call.context, state, version, call.command, inputs, call.trace});
}

}  // namespace crema::sim
