#include "cluster/replica.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/kv/directory/marker_file.hpp"
#include "storage/kv/directory/not_current.hpp"
#include "storage/kv/logged/logged_store.hpp"
#include "storage/node_store.hpp"
#include "storage/tables/timeline.hpp"
#include "storage/write_set.hpp"

namespace crema::cluster {

namespace {

namespace fs = std::filesystem;
using storage::log_entry;
using storage::storage_errc;
using storage::storage_error;
using storage::table;

constexpr std::string_view row_key = "replica", identity_key = "replica.identity";  // FROZEN
constexpr std::uint64_t fetched_bytes = 4ULL << 20U, fetched_segments = 1;          // how much of the log one fetch() reads

storage::entry_kind kind_of(const entry& e) {
  return e.kind == entry_kind::members ? storage::entry_kind::members : storage::entry_kind::changes;
}
entry entry_of(const log_entry& e) {
  return {e.index, e.term, e.kind == storage::entry_kind::members ? entry_kind::members : entry_kind::data, std::string(e.payload)};
}

replica_dependencies with_node_log(replica_dependencies parts) {
  parts.storage = storage::with_node_log(std::move(parts.storage), parts.directory);
  return parts;
}

// Whether the state belongs to a replica that is still waiting for its first snapshot, and therefore has no data.
bool has_never_joined(const storage::snapshot& now) {
  const auto row = now.get(table::applied, row_key);
  return row && decode<replica_row>(*row).cluster == 0;
}

bool is_corruption(const std::exception& e) {
  const auto* const of_store = dynamic_cast<const storage_error*>(&e);
  return of_store != nullptr && of_store->code() == storage_errc::corrupt;
}

struct found_replica {
  storage::state_position place;
  replica_row row;
  replica_identity identity;
  ballot last_ballot = {};
  std::vector<entry> entries = {};  // the log entries that follow the applied state
};

std::optional<found_replica> find_replica(const replica_dependencies& parts, storage::store& state) {
  auto now = state.read();
  const auto place = storage::read_state_position(*now);
  const auto row = now->get(table::applied, row_key), identity = now->get(table::applied, identity_key);
  if (!place || place->stream == storage::no_stream || !row || !identity) return std::nullopt;
  found_replica found{*place, decode<replica_row>(*row), decode<replica_identity>(*identity)};
  now.reset();
  const auto stream = storage::resume_stream(state, found.place, parts.directory, parts.storage);
  if (stream ? stream->note.empty() : found.row.cluster == 0 || place->closed)
    return std::nullopt;  // no replica here: the log has no stored vote, or is missing but was not needed
  if (!stream)
    throw storage_error(storage_errc::corrupt,
                        "The data in " + parts.directory.string() +
                            " is incomplete: its log is missing. If the directory is a copy from another node, copy that node's "
                            "`log` directory into it. Otherwise its latest changes are lost" +
                            storage::recovery_advice());
  found.last_ballot = decode<ballot>(stream->note);
  for (const auto& e : stream->entries) found.entries.push_back(entry_of(e.view()));
  return found;
}

// An offline command opens the data without Raft. If the state was not closed cleanly afterwards, this function applies the remaining log
// entries and closes the state. Throws storage_error if the log is missing.
void close_state_without_replica(const replica_dependencies& parts, std::shared_ptr<storage::store> state) {
  if (const auto place = storage::read_state_position(*state->read()); place && !place->closed)
    storage::make_logged_store(std::move(state), storage::log_directory_of(parts.directory), parts.storage).reset();
}

// Creates a new log stream for a replica that is its shard's only member. Such a replica needs no log after a clean stop, so its log may
// have been deleted, or replaced by an offline command. It has never voted for another replica, so it can safely keep its id. Returns false
// if the state does not belong to an only member.
bool begin_stream_of_only_member(const replica_dependencies& parts, const std::shared_ptr<storage::store>& state) {
  auto now = state->read();
  const auto row = read_replica_row(*now);
  const auto identity = now->get(table::applied, identity_key);
  if (!row || !identity || storage::is_backup(*now) || !is_only_member(row->configuration, decode<replica_identity>(*identity).id))
    return false;
  now.reset();
  close_state_without_replica(parts, state);
  const auto index = storage::read_state_position(*state->read()).value().index;
  auto& log = *parts.storage.node_log;
  log.discard(storage::log_directory_of(parts.directory));
  const auto stream = log.add_stream(index, {encode(ballot{row->term, 0, index}), {}});
  const auto tx = state->write();
  storage::put_state_position(*tx, storage::state_position::in(stream, index));
  tx->commit();
  return true;
}

// Commits `tx`, which makes this replica the only member of a cluster whose replicas were all lost.
//
// The new term and index must exceed those of the lost replicas, so they are derived from the time. The term is at least the time in
// milliseconds, and the index is at least the time in microseconds. No cluster holds elections or appends entries that fast. In case the
// clock is wrong, the new values also exceed the stored term and index by at least `terms_skipped` and `entries_skipped`.
void commit_successor(const replica_dependencies& parts, storage::write_transaction& tx, const replica_row& before) {
  constexpr std::uint64_t terms_skipped = 1000, entries_skipped = 1'000'000;
  const auto now_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(parts.started_at.ms, 0));
  const auto index = std::max(storage::read_state_position(tx).value().index + entries_skipped, now_ms * 1000);
  const auto term = std::max(before.term + terms_skipped, now_ms);
  const auto log = with_node_log(parts).storage.node_log;
  log->discard(storage::log_directory_of(parts.directory));
  storage::put_state_position(tx, storage::state_position::in(log->add_stream(index, {encode(ballot{term, 0, index}), {}}), index));
  tx.put(table::applied, row_key, encode(replica_row{term, {{parts.consensus.id}}, before.cluster}));
  tx.put(table::applied, identity_key, encode(replica_identity{parts.consensus.id}));
  tx.commit();
}

}  // namespace

