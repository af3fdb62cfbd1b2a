// An in-memory system facade with one aggregate and one view, for the HTTP tests.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <nlohmann/json.hpp>
#include <string>
#include <thread>
#include <vector>

#include <crema/system_builder.hpp>
#include "core/base/telemetry/span_excerpt.hpp"
#include "core/operations/operations.hpp"
#include "core/ports/system_facade.hpp"
#include "core/queries/row_order.hpp"
#include "core/reports/health_report.hpp"

namespace fake {

using namespace crema;

enum class cup_status : std::uint8_t { ordered, canceled };
constexpr auto texts(cup_status) { return one_of("Ordered", "OrderCanceled"); }

struct cup {
  static constexpr std::string_view type_name = "cup";
  std::string phone_number;
  std::int64_t qty = 0;
  cup_status status = cup_status::ordered;
  static std::vector<field_spec> fields() {
    return {field<&cup::phone_number>("phoneNumber"), field<&cup::qty>("qty"), field<&cup::status>("status")};
  }
};

/// A row of the view: the same cup as its customer sees it.
struct my_cup {
  static constexpr std::string_view type_name = "my_cup";
  std::string phone_number;
  std::int64_t qty = 0;
  static std::vector<field_spec> fields() { return {field<&my_cup::phone_number>("phoneNumber"), field<&my_cup::qty>("qty")}; }
};
struct place_cup {
  static constexpr std::string_view type_name = "place_cup";
  std::string phone_number;
  std::int64_t qty = 0;
  static std::vector<field_spec> fields() {
    return {field<&place_cup::phone_number>("phoneNumber").mandatory(), field<&place_cup::qty>("qty").mandatory().at_least(1)};
  }
};
struct cancel_cup {
  static constexpr std::string_view type_name = "cancel_cup";
  std::string reason;
  static std::vector<field_spec> fields() { return {field<&cancel_cup::reason>("reason")}; }
};
struct drop_cup {
  static constexpr std::string_view type_name = "drop_cup";
  static std::vector<field_spec> fields() { return {}; }
};
struct cup_placed {
  static constexpr std::string_view type_name = "CupPlaced";
  std::string phone_number;
  static std::vector<field_spec> fields() { return {field<&cup_placed::phone_number>("phoneNumber")}; }
};
inline result<outcome> decide(const cup&, const place_cup&, const given&) { return nothing(); }
inline result<outcome> decide(const cup&, const cancel_cup&, const given&) { return nothing(); }
inline result<outcome> decide(const cup&, const drop_cup&, const given&) { return nothing(); }
inline void evolve(cup& s, const cup_placed& e) { s.phone_number = e.phone_number; }

inline system_declaration make_system() {
  system_builder b("fake");
  b.context<cup>("cup", "cup", "cups")
      .handles<place_cup, cancel_cup, drop_cup>()
      .records<cup_placed>()
      .on_create<place_cup>()
      .on_status<cancel_cup>("OrderCanceled")
      .on_remove<drop_cup>()
      .finder("findByPhoneNumber", &cup::phone_number);
  b.view<my_cup>("cup", "mycup", "mycups").plain_finder("findByPhoneNumber", &my_cup::phone_number);
  return std::move(b).build();
}

class facade : public shard_facade {
 public:
  enum class mode { answer, on_thread, hold, reject };

  ~facade() override {
    for (auto& t : threads_) t.join();
  }

  const system_declaration& system() const noexcept override { return declared; }

  void import_lines(line_run, run_handler done) override { done({.rejected = rejection::stopped("This facade imports nothing.")}); }
  void find_imported(line_range, checksums_handler done) override { done(std::vector<line_checksum>()); }

  void ask(command_request r, response_handler on_answer) override {
    if (on_ask) on_ask();
    std::unique_lock lock(mutex_);
    asked.push_back(r);
    if (how == mode::hold) {
      held.emplace_back(std::move(r), std::move(on_answer));
      arrived_.notify_all();
      return;
    }
    auto answer = execute_action(r);
    if (how == mode::on_thread) {
      threads_.emplace_back([on_answer = std::move(on_answer), answer = std::move(answer)] { on_answer(answer); });
      return;
    }
    lock.unlock();
    on_answer(std::move(answer));
  }

  /// Waits until `n` asks are held.
  bool wait_held(std::size_t n) {
    std::unique_lock lock(mutex_);
    return arrived_.wait_for(lock, std::chrono::seconds(5), [&] { return held.size() >= n; });
  }
  void release() {
    std::vector<std::pair<command_request, response_handler>> all;
    std::vector<command_response> answers;
    {
      const std::lock_guard lock(mutex_);
      all.swap(held);
      for (const auto& [r, h] : all) answers.push_back(execute_action(r));
    }
    for (std::size_t i = 0; i < all.size(); ++i) all[i].second(answers[i]);
  }

