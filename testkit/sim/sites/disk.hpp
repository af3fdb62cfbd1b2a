// The disk of a simulated node. Committed data survives restarts; uncommitted data is lost.
//
// There are two implementations. The disk in memory never fails, so only whole commits fail on it, and it is fast. The disk of files is a
// faulty_disk, which loses, tears and reorders unsynced writes.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>

#include "storage/settings.hpp"
#include "testkit/sim/canary.hpp"
#include "testkit/sim/fault.hpp"
#include "testkit/sim/violations.hpp"

namespace crema::sim {

class simulated_disk {
 public:
  simulated_disk() = default;
  virtual ~simulated_disk() = default;
  simulated_disk(const simulated_disk&) = delete;
  simulated_disk& operator=(const simulated_disk&) = delete;

  /// Starts a node on a data directory. Throws if the node does not start, after its process has ended.
  using starter = std::function<void(const std::filesystem::path&, const storage::node_store_options&)>;
  /// Starts the node on this disk. Throws what `start` throws.
  virtual void mount(const starter& start) = 0;
  /// Called when the process begins to crash. Returns whether the process is killed, so that it cannot close its stores.
  virtual bool begin_crash() { return true; }
  /// Called once the crashed process has closed all its files.
  virtual void end_crash() {}
  /// Whether a process can still use the disk.
  virtual bool is_usable() const { return true; }

  /// Applies a file fault. Returns false if the disk's files cannot fail.
  virtual bool fire_fault(const fault& /*f*/) { return false; }
  /// Clears all active and planned faults.
  virtual void heal() {}
};

std::unique_ptr<simulated_disk> make_disk_in_memory();
/// Only one instance per process. Undetected corruption and false reports of corruption are added to `found`.
std::unique_ptr<simulated_disk> make_disk_of_files(std::uint64_t seed, std::optional<canary> broken, violations& found);

}  // namespace crema::sim
