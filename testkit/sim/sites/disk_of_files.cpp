#include <xxhash.h>

#include <cerrno>
#include <filesystem>
#include <string>
#include <utility>

#include "storage/integrity/page_damage.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/kv/log/log_recovery.hpp"
#include "storage/kv/logged/logged_store.hpp"
#include "storage/node_store.hpp"
#include "testkit/disk/scratch_disk.hpp"
#include "testkit/sim/cluster/standalone_node.hpp"
#include "testkit/sim/sites/disk.hpp"

namespace crema::sim {

namespace {

using storage::storage_errc;
using storage::storage_error;
using testing::faulty_disk;
using testing::rng;
namespace fs = std::filesystem;

// Store options with sizes so small that each run has flushes, new segments and recycled segments.
storage::node_store_options options_of(rng random) {
  auto o = testing::standalone_node::store_options();
  o.state.map_bytes_max = 64ULL << 20U;
  o.state.map_reserve_bytes = 1ULL << 20U;
  o.state.preallocate_bytes = 128ULL << 10U;
  o.log.log.segment_bytes = 2048ULL << random.below(5);
  o.log.flush_bytes = 8192ULL << random.below(5);
  return o;
}

struct place_of_byte {
  fs::path file;
  std::uint64_t at = 0;
};

// Picks a byte of the live log before its last entry. A corrupt last entry is indistinguishable from a torn write.
std::optional<place_of_byte> some_byte_of_log(const fs::path& directory, std::uint64_t pick) {
  if (!storage::id_of_log(directory)) return std::nullopt;
  const auto log = storage::recover_log(directory, {}, [](const storage::log_entry&) {});
  const auto& end = log.known_durable;
  const auto bytes_of = [&](const storage::recovered_segment& s) {
    return s.number < end.segment ? s.end : s.number == end.segment ? end.offset : 0;
  };
  std::uint64_t all = 0;
  for (const auto& s : log.segments) all += bytes_of(s);
  if (all == 0) return std::nullopt;
  pick %= all;
  auto in = log.segments.begin();
  for (; pick >= bytes_of(*in); ++in) pick -= bytes_of(*in);
  return place_of_byte{directory / storage::segment_name(in->number), pick};
}

void flip(const place_of_byte& p) { faulty_disk::flip_bit(p.file, p.at, p.at % 8); }

class disk_of_files final : public simulated_disk {
 public:
  disk_of_files(std::uint64_t seed, std::optional<canary> broken, violations& found)
      : random_(seed), options_(options_of(rng(seed + 1))), broken_(broken), found_(found) {
    options_.log.on_failure = [this](const std::string& /*why*/) { failed_ = true; };
  }

  void mount(const starter& start) override {
    const auto damaged = std::exchange(damaged_, std::nullopt);
    if (damaged) check_corrupt_data_file(*damaged);
    if (!damaged || !starts_on_damaged_log(*damaged, start)) start_on_intact_data(start);
    if (broken_ == canary::answer_before_sync) disk().ignore_syncs();
    if (broken_ == canary::forget_names) disk().ignore_syncs_of_names();
  }

  bool begin_crash() override {
    if (!has_power())
      dies_ = by::power_cut;
    else
      dies_ = random_.one_in(2) ? by::power_cut : random_.one_in(2) ? by::kill : by::itself;
    if (dies_ != by::itself) disk().cut_power();
    return dies_ != by::itself;
  }
  void end_crash() override {
    if (dies_ == by::power_cut || (dies_ == by::itself && !has_power()))
      disk().restart(random_.below(~std::uint64_t{0}));
    else
      disk().resume_after_kill();
    failed_ = false;
    if (room_) disk().fill_up(*room_);
    if (const auto n = std::exchange(cut_again_in_, 0); n > 0) cut_in(n);
  }
  bool is_usable() const override { return has_power() && !failed_; }

  bool fire_fault(const fault& f) override {
    constexpr std::uint64_t soon = 60;  // a fault fires within this many file operations: a few commits, or one opening of the store
    const auto n = 1 + f.pick % soon, more = f.pick / soon;
    switch (f.kind) {
      case fault_kind::disk_full: disk().fill_up(room_.emplace(8 * f.pick)); return true;
      case fault_kind::cut_power:
        cut_in(n);
        cut_again_in_ = more % 2 == 0 ? 0 : 1 + more / 2 % soon;
        return true;
      case fault_kind::fail_file: disk().fail_operation(disk().operations() + n, more % 2 == 0 ? EIO : ENOSPC); return true;
      case fault_kind::flip_bit: damaged_ = f.pick; return true;
      default: return false;
    }
  }
  void heal() override {
    room_.reset();
    damaged_.reset();
    cut_again_in_ = 0;
    disk().forget_faults();
  }