  std::optional<stored_row> get(collection_ref, std::uint64_t id) const override {
    const std::lock_guard lock(mutex_);
    ++rows_read;
    const auto at = rows.find(id);
    return at == rows.end() ? std::nullopt : std::optional(at->second);
  }
  result<page> list(collection_ref, const page_request& p) const override {
    if (on_list) on_list();
    if (too_slow) throw query_rejected({rejection_kind::overloaded, "It took too long; ask again.", {}, 1000});
    return cut([](const cup&) { return true; }, p);
  }
  result<page> find(collection_ref from, const finder_declaration&, const std::vector<scalar>& arguments,
                    const page_request& p) const override {
    const auto phone = std::string(std::get<std::string_view>(arguments.at(0)));
    auto found = cut([&](const cup& c) { return c.phone_number == phone; }, p);
    found.complete = found.complete && found.total <= p.scan_limit;
    if (from.view)
      for (auto& r : found.rows) r.row = value::of(my_cup{phone, r.row.as<cup>()->qty});
    return found;
  }
  std::string_view timeline() const noexcept override { return "00000000000feed1"; }
  std::uint64_t next_offset() const override {
    const std::lock_guard lock(mutex_);
    return log.empty() ? 1 : log.back().offset + 1;
  }
  event_page events(const event_query& q) const override {
    if (on_events) on_events(q);
    const std::lock_guard lock(mutex_);
    event_page found;
    found.next = q.from;
    found.at_end = true;
    std::uint32_t seen = 0;
    for (const auto& e : log) {
      if (e.offset < q.from || (q.id && e.id != *q.id)) continue;
      if (found.events.size() == q.limit || seen++ == q.scan_limit) {
        found.at_end = false;
        return found;
      }
      found.events.push_back(e);
      found.next = e.offset + 1;
    }
    return found;
  }
  std::unique_ptr<subscription> subscribe(std::function<void()> wake) override {
    struct ended final : subscription {};
    const std::lock_guard lock(mutex_);
    wakes.push_back(std::move(wake));
    return std::make_unique<ended>();
  }

  std::span<shard_facade* const> shards() const noexcept override { return parts; }
  std::vector<shard_facade*> parts;
  bool may_lag() const noexcept override { return lags; }
  void await_linearizable(std::function<void(std::optional<rejection>)> go) override {
    ++awaited;
    if (has_majority) go(std::nullopt);
  }

  bool queries_wait(const query_scope&) const noexcept override { return is_remote; }

  bool lags = false, is_remote = false;
  std::atomic<bool> has_majority{true};
  std::atomic<int> awaited{0};
  bool too_slow = false;
  bool is_ready = true;
  bool ready() const noexcept override { return is_ready; }
  bool live() const noexcept override { return injected.empty() || injected.back().kind != "zombie"; }
  std::vector<condition> conditions;
  health_report health() const override { return {{{"journal", nlohmann::json::object()}}, conditions}; }
  nlohmann::json cluster_status() const override { return nullptr; }
  void perform(operations::any_call call) override {
    std::visit([this](const auto& one) { one.done(answer(one.operation)); }, call.of);
  }
  template <class Operation>
  operations::outcome<Operation> answer(const Operation&) {
    if constexpr (std::is_void_v<typename Operation::response>)
      return std::nullopt;
    else
      return typename Operation::response();
  }
  std::vector<reports::fault> answer(const operations::list_faults&) { return injected; }
  reports::invariants answer(const operations::show_invariants&) { return {.status = "satisfied"}; }
  reports::active_actors answer(const operations::list_actors& asked) { return {.more = asked.id}; }
  reports::context_state answer(const operations::switch_context& asked) { return {asked.name, asked.running ? "running" : "stopped"}; }
  rejection answer(const operations::change_node&) { return rejection::not_found("This node is standalone."); }
  nlohmann::json traces(std::string_view) const override { return nlohmann::json::array(); }
  std::unique_ptr<causal_tree_draft> answer(const operations::trace_causes& asked) {
    const auto id = asked.id;
    struct without_steps final : causal_tree_draft {
      const telemetry::span_query& query_for_other_nodes() const noexcept override { return query; }
      bool set_remote_spans(std::vector<telemetry::span_excerpt>) override { return false; }
      std::optional<reports::causal_tree> write() const override { return tree; }

      telemetry::span_query query;
      std::optional<reports::causal_tree> tree;
    };
    const std::lock_guard lock(mutex_);
    auto draft = std::make_unique<without_steps>();
    if (rows.contains(id)) draft->tree = reports::causal_tree{"cup/" + std::to_string(id)};
    return draft;
  }
  reports::locks answer(const operations::list_locks& asked) { return {.more = asked.context ? 1U : 0U}; }
  reports::outbox answer(const operations::list_outbox& asked) { return {.more = asked.filter.context ? 1 : 0}; }
  std::optional<rejection> answer(const operations::resolve_call& asked) {
    resolved_with.push_back(asked.given);
    return std::nullopt;
  }
  result<nlohmann::json> answer(const operations::run_settlement_step&) { return reports::write(reports::losses()); }
  barrier_report answer(const operations::probe_barrier&) { return {.end = 1}; }
  reports::backlog_change answer(const operations::change_backlog& asked) {
    backlog_changes.push_back(asked.change);
    return {asked.change.is_dry_run};
  }
  result<reports::fault> answer(const operations::add_fault& asked) {
    if (!asked.fields.contains("kind")) return rejection::invalid("kind", "Field 'kind' is required.");
    auto& added = injected.emplace_back(reports::read<reports::fault>(asked.fields));
    added.id = ++last_fault;
    return added;
  }
  reports::removed_faults answer(const operations::remove_faults& asked) {
    return {std::erase_if(injected, [&](const reports::fault& f) { return !asked.id || f.id == *asked.id; })};
  }
  std::string metrics() const override { return "up 1\n"; }
  void backup(const backup_request&, std::function<void(std::optional<rejection>)> done) override { done(std::nullopt); }

