// The disk of a simulated node: what was committed survives every life of it, what was not is gone.
//
// There are two. One is a store in memory that fails on demand, in the place of the log and of LMDB: cheap, and a commit is whole or not
// there. The other has the files of a node's own store, log and LMDB, on a disk that loses, tears and reorders what was not synced.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "storage/faulty/faulty_store.hpp"
#include "testkit/sim/canary.hpp"
#include "testkit/sim/fault.hpp"
#include "testkit/sim/findings.hpp"

namespace crema::sim {

class simulated_disk {
 public:
  explicit simulated_disk(std::uint64_t seed) : plan_(std::make_shared<storage::fault_plan>(seed, [](std::chrono::milliseconds) {})) {}
  virtual ~simulated_disk() = default;
  simulated_disk(const simulated_disk&) = delete;
  simulated_disk& operator=(const simulated_disk&) = delete;

  /// As a process finds it when it starts. Throws storage_error.
  virtual std::shared_ptr<storage::store> mount() = 0;
  /// The process dies now; what it still does on its way out may not reach the disk.
  virtual void begin_crash() {}
  /// It has let go of everything.
  virtual void end_crash() {}
  /// False: no process can go on with it.
  virtual bool is_usable() const { return true; }

  /// Nothing can be written any more, or only little.
  virtual void fill_up(std::uint64_t /*pick*/) { plan_->fail_all(storage::storage_errc::full); }
  /// Does what a fault of files asks for. False: there are none.
  virtual bool strike(const fault& /*f*/) { return false; }
  /// No fault lasts, and none is planned.
  virtual void mend() { plan_->clear(); }
  storage::fault_plan& plan() { return *plan_; }

 protected:
  static constexpr std::size_t filter_bytes = 4096;

  const std::shared_ptr<storage::fault_plan> plan_;
};

std::unique_ptr<simulated_disk> make_disk_in_memory(std::uint64_t seed, std::optional<canary> broken);
/// One at a time in a process. `found` is told of damage that it finds taken for sound, or the other way round.
std::unique_ptr<simulated_disk> make_disk_of_files(std::uint64_t seed, std::optional<canary> broken, findings& found);

}  // namespace crema::sim
