// The eraser executes this shard's part of each erasure of personal data (storage/erasure/erasure.hpp), while the node keeps serving
// requests. An erasure reads the whole journal, so the eraser runs inside the housekeeper actor, on the housekeeper's thread.
//
// The eraser stores its progress after each phase. After a crash, or on a new leader, the current phase begins again.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/dispatch/directory.hpp"
#include "actors/dispatch/locator.hpp"
#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/network/erasure_copy.hpp"
#include "actors/network/shard_requests.hpp"
#include "actors/reference/reference_data.hpp"
#include "storage/erasure/person_search.hpp"
#include "storage/erasure/redaction.hpp"
#include "storage/erasure/removed_data.hpp"

namespace crema::actors {

/// Tells the housekeeper about a new erasure. `on_stored` is called once the erasure is durable.
struct erasure_update {
  storage::erasure state;
  durable_callback on_stored = {};
};

/// Returns the name of a replica or an external copy that has not completed purge `number`, or an empty string if all have. A purge removes
/// the remains of erased data from the files on disk.
using purge_check = std::function<std::string(std::uint64_t number)>;

struct eraser_dependencies : shard_dependencies {
  record_clock& records;
  reference_data& references;
  actors::directory& directory;
  const request_endpoint* network;  ///< null if the system has only one shard
  const purge_check& unpurged_copy;
  message_dispatcher& dispatcher;
  const locator& locations;
};

class eraser {
 public:
  /// The eraser calls `wake`, on any thread, when it needs another call of step(). The responses of other shards are sent to `owner`.
  eraser(const eraser_dependencies& shared, caf::actor_addr owner, std::function<void()> wake);

  /// The receive() functions queue a new or changed erasure. The next step() applies it.
  void receive(erasure_update update) { updates_.push_back(std::move(update)); }
  void receive(response_to<erasure_copy> copy);
  /// Queues an erasure's state that another shard has sent, and responds with this shard's durable state of that erasure.
  void receive(incoming<erasure_copy> copy);
  /// Does a small amount of work. Returns how long to wait before the next step, or nullopt if no step is needed until `wake` or receive()
  /// is called.
  std::optional<milliseconds> step();

 private:
  struct job {
    storage::erasure state;
    shard_requests<erasure_copy> copies;
    bool has_changed = true;  // the state has changed since it was last sent to the other shards
    std::optional<storage::person_search> search{};
    std::optional<storage::personal_data> data{};
    std::optional<storage::removed_data_sweep> sweep{};
    std::uint64_t purge = 0;  // the number of the purge that was requested; 0 if none has been requested yet
    bool has_requested_rebuilds = false;
    std::int64_t due_ms = 0;
    // Identifiers of the person being erased; requests that contain one are rejected (directory::names_being_erased).
    storage::personal_data::text_set rejected_names{};
    std::int64_t may_reject_at_ms = 0;
    milliseconds pause{0};  // the delay before the latest retry
  };
  enum class redaction_step : std::uint8_t { suspending, draining, committing };

  void load();
  void merge(erasure_update update);
  job& job_of(const storage::erasure& state);
  void exchange_copies(job& j);
  void advance_job(job& j);
  void search(job& j);
  void follow(job& j);
  void prepare_redaction(job& j);
  void continue_redaction(job& j);
  void redact(job& j);
  std::optional<std::string> resolve_obstacles(const storage::redaction& plan);
  bool cancel_timers(const std::vector<storage::stored_message>& timers);
  void notify_consumers(const storage::redaction& plan);
  void reject_new_requests(job& j);
  void admit_new_requests(job& j);
  void publish_rejected_names();
  bool has_rebuilt_global_views(job& j, const storage::snapshot& now);
  bool has_swept(job& j, const storage::snapshot& now);
  void purge(job& j);

  void suspend(job& j);
  void resume();
  void announce(const suspension_ptr& now);
  void finish_phase(job& j, append_request with = {});
  void retry_later(job& j, const std::string& obstacle);
  void save(job& j, append_request with = {});
  void append(append_request request);

  const eraser_dependencies shared_;
  const shard_id shard_ = shared_.settings.place.shard;
  const bool has_removals_ = storage::has_removals(shared_.system);
  const caf::actor_addr owner_;
  const std::function<void()> wake_;
  // How many of the eraser's appends are not durable yet.
  const std::shared_ptr<std::atomic<std::size_t>> unwritten_ = std::make_shared<std::atomic<std::size_t>>(0);
  bool is_loaded_ = false;
  std::vector<erasure_update> updates_;
  std::map<std::string, job> jobs_;  // the unfinished erasures, by id

  // The state of the redaction (the rewriting of records without the personal data) in progress. Only one redaction runs at a time.
  job* redacting_ = nullptr;
  suspension_ptr suspension_;
  redaction_step redaction_step_ = redaction_step::suspending;
  std::int64_t suspended_at_ms_ = 0;
  // Records that announce the erasure to consumers. Their messages are dispatched after the redaction.
  std::vector<storage::record_ptr> announcements_;
};

}  // namespace crema::actors
