#include <crema/testing/test_node.hpp>

#include <algorithm>
#include <utility>

#include <crema/testing/given_when_then.hpp>
#include "actors/supervision/services.hpp"
#include "app/client/node_client.hpp"
#include "config/text_formats.hpp"
#include "core/declaration/microservices.hpp"
#include "core/operations/operations.hpp"
#include "recovery/restore/restore.hpp"
#include "storage/backup/directory_store.hpp"
#include "storage/backup/download.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/maintenance/shard_set.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/restore_marks.hpp"
#include "testkit/checked_settings.hpp"
#include "testkit/disk/scratch_disk.hpp"
#include "testkit/service_requests.hpp"
#include "testkit/sim/checks.hpp"
#include "testkit/sim/cluster/standalone_node.hpp"
#include "testkit/sim/node_steps.hpp"
#include "testkit/sim/tokens.hpp"
#include "testkit/sim/transport.hpp"
#include "testkit/simulated_services.hpp"

namespace crema::testing {

using std::chrono::milliseconds;

namespace {

constexpr shard_id test_shards_max = 64;

// A node's data, which outlive its restarts.
struct node_data {
  const tests::temporary_directory directory{scratch_root()};
  shard_id shards = 1;
  std::uint16_t partitions = 2;  // few, because each partition has actors that take time to start
};

actors::runtime_settings runtime_settings_for(const system_declaration& system, const node_options& options, const node_data& data) {
  actors::runtime_settings settings;
  settings.system = defaults_of(system);
  for (const auto& [name, is] : options.settings) {
    check_setting(system, name, is);
    settings.system[name] = is;
  }
  settings.partitions = data.partitions;
  if (!is_time_zone(options.time_zone)) throw failure("Unknown time zone '" + options.time_zone + "'.");
  settings.time_zone = options.time_zone;
  settings.local_time = config::local_time_in(options.time_zone);
  return settings;
}

system_declaration with_formats(system_declaration system) {
  system.formats = config::built_in_formats();
  return system;
}

// Restores the backup into the node's directory. Returns the time of the backup's last record, or nullopt if the backup has no records.
std::optional<timestamp> load_backup(const std::string& directory, const system_declaration& system, node_data& data) try {
  const storage::node_store_options options;
  const tests::temporary_directory work;
  auto files = std::filesystem::path(directory);
  if (storage::has_backup(files)) {
    storage::directory_store objects(std::exchange(files, work.path / "data"), 0);
    const auto timeline = storage::find_backup(objects);
    if (!timeline) throw std::runtime_error("it has no base backup");
    storage::download_backup(objects, *timeline, files, {options, {}, work.path / "objects"});
  }
  const storage::shard_set shards(files);
  std::vector<std::unique_ptr<storage::store>> from;
  while (from.size() < shards.directories().size()) from.push_back(shards.open_source(from.size(), options));
  auto offline = standalone_node::store_options();
  offline.filter_bytes = 0;
  offline.log.skips_log = true;
  std::vector<std::unique_ptr<storage::store>> into(data.shards);
  for (shard_id shard = 0; shard < data.shards; ++shard)
    into[shard] = storage::open_node_store(data.directory.path / storage::name_of_shard(shard), offline);
  storage::data_source source(from);
  source.cut = storage::choose_cut(source, system);
  const auto report = recovery::restore(source, storage::data_target(into), system, 1, {}, [](const std::string&, std::uint64_t) {});
  for (const auto& shard : into) {
    const auto tx = shard->write();
    storage::erase_restore_mark(*tx);
    tx->commit();
  }
  data.partitions = storage::partitions_of(*into.front());
  return report.records > 0 ? std::optional(report.last_time) : std::nullopt;
} catch (const std::runtime_error& e) { throw failure("The backup " + directory + " cannot be opened: " + e.what()); }

http_request json_request(std::string_view method, std::string_view target, std::string_view body) {
  http_request whole{std::string(method), std::string(target), {}, std::string(body)};
  if (!body.empty()) whole.headers.push_back({"Content-Type", "application/json"});
  return whole;
}

}  // namespace

std::string token(const std::vector<std::string>& roles, const std::vector<std::pair<std::string, std::string>>& claims) {
  return sim::token_for(roles, claims);
}

// One running version of the system. After restart_with(), the next version takes over the data, the clock, the delivered notifications
// and the simulated services.
class test_node::running : public standalone_node {
 public:
  running(const system_declaration& system, const node_options& options, std::shared_ptr<const node_data> on)
      : standalone_node(with_formats(system), runtime_settings_for(system, options, *on), on->shards),
        data(std::move(on)),
        secrets(options.secrets),
        time_zone(options.time_zone) {
    for (const auto& [name, all] : secrets) check_secrets(service_named(system, name), all);
  }
  ~running() {
    halt();  // before the simulated services are destroyed
    if (!embedding || embedding->node != this) return;
    embedding->node = nullptr;
    while (embedding->client->run_due()) {}
  }
  running(const running&) = delete;
  running& operator=(const running&) = delete;