 private:
  // How a process ends. Its writes stay in the page cache unless the power is cut. A process that exits by itself may still write before it
  // exits, and a killed process cannot.
  enum class by : std::uint8_t { itself, kill, power_cut };

  faulty_disk& disk() { return *scratch_.disk; }
  bool has_power() const { return scratch_.disk->has_power(); }
  void cut_in(std::uint64_t operations) { disk().cut_power_at(disk().operations() + operations); }

  void start_on_intact_data(const starter& start) try {
    // LMDB trusts its pages, and reads past the end of the file if ignored syncs have lost some.
    if (broken_ == canary::answer_before_sync && fs::exists(first_shard_ / storage::data_file_name))
      storage::require_intact_pages(first_shard_, "The simulated disk ignores syncs");
    start(data_, options_);
  } catch (const storage_error& e) {
    const bool owed_to_faults = !has_power() || e.code() == storage_errc::io || e.code() == storage_errc::full;
    if (!owed_to_faults && !std::exchange(rejected_, true))
      found_.add("the node does not start, although no fault has corrupted its data: ", e.what());
    throw;
  }

  // Flips a bit in the log, and starts the node. If the node reports the corruption, the bit is flipped back. Otherwise the rest of the
  // run must show that the corruption is harmless.
  bool starts_on_damaged_log(std::uint64_t pick, const starter& start) {
    const auto directory = storage::log_directory_of(data_);
    const auto place = some_byte_of_log(directory, pick);
    if (!place) return false;
    disk().forget_faults();  // so that any error is due to the corruption
    flip(*place);
    try {
      start(data_, options_);
      return true;
    } catch (const storage_error&) {
      if (broken_ == canary::cut_damaged_log) {
        const auto none = [](const storage::log_entry&) {};
        const auto end = storage::find_damage(directory, {}, none, none).at;
        for (const auto& s : storage::list_segments(directory)) {
          if (s.number == end.segment && end.offset > storage::segment_head_bytes) {
            storage::segment_file file(s.path, storage::segment_file::use::write);
            file.write_zeros(end.offset, file.size());
            file.sync();
          } else if (s.number >= end.segment) {
            storage::remove_file(s.path);
          }
        }
      } else {
        flip(*place);
      }
    }
    return false;
  }

  // Flips a bit in the data file, and checks that reading either fails or returns the original values. Nothing is written while the bit is
  // flipped, because data derived from a corrupt value could not be repaired.
  void check_corrupt_data_file(std::uint64_t pick) {
    const auto before = readable();
    if (!before) return;  // the store has not been created yet
    const auto file = first_shard_ / storage::data_file_name;
    const place_of_byte place{file, rng(pick).below(fs::file_size(file))};
    flip(place);
    const auto after = readable();
    flip(place);
    found_.expect(!after || *after == *before, "a bit of byte ", place.at,
                  " of the data file was flipped, and the store returned wrong data instead of reporting corruption");
  }
  // A digest of all data, or nullopt if corruption is reported.
  std::optional<std::uint64_t> readable() try {
    if (!storage::check_pages(first_shard_ / storage::data_file_name).sound()) return std::nullopt;
    auto reading = options_;
    reading.state.read_only = true;
    reading.filter_bytes = 0;
    const auto opened = storage::open_node_store(first_shard_, reading);
    const auto now = opened->read();
    std::uint64_t hash = 0;
    const auto add = [&](std::string_view bytes) { hash = XXH3_64bits_withSeed(bytes.data(), bytes.size(), hash); };
    for (std::size_t t = 0; t < storage::table_count; ++t)
      for (const auto at = now->open(static_cast<storage::table>(t)); at->next();) {
        add(at->key());
        add(at->value());
      }
    return hash;
  } catch (const storage_error&) { return std::nullopt; }

  rng random_;
  storage::node_store_options options_;
  const std::optional<canary> broken_;
  violations& found_;
  testing::scratch_disk scratch_;
  const fs::path data_ = scratch_.root / "data", first_shard_ = data_ / storage::name_of_shard(0);
  by dies_ = by::itself;
  bool failed_ = false;                   // a flush failed, so the process must exit
  bool rejected_ = false;                 // a node falsely reported corruption
  std::optional<std::uint64_t> damaged_;  // selects the corruption to apply at the next start
  std::optional<std::uint64_t> room_;     // the remaining bytes while the disk is full
  // The power is cut again this many operations after the next restart. 0 means no second power cut.
  std::uint64_t cut_again_in_ = 0;
};

}  // namespace

std::unique_ptr<simulated_disk> make_disk_of_files(std::uint64_t seed, std::optional<canary> broken, violations& found) {
  return std::make_unique<disk_of_files>(seed, broken, found);
}

}  // namespace crema::sim
