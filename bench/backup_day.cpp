// Writes what a continuous backup has after a day, in virtual time. For the row `backup`.
//
//   backup_day SOURCE WORK
//
// SOURCE is the continuous backup of a standalone node. The 86,400 commits after its first batch are sent again, one each second, to
// WORK/day. WORK/base gets a base backup of the same data. Then the program prints the requests of an idle day.
#include <iostream>

#include "core/base/process/process.hpp"
#include "storage/backup/backup_writer.hpp"
#include "storage/backup/directory_store.hpp"
#include "storage/backup/download.hpp"
#include "storage/backup/stored_commits.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/tables/format.hpp"

namespace {

using namespace crema::storage;
using namespace std::chrono_literals;
namespace fs = std::filesystem;

constexpr std::uint64_t day_s = 86'400;

fs::path created(fs::path directory) {
  fs::create_directories(directory);
  return directory;
}

struct counting_store final : object_store {
  explicit counting_store(const fs::path& root) : below(created(root), 0) {}
  void put(const std::string& key, std::string bytes) override {
    ++requests;
    below.put(key, std::move(bytes));
  }
  std::string get(const std::string& key) override {
    ++requests;
    return below.get(key);
  }
  std::vector<std::string> list(const std::string& folder, const std::string& after) override {
    ++requests;
    return below.list(folder, after);
  }
  void remove(const std::string& key) override {
    ++requests;
    below.remove(key);
  }

  directory_store below;
  std::uint64_t requests = 0;
};

class backed_up_store {
 public:
  backed_up_store(const fs::path& data, const fs::path& place, std::uint64_t now_ms) : objects(place), now_ms_(now_ms) {
    options_.log.recent_commits = std::make_shared<commit_buffer>(128U << 20U);
    options_.log.new_log_id = crema::process::random_number();
    store_ = open_node_store(data, options_);
    writer_.emplace(backup_writer::parts{objects, "", timeline_of(*store_), 0, *store_, *options_.log.recent_commits, data, options_,
                                         crema::process::random_number, 1});
    while (!pass_second()) {}
  }

  void commit(std::string_view changes) {
    const auto tx = store_->write();
    visit_changes(changes, [&](const change& c) { apply_change(*tx, c); });
    tx->commit();
  }
  // As backup_scheduler does with the default settings, but the last second of a day is before its next base backup.
  bool pass_second() {
    const bool is_restorable = writer_->send_commits(now_ms_ += 1000);
    if (writer_->needs_base(now_ms_, 24h + 1min)) writer_->send_base(now_ms_, {});
    if (++seconds_ % 3600 == 1800) writer_->expire(now_ms_, 48h);
    return is_restorable;
  }

  counting_store objects;

 private:
  node_store_options options_;
  std::unique_ptr<store> store_;
  std::optional<backup_writer> writer_;
  std::uint64_t now_ms_, seconds_ = 0;
};

}  // namespace

int main(int argc, char** argv) try {
  if (argc != 3) throw std::invalid_argument("usage: backup_day SOURCE WORK");
  const fs::path work = argv[2], data = work / "data" / name_of_shard(0);
  directory_store source(argv[1], 0);
  const auto timeline = find_backup(source).value();
  const auto chain = timeline.shards().front().best_chain().value();
  const auto folder = folder_of_shard(timeline.folder(), 0);
  std::vector<std::string> first_keys;
  for (const auto& [part, key] : chain.part_keys) first_keys.push_back(folder + key);
  const auto named = std::ranges::find(chain.batches, chain.base.id, &commit_batch::base);
  for (auto batch = chain.batches.begin(); batch <= named; ++batch) first_keys.push_back(folder + batch->key());
  download_backup(source, {first_keys, timeline.folder()}, work / "data", {{}, {}, work / "cache"});

  std::optional<backed_up_store> node(std::in_place, data, work / "day", named->at_ms);
  std::uint64_t commits = 0;
  for (auto batch = std::next(named); batch != chain.batches.end(); ++batch)
    for (const auto& [index, changes] : read_commits(source, folder, *batch))
      if (commits++ < day_s) {
        node->commit(changes);
        node->pass_second();
      }
  if (commits < day_s) throw std::runtime_error("the source has only " + std::to_string(commits) + " commits");

  node.emplace(data, work / "idle", named->at_ms);
  fs::copy(work / "idle", work / "base", fs::copy_options::recursive);
  node->objects.requests = 0;
  std::string housekeeping;
  append_change(housekeeping, {table::applied, "bench", "1"});
  for (std::uint64_t second = 0; second < day_s + 120; ++second) {
    if (second % 2 == 0) node->commit(housekeeping);
    node->pass_second();
  }
  std::cout << node->objects.requests << '\n';
} catch (const std::exception& e) {
  std::cerr << e.what() << '\n';
  return 1;
}
