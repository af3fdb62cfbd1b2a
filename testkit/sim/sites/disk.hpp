// The disk of a simulated node. Committed data survives restarts; uncommitted data is lost.
//
// There are two implementations. The disk in memory replaces the log and LMDB with a store that fails on demand; it is fast, and its
// commits are atomic. The disk of files runs the production store on a faulty_disk, which loses, tears and reorders unsynced writes.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "storage/kv/faulty/faulty_store.hpp"
#include "testkit/sim/canary.hpp"
#include "testkit/sim/fault.hpp"
#include "testkit/sim/violations.hpp"

namespace crema::sim {

class simulated_disk {
 public:
  explicit simulated_disk(std::uint64_t seed) : plan_(std::make_shared<storage::fault_plan>(seed, [](std::chrono::milliseconds) {})) {}
  virtual ~simulated_disk() = default;
  simulated_disk(const simulated_disk&) = delete;
  simulated_disk& operator=(const simulated_disk&) = delete;

  /// Opens the store as a starting process would. Throws storage_error.
  virtual std::shared_ptr<storage::store> mount() = 0;
  /// Called when the process begins to crash. The process's remaining writes may not reach the disk.
  virtual void begin_crash() {}
  /// Called once the crashed process has closed all its files.
  virtual void end_crash() {}
  /// Whether a process can still use the disk.
  virtual bool is_usable() const { return true; }

  /// Leaves little or no free space.
  virtual void fill_up(std::uint64_t /*pick*/) { plan_->fail_all(storage::storage_errc::full); }
  /// Applies a file fault. Returns false if the disk has no files.
  virtual bool fire_fault(const fault& /*f*/) { return false; }
  /// Clears all active and planned faults.
  virtual void heal() { plan_->clear(); }
  storage::fault_plan& plan() { return *plan_; }

 protected:
  static constexpr std::size_t filter_bytes = 4096;

  const std::shared_ptr<storage::fault_plan> plan_;
};

std::unique_ptr<simulated_disk> make_disk_in_memory(std::uint64_t seed, std::optional<canary> broken);
/// Only one instance per process. Undetected corruption and false reports of corruption are added to `found`.
std::unique_ptr<simulated_disk> make_disk_of_files(std::uint64_t seed, std::optional<canary> broken, violations& found);

}  // namespace crema::sim
