// How a node is doing: health, circuit breakers, the supervision tree, contexts, books, and the metrics that are sampled.
#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "actors/reports/reports.hpp"
#include "actors/runtime/services.hpp"
#include "behaviors/core/json.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/tables/layout.hpp"

namespace crema::actors {

using nlohmann::json;

namespace {

// DOWN: what would add to a full one is refused.
json outbox_health(const services& s) {
  json full = json::array();
  for (const auto& c : s.system.contexts)
    if (!s.dispatcher.has_room(c.index)) full.push_back(c.name);
  return {{"status", full.empty() ? "UP" : "DOWN"}, {"full", full}, {"limit", s.settings.outbox_max}};
}

json notifications_health(const services& s) {
  std::uint64_t failing = 0, waiting = 0;
  for (const auto& c : s.contexts) {
    failing += c.failing_receivers;
    waiting += c.waiting_for_receivers;
  }
  return {{"status", "UP"}, {"failingReceivers", failing}, {"waitingForThem", waiting}};
}

// UP all the same: what is wrong is the machine's.
json clock_health(const services& s, const guarded_clock& clock) {
  const auto now = clock.look();
  json j{{"status", "UP"}, {"jumps", now.jumps}};
  if (now.jumps > 0) j["lastJump"] = {{"at", to_iso_text(now.last_jump_at)}, {"byMs", now.last_jump_ms}};
  if (now.machine_off_ms != 0) j["machineOffMs"] = now.machine_off_ms;
  if (const auto ahead = s.last_record_time().ms - clock.wall().ms; ahead > s.settings.clock_jump_min.count()) j["recordsAheadMs"] = ahead;
  return j;
}

json json_of(const std::string& name, const supervision_board::entry& e) {
  json j{{"name", name}, {"state", e.state}, {"restarts", e.restarts}, {"lifetime", "permanent"}};
  if (e.state == "restarting") j["backoffMs"] = e.waits_ms;
  if (!e.last_failure.empty()) j["lastFailure"] = e.last_failure;
  return j;
}

void add_strategy(json& to, const std::vector<std::int64_t>& failures_ms, const runtime_settings& s, std::int64_t now_ms) {
  const auto recent = [&](std::int64_t at_ms) { return now_ms - at_ms < s.restart_period.count(); };
  to["strategy"] = "one_for_one";
  to["intensity"] = s.restart_intensity;
  to["periodMs"] = s.restart_period.count();
  to["restartsInPeriod"] = std::count_if(failures_ms.begin(), failures_ms.end(), recent);
}

// What takes steps back and failed so far. The record of the step tells since when.
json undo_of(const pending_undos::entry& e, const services& shared) {
  json j{{"aggregate", shared.system.contexts[e.subject.context].name + "/" + std::to_string(e.subject.id)},
         {"undo", e.command},
         {"tries", e.tries},
         {"lastError", e.last_error}};
  if (e.next_try_ms > 0) j["nextTryInMs"] = std::max<std::int64_t>(0, e.next_try_ms - shared.time.steady_ms());
  if (const auto step = storage::read_record(*shared.store.read(), e.ref.id.sequence, shared.types)) j["since"] = to_iso_text(step->at);
  return j;
}

json children_of(const std::string& path, const std::map<std::string, supervision_board::entry>& board, const context_status& s) {
  constexpr std::string_view partition = "partition-";
  json children = json::array();
  for (const auto& [below, child] : board) {
    if (!below.starts_with(path + "/")) continue;
    const auto name = below.substr(path.size() + 1);
    auto j = json_of(name, child);
    if (name.starts_with(partition)) j["awake"] = s.active_in[std::stoul(name.substr(partition.size()))].load();
    children.push_back(std::move(j));
  }
  return children;
}

const char* status_of(bool balanced, bool broken) { return balanced ? "balanced" : broken ? "broken" : "pending"; }

json json_of(const book_declaration& book, const book_sums::summary& s, const std::string& context, timestamp broken_before) {
  json differences = json::array();
  for (const auto& d : s.oldest)
    differences.push_back({{"of", aggregate_name(context, d.number)},
                           {"left", d.left},
                           {"right", d.right},
                           {"since", to_iso_text(d.since, time_form::rfc3339)},
                           {"status", status_of(false, d.since.ms < broken_before.ms)}});
  json j{{"name", book.name},
         {"says", book.says},
         {"status", status_of(s.balanced(), s.broken + s.groups_broken > 0)},
         {"left", {{"name", book.left}, {"sum", s.left}}},
         {"right", {{"name", book.right}, {"sum", s.right}}},
         {"open", s.open},
         {"broken", s.broken},
         {"differences", std::move(differences)}};
  if (s.groups > 0) j["groups"] = s.groups;
  return j;
}

}  // namespace

json health_report(const services& shared, const guarded_clock& time, bool recovered) {
  const auto usage = shared.store.usage();
  json contexts = json::object();
  for (const auto& c : shared.system.contexts) contexts[c.name] = shared.contexts[c.index].running ? "UP" : "STOPPED";
  json room{{"status", shared.store.has_room() ? "UP" : "DOWN"},
            {"bytesUsed", usage.bytes_used},
            {"bytesLimit", usage.bytes_limit},
            {"bytesInMemory", usage.memory_bytes},
            {"slowsCommits", usage.slows_commits},
            {"damagedValues", shared.scrub.damaged.load()}};  // what is whole is served all the same
  if (const auto missing = shared.store.short_of(); missing != storage::shortage::none)
    room["shortOf"] = missing == storage::shortage::disk ? "disk" : "mapBytesMax";
  return {{"journal", {{"status", shared.journal.failed() ? "DOWN" : "UP"}, {"queue", shared.journal.depth()}}},
          {"storage", room},
          {"recovery", {{"status", recovered ? "UP" : "DOWN"}, {"chainsToSettle", shared.dispatcher.compensations()}}},
          {"undos", {{"status", shared.undos.stuck() > 0 ? "DOWN" : "UP"}, {"failing", shared.undos.stuck()}}},
          {"outbox", outbox_health(shared)},
          {"notifications", notifications_health(shared)},
          {"clock", clock_health(shared, time)},
          {"contexts", {{"status", "UP"}, {"details", contexts}}}};
}

json circuit_breakers_report(const services& shared) {
  json all = json::object();
  for (const auto& c : shared.system.contexts) {
    const auto& b = shared.contexts[c.index].bulkhead;
    const auto& s = shared.settings_of(c.index).bulkhead;
    all[c.name] = {
        {"state", name_of(b.state.load())},
        {"inFlight", b.in_flight.load()},
        {"queued", b.queued.load()},
        {"window", {{"calls", b.calls.load()}, {"failed", b.window_failed.load()}, {"slow", b.window_slow.load()}}},
        {"total",
         {{"passed", b.passed.load()}, {"refused", b.refused.load()}, {"timedOut", b.timed_out.load()}, {"failed", b.failed.load()}}},
        {"limits",
         {{"maxConcurrent", s.concurrent_max},
          {"maxQueued", s.queued_max},
          {"callTimeoutMs", s.call_timeout.count()},
          {"failureRatePercent", s.failure_rate_percent},
          {"openMs", s.open_time.count()}}}};
    if (const auto o = b.opening.get()) {
      auto& opened = all[c.name]["opened"];
      opened = {{"at", to_iso_text(o->at)}, {"calls", o->window.calls}, {"failed", o->window.failed}, {"slow", o->window.slow}};
      if (!o->last_error.empty()) opened["lastError"] = o->last_error;
    }
  }
  return {{"circuitBreakers", all}};
}

json supervisors_report(const services& shared) {
  const auto board = shared.board.all();
  const auto now = shared.time.steady_ms();
  constexpr std::size_t undos_listed_max = 100;
  const auto failing = shared.undos.failing(undos_listed_max);
  json tree{{"name", "root"}, {"children", json::array()}};
  add_strategy(tree, shared.board.failures_of(""), shared.settings, now);
  for (const auto& [path, e] : board) {
    if (path.find('/') != std::string::npos) continue;
    auto child = json_of(path, e);
    if (const auto* c = shared.system.find_context(path)) {
      const auto& s = shared.contexts[c->index];
      add_strategy(child, shared.board.failures_of(path + "/"), shared.settings, now);
      child["running"] = s.running.load();
      child["awake"] = s.active.load();
      child["mailbox"] = s.mailbox.load();
      child["entityAndChildRestarts"] = s.restarts.load();
      child["children"] = children_of(path, board, s);
      json undos = json::array();
      for (const auto& undo : failing)
        if (undo.subject.context == c->index) undos.push_back(undo_of(undo, shared));
      if (!undos.empty()) child["undos"] = std::move(undos);
    }
    tree["children"].push_back(std::move(child));
  }
  return tree;
}

json contexts_report(const services& shared) {
  json all = json::array();
  for (const auto& c : shared.system.contexts) {
    const auto& s = shared.contexts[c.index];
    const auto* state = !s.running ? "stopped" : s.lanes_closed > 0 ? "starting" : "running";
    all.push_back({{"name", c.name},
                   {"state", state},
                   {"awake", s.active.load()},
                   {"outbox", s.all_waiting()},
                   {"mailbox", s.mailbox.load()},
                   {"restarts", s.restarts.load()},
                   {"deadLetters", s.dead_letters.load()}});
  }
  return all;
}

json books_report(services& shared) {
  constexpr std::size_t differences_listed_max = 20;
  const auto seen = shared.books.look(shared.time.wall(), shared.settings.books_pending, differences_listed_max);
  json books = json::array();
  bool balanced = true, broken = false;
  for (std::size_t i = 0; i < seen.books.size(); ++i) {
    const auto& book = shared.system.books[i];
    books.push_back(json_of(book, seen.books[i], shared.system.contexts[book.context].name, seen.broken_before));
    balanced = balanced && seen.books[i].balanced();
    broken = broken || seen.books[i].broken + seen.books[i].groups_broken > 0;
  }
  const auto committed = shared.journal.durable();
  return {{"status", status_of(balanced, broken)},
          {"upTo", seen.position - 1},
          {"at", seen.at.ms == 0 ? json() : json(to_iso_text(seen.at, time_form::rfc3339))},
          {"behind", committed - std::min(committed, seen.position)},
          {"pendingSeconds", shared.settings.books_pending.count()},
          {"books", std::move(books)}};
}

std::function<void()> metrics_sampler(services& shared, const guarded_clock& time) {
  std::vector<std::function<void()>> samplers;
  const auto gauge = [&](const char* name, const char* help, std::function<double()> read, const telemetry::labels& of = {}) {
    samplers.emplace_back([metric = shared.metrics.make_gauge(name, help, of), read] { metric.set(read()); });
  };
  // Shows as a counter what others count in a number of their own.
  const auto counter = [&](const char* name, const char* help, std::function<double()> read, const telemetry::labels& of = {}) {
    samplers.emplace_back([metric = shared.metrics.make_counter(name, help, of), read, shown = 0.0]() mutable {
      const auto counted = read();
      metric.add(counted - std::exchange(shown, counted));
    });
  };
  const auto value_of = [](const auto& number) { return [&number] { return static_cast<double>(number.load()); }; };

  for (const auto& context : shared.system.contexts) {
    const auto& c = shared.contexts[context.index];
    const telemetry::labels of{{"context", context.name}};
    gauge("crema_context_awake", "Aggregates in memory, by context", value_of(c.active), of);
    gauge("crema_mailbox_depth", "Messages on their way or waiting, by context", value_of(c.mailbox), of);
    gauge(
        "crema_outbox_depth", "Durable messages not consumed yet, by receiving context", [&c] { return c.all_waiting(); }, of);
    counter("crema_restarts_total", "Restarts since the start of the node, by context", value_of(c.restarts), of);
    counter("crema_dead_letters_total", "Messages given up since the start of the node, by context", value_of(c.dead_letters), of);
    gauge("crema_notification_receivers_failing", "Receivers of notifications who could not be told lately", value_of(c.failing_receivers),
          of);
    gauge("crema_notifications_waiting", "Notifications that wait until their receiver is tried again", value_of(c.waiting_for_receivers),
          of);
    gauge("crema_bulkhead_state", "0 closed, 1 open, 2 half open", value_of(c.bulkhead.state), of);
    gauge("crema_bulkhead_in_flight", "Asks being handled", value_of(c.bulkhead.in_flight), of);
    gauge("crema_bulkhead_queued", "Asks waiting for a place", value_of(c.bulkhead.queued), of);
  }
  gauge("crema_awake_aggregates", "Aggregates in memory", value_of(shared.active));
  gauge("crema_journal_queue", "Steps waiting for the journal", [&shared] { return shared.journal.depth(); });
  gauge("crema_undos_failing", "Undos that failed often and are tried again", [&shared] { return shared.undos.stuck(); });
  gauge("crema_requests_in_flight", "Requests being handled", value_of(shared.in_flight));
  const auto usage = std::make_shared<storage::store_usage>();  // read once for all samplers: it asks the file system
  gauge("crema_store_memory_bytes", "What is in the log and not in the data file yet, in memory", [usage] { return usage->memory_bytes; });
  counter("crema_scrubbed_bytes_total", "Stored bytes compared with their checksums", value_of(shared.scrub.bytes));
  counter("crema_scrub_rounds_total", "How often all that is stored was compared", value_of(shared.scrub.rounds));
  gauge("crema_damaged_values", "Stored values that the last scrub found damaged", value_of(shared.scrub.damaged));
  counter("crema_clock_jumps_total", "Jumps of the machine's clock that the node followed", [&time] { return time.look().jumps; });
  counter("crema_store_commits_waited_seconds_total", "Time that commits waited, as the data file could not take as much as came",
          [usage] { return std::chrono::duration<double>(usage->commits_waited).count(); });
  std::vector<telemetry::gauge> broken;  // by book
  for (const auto& b : shared.system.books)
    broken.push_back(shared.metrics.make_gauge("crema_books_broken", "Numbers whose sides of the book differ for longer than a saga takes",
                                               {{"book", b.name}}));

  return [&shared, usage, samplers, broken] {
    try {
      *usage = shared.store.usage();
    } catch (const storage::storage_error&) {  // health says what is wrong with the disk
    }
    for (const auto& sample : samplers) sample();
    const auto books = shared.books.look(shared.time.wall(), shared.settings.books_pending).books;
    for (std::size_t i = 0; i < broken.size(); ++i) broken[i].set(static_cast<double>(books[i].broken + books[i].groups_broken));
  };
}

}  // namespace crema::actors