  /// Runs the node, and advances virtual time if necessary, until `done` returns true. Returns false if that takes over a virtual minute.
  template <class Done>
  bool run_until(Done done) {
    run_with_services();
    for (int waited_ms = 0; !done() && waited_ms < 60'000; waited_ms += 5) {
      pass_time(milliseconds(5));
      run_with_services();
    }
    if (!fatal_error().empty()) throw failure("The node cannot continue: " + fatal_error());
    return done();
  }
  void run_with_services() {
    do settle();
    while (services->respond() || (feed_ && feed_->run_due()) || (embedding && embedding->client->run_due()));
  }
  // The node polls for its readiness, and batches the watermarks of its shards. Both take time, but no time that a test can see.
  void settle() {
    constexpr milliseconds longest_batch{20};
    run_until_idle();
    if (count() == 1 && facade().ready()) return;
    pass_time_of_loops(longest_batch);
    run_until_idle();
  }
  void halt() {
    if (embedding && embedding->node == this) embedding->client->disconnect();
    feed_.reset();
    kill();
  }
  void connect_client() {
    embedding->node = this;
    embedding->client->connect({facade(), std::bind_front(&running::event_feed, this), nullptr, 1000, time_zone});
  }
  void start_and_recover() {
    services->serve(clock(), secrets);
    for (auto& n : *this) n.transport = services;
    start(data->directory.path, store_options(), settings().seed);
    for (int poll = 0; poll < 10 && !facade().ready(); ++poll) settle();
    if (embedding) connect_client();
    if (!run_until([this] { return facade().ready() && std::ranges::all_of(*this, [](virtual_node& n) { return n.node().ready(); }); }))
      throw failure("The node does not become ready.");
  }

  result<std::uint64_t> ask(std::optional<std::uint64_t> id, const value& command, call_site where) {
    const auto* const receiver = system().receiver_of(command.type());
    if (receiver == nullptr) throw failure("no context of " + system().name + " handles " + std::string(command.type().name), where);
    command_request request;
    request.context = receiver->index;
    request.id = id;
    request.command = command;
    const auto answer = std::make_shared<std::optional<command_response>>();
    facade().ask(std::move(request), [answer](command_response a) { *answer = std::move(a); });
    if (!run_until([&] { return answer->has_value(); }))
      throw failure(to_string(command) + " got no response within one minute of virtual time", where);
    if ((*answer)->rejected) return *(*answer)->rejected;
    return (*answer)->resource.id;
  }