std::optional<replica_row> read_replica_row(const storage::snapshot& state) {
  const auto row = state.get(table::applied, row_key);
  return row ? std::optional(decode<replica_row>(*row)) : std::nullopt;
}

bool has_joined_cluster(const storage::snapshot& state) { return state.get(table::applied, row_key) && !has_never_joined(state); }

// Crash-safe: the old state and its log stay intact until the final transaction commits.
void make_replica(const replica_dependencies& parts, const members& configuration, std::string_view first_changes) {
  const auto state = parts.open_state(parts.directory);
  const auto place = storage::read_state_position(*state->read());
  const bool joins = configuration.voters.empty();
  const bool has_data = place && !has_never_joined(*state->read());
  if (has_data && joins)
    throw storage_error(storage_errc::unsupported,
                        "There is data in " + parts.directory.string() + "; a joining replica needs an empty directory.");
  if (has_data) close_state_without_replica(with_node_log(parts), state);
  const auto index = joins ? 0 : std::max<std::uint64_t>(place ? storage::read_state_position(*state->read())->index : 0, 1);
  const std::uint64_t term = joins ? 0 : storage::first_term;
  const auto log = with_node_log(parts).storage.node_log;
  log->discard(storage::log_directory_of(parts.directory));
  const auto stream = log->add_stream(index, {encode(ballot{term, 0, index}), {}});
  const auto tx = state->write();
  if (storage::is_backup(*tx)) storage::begin_timeline(*tx, parts.storage.new_log_id, parts.started_at);
  storage::put_state_position(*tx, storage::state_position::in(stream, index));
  tx->put(table::applied, row_key, encode(replica_row{term, configuration, joins ? 0 : parts.consensus.id}));
  tx->put(table::applied, identity_key, encode(replica_identity{parts.consensus.id}));
  storage::visit_changes(first_changes,
                         [&](const storage::change& c) { c.value ? tx->put(c.where, c.key, *c.value) : tx->erase(c.where, c.key); });
  tx->commit();
}

void make_successor(const replica_dependencies& parts) {
  const auto state = parts.open_state(parts.directory);
  const auto tx = state->write();
  const auto stored = tx->get(table::applied, row_key);
  if (!stored)
    throw storage_error(
        storage_errc::unsupported,
        "This backup was not taken from a cluster, so it cannot replace the lost replicas of a single shard. Restore all of its shards.");
  commit_successor(parts, *tx, decode<replica_row>(*stored));
}

