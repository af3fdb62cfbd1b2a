#include "testkit/sim/decision_log.hpp"

#include <algorithm>
#include <stdexcept>
#include <tuple>
#include <utility>

#include "actors/reference/reference_data.hpp"

namespace crema::sim {

namespace {

class logging_lookups final : public lookups {
 public:
  explicit logging_lookups(lookups& real) : real_(real) {}
  reference_rows rows_of(const record_type& state) override {
    const auto rows = real_.rows_of(state);
    results.rows[&state].assign(rows.begin(), rows.end());
    return rows;
  }
  const reference_row* row_with_id(const record_type& state, std::uint64_t id) override {
    const auto* const row = real_.row_with_id(state, id);
    results.single_rows[{&state, id}] = row != nullptr ? *row : reference_row{id, {}};
    return row;
  }
  const reference_row* row_with_key(const record_type& state, std::string_view key) override {
    const auto* const row = real_.row_with_key(state, key);
    results.single_rows[{&state, std::string(key)}] = row != nullptr ? *row : reference_row{};
    return row;
  }
  std::span<const reference_row> search(search_request request) override {
    const auto found = real_.search(request);
    return results.searches.emplace_back(std::move(request), std::vector(found.begin(), found.end())).second;
  }
  std::string random_token() override { return results.tokens.emplace_back(real_.random_token()); }

  logged_decision::lookup_results results;

 private:
  lookups& real_;
};

class logged_lookups final : public lookups {
 public:
  explicit logged_lookups(logged_decision::lookup_results results) : results_(std::move(results)) {}
  reference_rows rows_of(const record_type& state) override { return reference_rows(results_.rows[&state]); }
  const reference_row* row_with_id(const record_type& state, std::uint64_t id) override { return row_named({&state, id}); }
  const reference_row* row_with_key(const record_type& state, std::string_view key) override {
    return row_named({&state, std::string(key)});
  }
  std::span<const reference_row> search(search_request request) override {
    auto& left = results_.searches;
    const auto logged = std::ranges::find(left, request, [](const auto& s) { return s.first; });
    if (logged == left.end()) throw std::runtime_error("it searches for other rows");
    found_ = std::move(logged->second);
    left.erase(logged);
    return found_;
  }
  std::string random_token() override { return used_ < results_.tokens.size() ? results_.tokens[used_++] : std::string(); }

 private:
  const reference_row* row_named(const logged_decision::row_name& name) {
    const auto& row = results_.single_rows[name];
    return row.state ? &row : nullptr;
  }

  logged_decision::lookup_results results_;
  std::vector<reference_row> found_;
  std::size_t used_ = 0;
};

}  // namespace

result<outcome> logged_decision::repeat(const system_declaration& system, const system_settings& settings, const value& on_state,
                                        bool exists, const std::vector<value>& with_replies) const {
  logged_lookups same_lookups(looked_up);
  auto g = inputs;
  g.exists = exists;
  g.settings = &settings;
  g.replies = with_replies;
  g.look_up = &same_lookups;
  return system.contexts[context].handler_of(command.type())->decide(on_state.data(), command.data(), g);
}

result<outcome> decision_log::run_rule(const actors::rule_call& call) {
  auto g = call.inputs;
  logging_lookups logging(*g.look_up);
  g.look_up = &logging;
  auto decided = call.context.handler_of(call.command.type())->decide(call.state.data(), call.command.data(), g);
  // The runtime discards a decision whose lookups were not current.
  const auto* const read = dynamic_cast<const actors::reference_data::reading*>(call.inputs.look_up);
  if (read != nullptr && read->failure()) return decided;
  by_trace_[call.trace.trace_id].push_back({call.context.index,
                                            call.trace.span_id,
                                            call.state,
                                            call.version,
                                            call.command,
                                            {g.now, g.local, g.id, g.exists, nullptr, {}, nullptr, g.principal},
                                            {g.replies.begin(), g.replies.end()},
                                            std::move(logging.results),
                                            decided});
  return decided;
}

const std::vector<logged_decision>& decision_log::of_trace(const trace_context& trace) const {
  static const std::vector<logged_decision> none;
  const auto at = by_trace_.find(trace.trace_id);
  return at == by_trace_.end() ? none : at->second;
}

// An asked command is decided once on arrival, because it need not wait for a lock if it changes nothing. It is decided again only after
// such a wait, so a second decision indicates a conflict.
std::map<std::string, std::uint64_t> decision_log::conflicts(const system_declaration& system) const {
  std::map<std::string, std::uint64_t> all;
  for (const auto& [trace, decisions] : by_trace_) {
    std::map<std::tuple<std::uint16_t, std::uint64_t, std::array<std::uint8_t, 8>>, int> times;
    for (const auto& d : decisions) {
      const auto& context = system.contexts[d.context];
      const auto& command = d.command.type();
      if (d.replies.empty() && ++times[{d.context, d.aggregate_id(), d.span}] == 2 && is_asked_for(system, command) &&
          !context.may_overlap(command))
        ++all[context.name + ": " + std::string(command.name)];
    }
  }
  return all;
}

bool is_asked_for(const system_declaration& system, const record_type& command) {
  return std::ranges::any_of(system.contexts, [&](const auto& asker) { return asker.may_ask(command); });
}

}  // namespace crema::sim