  void switch_context(std::string_view name, bool to_running, call_site where) {
    for (auto& n : *this) {
      const auto answer = std::make_shared<std::optional<std::string>>();
      n.node().run(operations::switch_context{std::string(name), to_running},
                   [answer](const auto& switched) { *answer = switched ? "" : switched.why().detail; });
      if (!run_until([&] { return answer->has_value(); }))
        throw failure(std::string(name) + " was not started or stopped within one minute of virtual time", where);
      if (!(*answer)->empty()) throw failure(**answer, where);
    }
  }

  http_response send(const http_request& whole, const http::server_settings& server, call_site where) {
    sim::transport through(facade(), clock(), ++requests, webhook_dependencies_of((*this)[0].shared().settings.system, secrets), server);
    const auto x = through.send(bytes_of(whole));
    const auto is_answered = [&] {
      through.run_due();
      return x->answer.has_value();
    };
    if (!run_until(is_answered))
      throw failure(whole.method + " " + whole.target + " got no response within one minute of virtual time", where);
    return plain(*x->answer);
  }

  std::uint64_t requests = 0;
  const std::shared_ptr<const node_data> data;
  const std::map<std::string, service_secrets> secrets;
  const std::string time_zone;
  std::shared_ptr<simulated_services> services = std::make_shared<simulated_services>();

  // The client outlives restarts, and may outlive the test node.
  struct client_side {
    running* node = nullptr;
    std::shared_ptr<node_client> client;
  };
  std::shared_ptr<client_side> embedding;

 private:
  feed::event_feed& event_feed() {
    if (feed_) return *feed_;
    const feed::system_source source{&facade(), feeds()};
    feed::feed_settings at_once;
    at_once.linger_ms = at_once.busy_linger_ms = 0;
    return feed_.emplace(
        at_once, std::vector{source}, feed_metrics_, [this] { return clock().steady_ms(); }, false);
  }