void make_empty_successor(const replica_dependencies& parts, std::uint64_t cluster,
                          const std::function<void(storage::write_transaction&)>& first) {
  const auto state = parts.open_state(parts.directory);
  const auto tx = state->write();
  first(*tx);
  commit_successor(parts, *tx, {0, {}, cluster});
}

replica::replica(replica_dependencies parts) : parts_(with_node_log(std::move(parts))) {
  auto state = parts_.open_state(parts_.directory);
  auto there = find_replica(parts_, *state);
  if (!there && begin_stream_of_only_member(parts_, state)) there = find_replica(parts_, *state);
  if (!there) throw storage_error(storage_errc::format, "No replica of a shard was found in " + parts_.directory.string() + ".");
  auto& found = *there;
  place_ = there->place;
  row_ = there->row;
  identity_ = there->identity;
  segments_ = log_.segments();
  applied_ = place_.index;
  last_ = applied_ + found.entries.size();
  last_ballot_ = found.last_ballot;
  if (std::exchange(place_.closed, false)) {  // clear the mark of a clean close, so that a later loss of the log is detected
    const auto tx = state->write();
    storage::put_state_position(*tx, place_);
    tx->commit();
  }
  store_ = storage::make_replica_store(std::move(state), place_, parts_.storage, *parts_.order);
  for (const auto& e : found.entries)
    if (e.kind == entry_kind::members) last_membership_change_ = e.index;
  if (is_alone())
    for (const auto& e : std::exchange(found.entries, {})) apply_to_state(e);
  auto options = parts_.consensus;
  options.id = identity_.id;
  consensus_.emplace(options, stored_replica{last_ballot_, {applied_, row_.term, row_.configuration}, std::move(found.entries)});
  if (is_alone()) consensus_->campaign();
}

replica::~replica() {
  if (store_ && is_alone() && applied_ == last_) store_->leave_log();
  retention_.end();
  proposals_.end_all();
}

void replica::tick() {
  pass_tick();
  consensus_->tick();
}

void replica::skip_ticks(std::uint32_t ticks, std::uint32_t silence_max) {
  for (auto left = ticks; left > 0; --left) pass_tick();
  consensus_->skip_ticks(ticks, silence_max);
}

void replica::pass_tick() {
  ticks_since_commit_ = consensus_->status().current_role == role::leader ? ticks_since_commit_ + 1 : 0;
  if (is_damaged())
    retention_.retain_after(*segments_, place_.stream, applied_);
  else if (retention_.is_active())
    retention_.age(copy_ != nullptr, consensus_->status());
}

void replica::report_snapshot(replica_id to, bool arrived) {
  retention_.on_transfer_ended(to);
  consensus_->report_snapshot(to, arrived);
}

bool replica::is_copy_of(const fs::path& state, std::uint64_t index) const {
  if (!fs::exists(state / storage::data_file_name)) return false;
  const auto copy = parts_.storage.open_copy(state);
  const auto place = storage::read_state_position(*copy->read());
  return place && place->index == index;
}

void replica::receive(std::string_view message, const fs::path& state, std::uint64_t snapshot) {
  if (!state.empty() && !is_copy_of(state, snapshot)) return;
  if (!state.empty()) received_ = state;
  if (consensus_->step(message) == step_result::contradiction)
    throw storage::not_current("the replica in " + parts_.directory.string() +
                               " has gone back in time, and lacks entries that it has acknowledged to its leader");
}

void replica::advance() {
  for (bool more = true; more;) {
    do
      while (auto w = consensus_->take_work()) begin(std::move(*w));
    while (offer_copy());
    more = !waiting_.empty() && !awaits_disk();
    for (auto& done : more ? std::exchange(waiting_, {}) : std::vector<waiting>()) {
      consensus_->persisted(done.number);
      for (auto& m : done.messages) send(std::move(m));
    }
  }
  proposals_.end_lost(consensus_->status());
}

bool replica::awaits_disk() { return !waiting_.empty() && !log_.is_durable(appended_, parts_.on_durable); }

std::uint16_t replica::leave_log() noexcept {
  store_->leave_log();
  return place_.stream;
}

