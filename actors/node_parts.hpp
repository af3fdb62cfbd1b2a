// The inside of a node, for node*.cpp and for tests that step a node by hand.
#pragma once

#include <array>
#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "actors/backups.hpp"
#include "actors/node.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/services.hpp"
#include "actors/stored_queries.hpp"
#include "actors/view_copier.hpp"

namespace crema::actors {

/// "order/11". Of one that has no number yet only the context: its key may be somebody's phone number.
inline std::string aggregate_name(std::string_view context, std::uint64_t id) {
  return id == 0 ? std::string(context) : std::string(context) + "/" + std::to_string(id);
}

/// Requests under way by their idempotency key: a second one with the same key waits for the first one's answer. So does another request
/// with the same key, before it is told so: what it is told rests on the first one.
class idempotency_desk {
 public:
  struct waiting {
    std::uint64_t fingerprint = 0;
    std::vector<answer_handler> also;
  };
  enum class entry : std::uint8_t { first, joined, other_request };
  entry enter(const idempotency_key& key, answer_handler& on_answer);
  /// False: a request with this key is under way, and nothing was entered.
  bool enter_alone(const idempotency_key& key);
  std::vector<answer_handler> leave(const idempotency_key& key);

 private:
  std::mutex mutex_;
  std::map<std::array<std::uint8_t, 16>, waiting> under_way_;
};

struct node::parts {
  parts(node_dependencies p, runtime_settings s);

  node_dependencies given;
  runtime_settings settings;
  const stored_queries queries;
  fault_board faults;
  std::unique_ptr<clock> jumping;          // stands in for the given clock where faults are enabled
  std::unique_ptr<guarded_clock> guarded;  // stands in front of both
  std::unique_ptr<actors::journal> journal;
  caf::actor_system_config config;
  std::unique_ptr<caf::actor_system> actors;
  std::unique_ptr<services> shared;
  caf::actor root;
  idempotency_desk desk;
  std::atomic<bool> started{false}, stopped{false};
  std::atomic<bool> recovered{false};  // nothing of the last run is half-finished
  std::shared_ptr<std::atomic<bool>> alive = std::make_shared<std::atomic<bool>>(true);
  backups copies{*given.store};
  std::unique_ptr<view_copier> copier;       // where views are copied
  std::set<std::uint64_t> letters_resolved;  // in this run: two who replay or drop one at the same moment do it once
  std::mutex letters_mutex;
  int metrics_refresh = 0;

  void show_metrics();
  void give_up(const std::string& why);
  void prepare_faults();
  std::optional<command_answer> answered_before(const command_request& r) const;
  std::optional<rejection> overload() const;
  void send(command_request r, answer_handler on_answer);
  void submit(delivery_ptr d, milliseconds time_limit, answer_handler on_answer);

  /// Why a dead letter must not be sent again; nothing: it may.
  std::optional<std::string> why_given_up(std::uint64_t id, const storage::dead_letter& letter) const;
  nlohmann::json shown(std::uint64_t id, const storage::dead_letter& letter) const;
  void remove_letter(std::uint64_t id, const storage::dead_letter& letter, bool replay, std::function<void(std::optional<rejection>)> done);
  void replay_request(std::uint64_t id, const storage::dead_letter& letter, std::function<void(std::optional<rejection>)> done);
};

}  // namespace crema::actors