  /// Adds a cup as if it had been ordered.
  std::uint64_t put(std::string phone, std::int64_t qty) {
    std::vector<std::function<void()>> woken;
    const auto id = [&] {
      const std::lock_guard lock(mutex_);
      woken = wakes;
      return add({std::move(phone), qty, cup_status::ordered});
    }();
    for (const auto& w : woken) w();
    return id;
  }

  void commit_event_of(std::uint64_t id) {
    std::unique_lock lock(mutex_);
    log.push_back({log.size() + 1, 0, id, {}, {}, value::of(cup_placed{})});
    const auto woken = wakes;
    lock.unlock();
    for (const auto& w : woken) w();
  }

  system_declaration declared = make_system();
  mutable std::atomic<int> rows_read{0};
  mode how = mode::answer;
  std::function<void()> on_ask;                       ///< called first, on the caller's thread
  std::function<void(const event_query&)> on_events;  ///< called first, on the reading thread
  std::function<void()> on_list;                      ///< the same
  std::vector<reports::fault> injected;
  std::uint64_t last_fault = 0;
  std::vector<backlog_change> backlog_changes;
  std::vector<std::optional<http_response>> resolved_with;
  rejection next_rejection = rejection::conflict("no");
  bool replayed = false;
  std::vector<command_request> asked;
  std::vector<std::pair<command_request, response_handler>> held;
  std::map<std::uint64_t, stored_row> rows;
  std::vector<stored_event> log;
  std::vector<std::function<void()>> wakes;
  mutable page_request last_page;

 private:
  template <class Matches>
  page cut(Matches matches, const page_request& p) const {
    const std::lock_guard lock(mutex_);
    last_page = p;
    std::vector<stored_row> all;
    for (const std::pair<const std::uint64_t, stored_row>& entry : rows)
      if (matches(*entry.second.row.as<cup>())) all.push_back(entry.second);
    for (const auto& f : p.filters)
      std::erase_if(all, [&](const auto& r) { return !f.accepts(r.row.type().fields[f.field].get(r.row.data())); });
    // Behaves like a large shard without indexes.
    const row_order order(p.sort);
    auto wanted = p;
    if (order.is_by_creation()) wanted.sort = order.by_id().keys();
    auto found = select_page(std::move(all), wanted);
    found.complete = p.scan_limit == page_request().scan_limit || (p.filters.empty() && !order.keys().front().field);
    found.is_counted = found.total <= p.count_limit;
    return found;
  }
  std::uint64_t add(cup c) {
    const auto id = rows.size() + 1;
    log.push_back({log.size() + 1, 0, id, timestamp{1611025319000}, {}, value::of(cup_placed{c.phone_number})});
    rows[id] = {id, 1, value::of(std::move(c))};
    return id;
  }
  command_response execute_action(const command_request& r) {
    command_response answer;
    answer.replayed = replayed;
    if (how == mode::reject) {
      answer.rejected = next_rejection;
      return answer;
    }
    if (const auto* place = r.command.as<place_cup>()) {
      answer.resource = rows[add({place->phone_number, place->qty, cup_status::ordered})];
      return answer;
    }
    const auto at = rows.find(*r.id);
    if (at == rows.end()) {
      answer.rejected = rejection::not_found("There is no such cup.");
      return answer;
    }
    if (r.expected_version && *r.expected_version != at->second.version) {
      answer.rejected = rejection{rejection_kind::stale, "Changed meanwhile.", {}, 0};
      return answer;
    }
    if (const auto* f = changed_since(r.read_only, at->second.row.data())) {
      answer.rejected = rejection::invalid(std::string(f->name), "Not so any more.");
      return answer;
    }
    auto changed = *at->second.row.as<cup>();
    changed.status = cup_status::canceled;
    at->second = {at->first, at->second.version + 1, value::of(std::move(changed))};
    answer.resource = at->second;
    return answer;
  }

  mutable std::mutex mutex_;
  std::condition_variable arrived_;
  std::vector<std::thread> threads_;
};

}  // namespace fake