// Starts one unit of Raft's work. The messages in `w.send` are sent without waiting for the log's sync. They may tell followers of new
// commits, so the committed entries are applied before the messages are sent. Otherwise a read on a follower could see a change, while a
// later read on the leader, served under its lease, would miss that change.
void replica::begin(work w) {
  assert_that(!w.new_ballot || w.new_ballot->term > last_ballot_.term ||
                  (w.new_ballot->term == last_ballot_.term && (last_ballot_.vote == 0 || w.new_ballot->vote == last_ballot_.vote)),
              "a replica votes once in a term, and never in an earlier term");
  if (w.new_ballot) last_ballot_ = *w.new_ballot;
  if (w.install) install(*w.install);
  const auto next_index = w.append.empty() ? last_ + 1 : w.append.front().index;
  assert_that(next_index > applied_ && next_index <= last_ + 1, "new entries replace no applied one, and leave no gap in the log");
  if (w.new_ballot) appended_ = log_.append({place_.stream, 0, next_index, encode(*w.new_ballot), storage::entry_kind::note});
  for (auto& e : w.append) {
    appended_ = log_.append_owned({{place_.stream, e.term, e.index, {}, kind_of(e)}, std::move(e.payload)});
    last_ = e.index;
    if (e.kind == entry_kind::members) last_membership_change_ = e.index;
  }
  for (const auto& e : w.committed) apply(e);
  for (auto& m : w.send) send(std::move(m));
  for (const auto& read : w.reads) parts_.on_read(read);
  if (w.wanted_entries != 0) fetch(w.wanted_entries);
  if (w.wanted_snapshot != 0 && !withholds_snapshots()) copy_state(w.wanted_snapshot);
  if (w.number != 0) waiting_.push_back({w.number, std::move(w.send_when_durable)});
}

void replica::send(message m) {
  const bool offers = m.snapshot != 0;
  if (offers) retention_.on_transfer_begun(m.to);
  parts_.send({std::move(m), offers ? offered_state() : fs::path()});
}

void replica::apply_to_state(const entry& e) {
  assert_that(e.index == applied_ + 1, "entries are applied in order, without gaps");
  auto changes = e.kind == entry_kind::data ? std::string_view(e.payload) : std::string_view();
  std::string with_row;
  if (e.changed_to) row_.configuration = *e.changed_to;
  if (e.changed_to || e.term != row_.term) {
    with_row = changes;
    row_.term = e.term;
    const auto row = encode(row_);
    storage::append_change(with_row, {table::applied, row_key, row});
    changes = with_row;
  }
  store_->apply(e.index, changes);
  applied_ = e.index;
}

void replica::apply(const entry& e) {
  parts_.on_applying(e.index);
  apply_to_state(e);
  ticks_since_commit_ = 0;
  parts_.on_applied(e.payload);
  proposals_.on_applied(e);
}

// Makes a received copy this replica's own, by writing the replica's log position and id into it. Returns the cluster id in the copy.
std::uint64_t replica::adopt_copy(const fs::path& copy, const storage::state_position& place) const {
  const auto incoming = parts_.storage.open_copy(copy);
  storage::accept_copy(*incoming, copy);
  const auto tx = incoming->write();
  const auto copied_at = storage::read_state_position(*tx);
  const auto row = tx->get(table::applied, row_key);
  if (!copied_at || !row || copied_at->index != place.index)
    throw storage_error(storage_errc::corrupt,
                        "The copy of the leader's data in " + copy.string() +
                            " is not the snapshot that the leader offered, so it was not installed. Check this node's disk.");
  const auto cluster = decode<replica_row>(*row).cluster;
  storage::put_state_position(*tx, place);
  tx->put(table::applied, identity_key, encode(identity_));
  tx->commit();
  return cluster;
}

// The new state has its own new log stream. So after a crash at any point, either the old or the new state is complete, together with its
// log entries.
void replica::replace_state(const fs::path& copy, const storage::state_position& place) {
  if (storage::purged_marker.exists(parts_.directory)) {  // the copy may contain erased data that its sender has not purged yet
    storage::purged_marker.remove(parts_.directory);
    storage::sync_path(parts_.directory);
  }
  storage::rename_durably(copy / storage::data_file_name, parts_.directory / storage::data_file_name);
  *parts_.is_damaged = false;
  log_.end_stream(std::exchange(place_, place).stream);
}