  telemetry::metrics feed_metrics_;
  std::optional<feed::event_feed> feed_;
};

test_node::test_node(system_declaration system, const node_options& options) {
  if (options.shards < 1 || options.shards > test_shards_max)
    throw failure("A test node has 1 to " + std::to_string(test_shards_max) + " shards, not " + std::to_string(options.shards) + ".");
  auto data = std::make_shared<node_data>();
  data->shards = total_shards(system, options.shards);
  const auto backed_up = options.backup.empty() ? std::nullopt : load_backup(options.backup, system, *data);
  running_ = std::make_unique<running>(system, options, std::move(data));
  if (const auto start = options.start ? options.start : backed_up) running_->pass_time(milliseconds(start->ms - now().ms));
  running_->start_and_recover();
}

test_node::~test_node() = default;

const system_facade& test_node::facade() const { return running_->facade(); }

std::vector<virtual_node*> test_node::shards() const { return running_->all(); }

result<std::uint64_t> test_node::try_create(const any_record& command, call_site where) { return running_->ask({}, command, where); }

result<std::uint64_t> test_node::try_send(std::uint64_t id, const any_record& command, call_site where) {
  return running_->ask(id, command, where);
}

std::uint64_t test_node::create(const any_record& command, call_site where) {
  const auto id = try_create(command, where);
  if (!id) throw failure(to_string(command) + " was rejected as " + to_string(id.why()), where);
  return *id;
}

void test_node::send(std::uint64_t id, const any_record& command, call_site where) {
  if (const auto done = try_send(id, command, where); !done)
    throw failure(to_string(command) + " to id " + std::to_string(id) + " was rejected as " + to_string(done.why()), where);
}

system_client test_node::client() {
  if (!running_->embedding) {
    const std::weak_ptr side = running_->embedding = std::make_shared<running::client_side>();
    const auto node = [side] { return side.expired() ? nullptr : side.lock()->node; };
    const auto now_us = [node] { return node() != nullptr ? node()->clock().steady_us() : 0; };
    const auto run_until = [node](const std::function<bool()>& done) {
      if (node() != nullptr) node()->run_until(done);
    };
    running_->embedding->client = std::make_shared<node_client>(std::make_shared<node_link>(now_us, run_until), http::server_settings(), 1);
    running_->connect_client();
  }
  return system_client(running_->embedding->client);
}

http_response test_node::request(std::string_view method, std::string_view target, std::string_view json_body, call_site where) {
  return request(json_request(method, target, json_body), where);
}

http_response test_node::request(const http_request& whole, call_site where) { return running_->send(whole, {}, where); }

http_response test_node::request_with(std::string_view bearer_token, std::string_view method, std::string_view target,
                                      std::string_view json_body, call_site where) {
  auto whole = json_request(method, target, json_body);
  if (!bearer_token.empty()) whole.headers.push_back({"Authorization", "Bearer " + std::string(bearer_token)});
  http::server_settings server;
  server.tokens = sim::required_tokens();
  return running_->send(whole, server, where);
}

void test_node::answer_calls(std::string_view service, std::function<std::optional<http_response>(const http_request&)> respond) {
  running_->services->responders[service_named(running_->system(), service).name] = std::move(respond);
}

std::vector<http_request> test_node::calls_to(std::string_view service) const {
  return running_->services->received[service_named(running_->system(), service).name];
}

timestamp test_node::now() const { return running_->clock().wall(); }

// The time step doubles while no timer is due. Short steps let retries with a backoff run on time, and long steps let a year pass quickly.
void test_node::advance(crema::detail::bounded_duration time) {
  auto duration = time.ms();
  for (milliseconds pause(1); duration.count() > 0;) {
    const auto timer = std::max(milliseconds(1), sim::until_next_timer(running_->all()).value_or(milliseconds::max()));
    const auto step = std::min({duration, pause, timer, running_->services->until_next_time_out()});
    running_->pass_time(step);
    running_->run_until([] { return true; });
    duration -= step;
    pause = step == timer ? milliseconds(1) : pause * 2;
  }
}

void test_node::stop_context(std::string_view name, call_site where) { running_->switch_context(name, false, where); }

void test_node::start_context(std::string_view name, call_site where) { running_->switch_context(name, true, where); }

void test_node::crash_and_restart() {
  running_->halt();
  running_->start_and_recover();
}

void test_node::restart_with(system_declaration system, const node_options& options, call_site where) {
  if (options.start || !options.backup.empty() || (options.shards != 1 && total_shards(system, options.shards) != running_->count()))
    throw failure("a restart keeps the clock, the data and the number of shards, so omit the options start, backup and shards", where);
  auto next = std::make_unique<running>(system, options, running_->data);
  for (shard_id shard = 0; shard < next->count(); ++shard) {
    (*next)[shard].clock() = running_->clock();
    (*next)[shard].sink = (*running_)[shard].sink;
  }
  next->services = running_->services;
  next->embedding = running_->embedding;
  running_->halt();
  try {
    next->start_and_recover();
  } catch (const std::exception& e) {
    next.reset();
    running_->start_and_recover();
    throw failure(std::string("the node does not start: ") + e.what(), where);
  }
  running_ = std::move(next);
}

void test_node::verify(call_site where) const {
  const system_settings no_settings;
  const std::vector<sim::request_record> no_requests;
  auto& first = (*running_)[0];
  sim::final_state end{first.system(), no_settings, running_->facade(), *first.disk(), {}, no_requests, first.sink->delivered};
  end.shards = shards();
  for (const auto& shard : *running_) std::ranges::move(sim::read_journal(*shard.disk(), first.system()), std::back_inserter(end.journal));
  sim::violations found;
  for (const auto check : {sim::check_no_dead_letters, sim::check_invariants, sim::check_verify}) check(end, found);
  if (running_->count() == 1) sim::check_reported_invariants(end, found);  // shards exchange amounts only when time passes
  std::string all;
  for (const auto& sentence : found.all()) all.append("\n  ").append(sentence);
  if (!all.empty()) throw failure("the node's data is inconsistent:" + all, where);
}

}  // namespace crema::testing
