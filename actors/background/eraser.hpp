// Carries out this shard's part of each erasure (storage/erasure/erasure.hpp) while the node serves. It reads the whole journal, so it runs
// on the housekeeper's thread. Its progress is stored: after a crash or on a new leader, the current phase begins again.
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

namespace crema::actors {

/// To the housekeeper: a new erasure.
struct erasure_update {
  storage::erasure state;
  durable_callback on_stored = {};
};

/// Names a replica or a copy elsewhere that has not completed this purge; empty if there is none.
using purge_check = std::function<std::string(std::uint64_t number)>;

struct eraser_dependencies : shard_dependencies {
  record_clock& records;
  reference_data& references;
  actors::directory& directory;
  const request_endpoint* network;  ///< null with one shard
  const purge_check& unpurged_copy;
  message_dispatcher& dispatcher;
  const locator& locations;
};

class eraser {
 public:
  /// `wake` must cause a call of step(). It is called on any thread. The responses of other shards go to `owner`.
  eraser(const eraser_dependencies& shared, caf::actor_addr owner, std::function<void()> wake);

  /// These take effect with the next step.
  void receive(erasure_update update) { updates_.push_back(std::move(update)); }
  void receive(response_to<erasure_copy> copy);
  /// Also responds with this shard's durable copy.
  void receive(incoming<erasure_copy> copy);
  /// Does a piece of work. Returns the pause before the next step, or nullopt if only `wake` or receive() can make one necessary.
  std::optional<milliseconds> step();

 private:
  struct job {
    storage::erasure state;
    shard_requests<erasure_copy> copies;
    bool has_changed = true;  // since the other shards were sent a copy
    std::optional<storage::person_search> search{};
    std::optional<storage::personal_data> data{};
    std::uint64_t purge = 0;  // the number of its request; 0: not requested yet
    bool has_requested_rebuilds = false;
    std::int64_t due_ms = 0;
    storage::personal_data::text_set refused_names{};  // see directory::names_being_erased
    std::int64_t may_refuse_at_ms = 0;
    milliseconds pause{0};  // before the last retry
  };
  enum class redaction_step : std::uint8_t { suspending, draining, committing };

  void load();
  void merge(erasure_update update);
  job& job_of(const storage::erasure& state);
  void exchange_copies(job& j);
  void work_on(job& j);
  void search(job& j);
  void follow(job& j);
  void prepare_redaction(job& j);
  void continue_redaction(job& j);
  void redact(job& j);
  std::optional<std::string> clear_obstacles(const storage::redaction& plan);
  bool cancel_timers(const std::vector<storage::stored_message>& timers);
  void tell_consumers(const storage::redaction& plan);
  void refuse_new_requests(job& j);
  void admit_new_requests(job& j);
  void publish_refused_names();
  bool has_rebuilt_global_views(job& j, const storage::snapshot& now);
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
  const caf::actor_addr owner_;
  const std::function<void()> wake_;
  const std::shared_ptr<std::atomic<std::size_t>> unwritten_ = std::make_shared<std::atomic<std::size_t>>(0);  // own appends
  bool is_loaded_ = false;
  std::vector<erasure_update> updates_;
  std::map<std::string, job> jobs_;  // by id; only unfinished ones stay

  // Of the one redaction that is under way
  job* redacting_ = nullptr;
  suspension_ptr suspension_;
  redaction_step redaction_step_ = redaction_step::suspending;
  std::int64_t suspended_at_ms_ = 0;
  std::vector<storage::record_ptr> announcements_;  // their messages are dispatched after it
};

}  // namespace crema::actors