void replica::close_state() {
  retention_.end();
  copy_.reset();
  offered_.reset();
  offered_damage_ = copy_damage::none;
  copy_repair_.reset();
  store_.reset();
}

void replica::install(const snapshot_offer& offer) {
  assert_that(offer.of.index >= applied_, "a snapshot never takes the state back");
  process::loop_pool::before_blocking();
  const auto installed = storage::state_position::in(log_.add_stream(offer.of.index, {encode(last_ballot_), {}}), offer.of.index);
  const auto cluster = adopt_copy(received_, installed);
  close_state();
  replace_state(received_, installed);
  row_ = {offer.of.term, offer.of.configuration, cluster};
  applied_ = last_ = offer.of.index;
  store_ = storage::make_replica_store(parts_.open_state(parts_.directory), place_, parts_.storage, *parts_.order);
}

repair_result replica::repair_copy(const fs::path& copy, std::uint64_t index) {
  assert_that(index <= applied_, "a copy takes no entry from an older state");
  if (!copy_repair_ || copy_repair_->index != index) {
    process::loop_pool::before_blocking();
    copy_repair_.reset();
    fs::remove_all(repaired_state());
    if (!is_copy_of(copy, index)) return repair_result::no_copy;
    storage::make_private_directories(repaired_state());
    storage::rename_durably(copy / storage::data_file_name, repaired_state() / storage::data_file_name);
    copy_repair_ = std::make_unique<copy_repair>();
    copy_repair_->index = index;
    copy_repair_->thread = in_background([this, &result = copy_repair_->result](const std::stop_token& stop) {
      try {
        parts_.repair_copy(repaired_state(), *store_, stop);
        result = repair_result::intact;
      } catch (const std::runtime_error& e) {
        telemetry::log(telemetry::level::warn, "the leader's copy cannot repair a damaged replica", {{"reason", e.what()}});
        result = is_corruption(e) ? repair_result::impossible : repair_result::no_copy;
      }
    });
  }
  const auto result = copy_repair_->result.load();
  if (result == repair_result::under_way) return result;
  copy_repair_.reset();
  if (result != repair_result::intact) fs::remove_all(repaired_state());
  return result;
}

bool replica::repair(const fs::path& copy, std::uint64_t index, const std::function<void()>& before_replacing) {
  assert_that(index <= applied_, "a repair needs no entry that this replica lacks");
  process::loop_pool::before_blocking();
  if (!is_copy_of(copy, index)) return false;
  log_.sync();
  auto ballot = last_ballot_;
  ballot.committed = std::max(ballot.committed, applied_);  // so that the reopened replica applies these entries again at once
  storage::stream_contents later{encode(ballot), {}};
  (void)segments_->read(place_.stream, index + 1, [&](const log_entry& e) {
    // Skip an entry that a later leader has overwritten.
    if (e.index != index + later.entries.size() + 1 || e.index > last_ || e.term != consensus_->term_of(e.index)) return;
    later.entries.push_back({{e.stream, e.term, e.index, {}, e.kind}, std::string(e.payload)});
  });
  if (index + later.entries.size() != last_) return false;
  const auto repaired = storage::state_position::in(log_.add_stream(index, later), index);
  adopt_copy(copy, repaired);
  close_state();
  before_replacing();
  replace_state(copy, repaired);
  return true;
}

void replica::fetch(std::uint64_t from) {
  process::loop_pool::before_blocking();
  retention_.on_fetch();
  struct enough {};
  std::vector<entry> found;
  std::uint64_t bytes = 0;
  const auto take = [&](const log_entry& e) {
    // Skip an entry that a later leader has overwritten.
    if (e.index != from + found.size() || e.term != consensus_->term_of(e.index)) return;
    found.push_back(entry_of(e));
    if ((bytes += e.payload.size()) >= fetched_bytes) throw enough{};
  };
  try {
    (void)segments_->read(place_.stream, from, take, fetched_segments);
  } catch (const enough&) {}
  consensus_->supply(found);
}

bool replica::log_continues_from(std::uint64_t index) const {
  struct there {};
  try {
    return segments_->read(place_.stream, index, [](const log_entry&) { throw there{}; });
  } catch (const there&) { return true; }
}

// A damaged leader normally sends no snapshots, so that the damage does not spread. The exception is a shard that has committed nothing for
// a long time. This suggests that the shard has no majority without the follower that needs the snapshot. A damaged snapshot is then better
// than a shard that cannot commit.
bool replica::withholds_snapshots() const {
  constexpr std::uint64_t election_timeouts = 20;
  return is_damaged() && ticks_since_commit_ < election_timeouts * parts_.consensus.election_ticks;
}

void replica::copy_state(std::uint64_t least) {
  if (copy_) return;
  // The copy was deleted, because it may have contained erased data.
  if (!fs::exists(offered_state() / storage::data_file_name)) offered_.reset();
  // Reuse the last copy, even if partly transferred, as long as its membership is current and the log has all later entries.
  const bool is_suitable =
      offered_ && offered_->index >= least && offered_->configuration == row_.configuration && log_continues_from(offered_->index + 1);
  // Under load, the log would otherwise be trimmed before the copy arrives.
  retention_.retain_after(*segments_, place_.stream, is_suitable ? offered_->index : applied_);
  if (is_suitable) return consensus_->supply({*offered_, {}});
  offered_.reset();
  copy_ = std::make_unique<state_copy>();
  copy_->thread = in_background([this, &copy = *copy_](const std::stop_token& stop) {
    try {
      std::error_code none;
      fs::remove_all(offered_state(), none);
      store_->copy_to(offered_state(), stop);
      const auto copied = parts_.storage.open_copy(offered_state());
      if (!storage::find_damage(*copied, stop).empty()) {
        mark_damaged();
        copy.damage = copy_damage::located;
      } else if (is_damaged()) {
        copy.damage = copy_damage::unknown;
      }
      const auto now = copied->read();
      const auto place = storage::read_state_position(*now);
      const auto row = now->get(table::applied, row_key);
      if (place && row) {
        const auto as_copied = decode<replica_row>(*row);
        copy.made = snapshot_metadata{place->index, as_copied.term, as_copied.configuration};
      }
    } catch (const std::runtime_error& e) {  // a follower that still needs the copy causes another attempt
      if (is_damaged() && is_corruption(e)) copy.damage = copy_damage::unknown;
    }
    copy.over = true;
  });
}

std::optional<std::uint64_t> replica::copy_for_repair(std::uint64_t least) {
  if (is_damaged() && offered_damage_ == copy_damage::none) offered_.reset();  // the copy was made before the damage was found
  const auto is_ready = [&] { return offered_ && offered_->index >= least && fs::exists(offered_state() / storage::data_file_name); };
  if (offered_damage_ != copy_damage::unknown && !is_ready()) copy_state(least);
  offer_copy();
  return offered_damage_ != copy_damage::unknown && is_ready() ? std::optional(offered_->index) : std::nullopt;
}

std::jthread replica::in_background(const std::function<void(const std::stop_token&)>& task) const {
  if (parts_.copy_in_background) return std::jthread(task);
  task({});
  return {};
}

bool replica::offer_copy() {
  if (!copy_ || !copy_->over) return false;
  offered_ = copy_->made;
  offered_damage_ = copy_->damage;
  copy_.reset();
  if (offered_ && !withholds_snapshots()) consensus_->supply({*offered_, {}});
  return true;
}

void replica::propose(std::string_view changes, std::function<void(proposal_result)> done, std::uint64_t decided_in) {
  const auto term = consensus_->status().term;
  const bool is_old = decided_in != 0 && decided_in != term;
  if (const auto index = is_old ? std::nullopt : consensus_->propose(changes))
    proposals_.add(*index, term, std::move(done));
  else
    done(proposal_result::rejected);
}

bool replica::is_ready_to_lead() const {
  const auto now = consensus_->status();
  return now.current_role == role::leader && row_.term == now.term;
}

}  // namespace crema::cluster
