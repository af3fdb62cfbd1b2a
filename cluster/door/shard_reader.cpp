#include "cluster/door/shard_reader.hpp"

#include <algorithm>
#include <deque>
#include <fstream>
#include <utility>

#include "storage/directory/data_directory.hpp"
#include "storage/directory/durable_file.hpp"
#include "storage/tables/layout.hpp"

namespace crema::cluster {

namespace {

std::string begin_question(question what) { return std::string(1, static_cast<char>(what)); }
std::string begin_question(question what, storage::table t) { return begin_question(what) + static_cast<char>(t); }

// It asks for more and more entries at a time, as long as it goes forward.
class remote_cursor final : public storage::cursor {
 public:
  remote_cursor(shard_calls& calls, storage::table t) : calls_(calls), table_(t) {}

  bool seek(std::string_view key) override {
    bytes_wanted_ = first_bytes;
    return ask_from(std::string(key), false);
  }
  bool next() override {
    if (!rest_.done()) return step();
    if (!has_more_) return fall_off();
    bytes_wanted_ = std::min(4 * bytes_wanted_, most_bytes);
    return ask_from(place_, true);
  }
  bool prev() override { return seek_before(place_); }
  bool seek_before(std::string_view key) override {
    take(calls_.call(begin_question(question::last_entry, table_).append(key)));
    if (!rest_.done()) return step();
    place_.clear();
    return stands_ = false;
  }
  std::string_view key() const override { return place_; }
  std::string_view value() const override { return value_; }

 private:
  static constexpr std::uint64_t first_bytes = 4U << 10U, most_bytes = 1U << 20U;

  bool ask_from(std::string key, bool behind_it) {
    auto asked = begin_question(question::entries, table_);
    wire::put_varint(asked, bytes_wanted_);
    asked.push_back(behind_it ? '\1' : '\0');
    take(calls_.call(asked.append(key)));
    if (!rest_.done()) return step();
    if (behind_it) return fall_off();
    place_ = std::move(key);
    return stands_ = false;
  }
  void take(std::string answer) {
    answer_ = std::move(answer);
    rest_ = wire::reader(answer_);
    has_more_ = rest_.byte() != 0;
  }
  bool step() {
    place_ = rest_.bytes();
    value_ = rest_.bytes();
    return stands_ = true;
  }
  // To the smallest key behind the last one, so that prev() comes back to that.
  bool fall_off() {
    if (std::exchange(stands_, false) && place_.size() < storage::max_key_bytes) place_.push_back('\0');
    return false;
  }

  shard_calls& calls_;
  const storage::table table_;
  std::string answer_;
  wire::reader rest_{{}};  // of the answer
  std::string place_;      // empty: before the first key
  std::string_view value_;
  bool stands_ = false, has_more_ = true;
  std::uint64_t bytes_wanted_ = first_bytes;
};

class remote_snapshot final : public storage::snapshot {
 public:
  explicit remote_snapshot(shard_calls& calls) : calls_(calls) {}

  std::optional<std::string_view> get(storage::table t, std::string_view key) const override {
    const std::string_view answer = values_.emplace_back(calls_.call(begin_question(question::value, t).append(key)));
    return answer.empty() ? std::nullopt : std::optional(answer.substr(1));
  }
  std::unique_ptr<storage::cursor> open(storage::table t) const override { return std::make_unique<remote_cursor>(calls_, t); }
  std::uint64_t count(storage::table t) const override { return wire::reader(calls_.call(begin_question(question::count, t))).varint(); }

 private:
  shard_calls& calls_;
  mutable std::deque<std::string> values_;  // which get() has given views of
};

// `read` makes a T of an answer, or throws decode_error.
template <class T, class Read>
result<T> decoded(const result<std::string>& answer, Read read) try {
  if (!answer) return answer.why();
  return read(std::string_view(*answer));
} catch (const std::exception& e) { return rejection{rejection_kind::failed, e.what(), {}, 0}; }

}  // namespace

shard_reader::shard_reader(parts p)
    : replica_(std::move(p.replica)),
      server_(replica_, p.time, p.seed, p.sort_rows_max, std::move(p.directory)),
      calls_({p.time, p.seed, p.node, [this, node = p.node, leader = std::move(p.leader)] { return is_here() ? node : leader(); },
              std::move(p.send), [this](std::string_view asked, shard_calls::reply done) { server_.serve(asked, std::move(done)); }}),
      random_(p.seed) {}

void shard_reader::fetch(collection_ref from, std::uint64_t id, row_handler done) {
  const auto& type = *resource_of(replica_.system, from).row;
  calls_.call(begin_question(question::value, storage::table_of(from)).append(storage::row_key(from, id)),
              [&type, id, done = std::move(done)](const result<std::string>& answer) {
                done(decoded<std::optional<stored_row>>(answer, [&](std::string_view bytes) {
                  return bytes.empty() ? std::nullopt : std::optional(storage::decode_row(type, id, bytes.substr(1)));
                }));
              });
}

void shard_reader::fetch_references(std::function<void(result<actors::reference_data::tables>)> done) {
  calls_.call(begin_question(question::references), [&system = replica_.system, done = std::move(done)](const result<std::string>& answer) {
    done(decoded<actors::reference_data::tables>(answer, [&](std::string_view bytes) {
      actors::reference_data::tables all;
      wire::reader in(bytes);
      for (const auto& c : system.contexts)
        for (auto left = c.is_reference_data ? in.varint() : 0; left > 0; --left) {
          auto r = read_stored_row(in, *c.resource->row);
          all[c.state].push_back({r.id, std::move(r.row)});
        }
      return all;
    }));
  });
}

result<page> shard_reader::ask_for(const page_query& wanted) const try {
  auto asked = begin_question(question::page);
  put_page_query(asked, wanted, replica_.system);
  const auto answer = calls_.call(std::move(asked));
  wire::reader in(answer);
  page found;
  found.complete = in.byte() != 0;
  found.total = in.varint();
  while (!in.done()) found.rows.push_back(read_stored_row(in, *resource_of(replica_.system, wanted.from).row));
  return found;
} catch (const query_refused& e) { return e.why(); }

std::string shard_reader::old_numbers() const { return calls_.call(begin_question(question::old_numbers)); }

// Asked twice: a replica may have come or gone in between. While its snapshot lives, it stays.
std::unique_ptr<storage::snapshot> shard_reader::read() const {
  if (is_here())
    if (auto now = replica_.state.read(); is_here()) return now;
  return std::make_unique<remote_snapshot>(calls_);
}

void shard_reader::copy_to(const std::filesystem::path& directory, const std::stop_token& stop) const {
  const auto file = directory / storage::data_file_name, unfinished = directory / storage::unfinished_copy_name;
  if (is_here()) {
    replica_.state.copy_to(directory, stop);
    if (is_here()) return;
    storage::remove_file(file);  // it may be of the empty state that takes a replica's place
  }
  storage::make_private_directories(directory);
  if (!std::filesystem::is_empty(directory))
    throw storage::storage_error(storage::storage_errc::unsupported,
                                 "The directory " + directory.string() + " is not empty; copy into a new one.");
  try {
    fetch_copy(unfinished, stop);
    storage::rename_durably(unfinished, file);
  } catch (...) {
    storage::remove_file(unfinished);
    throw;
  }
}

void shard_reader::fetch_copy(const std::filesystem::path& file, const std::stop_token& stop) const {
  using storage::storage_errc;
  std::string backup;
  wire::put_fixed64(backup, random_.next());
  const auto call = [&](question what, std::string_view more) {
    if (stop.stop_requested()) throw storage::storage_error(storage_errc::stopped, "The copy was stopped; what there was of it is gone.");
    return calls_.call(begin_question(what).append(backup).append(more));
  };
  std::string made;
  while (made.empty()) made = call(question::copy, {});  // each waits a while over there
  wire::reader in(made);
  const auto made_by = in.take(8);
  const auto bytes = in.varint();
  const auto piece_at = [&](std::uint64_t offset) {
    std::string more(made_by);
    wire::put_varint(more, offset);
    return call(question::piece, more);
  };
  storage::replace_file(file, {});  // so that it is private
  std::ofstream out(file, std::ios::binary);
  constexpr std::uint64_t sync_each_bytes = 32U << 20U;  // a commit beside it never waits for more than that
  for (std::uint64_t have = 0, synced = 0; have < bytes;) {
    const auto piece = piece_at(have);
    if (piece.empty()) throw storage::storage_error(storage_errc::stopped, "Another node could not read its copy to the end; ask again.");
    if (!out.write(piece.data(), static_cast<std::streamsize>(piece.size())).flush())
      throw storage::storage_error(storage_errc::full, file.string() + " cannot be written; make room, or choose another disk.");
    have += piece.size();
    if (have == bytes || have - synced >= sync_each_bytes) storage::sync_path(file), synced = have;
  }
  try {
    (void)piece_at(bytes);
  } catch (const query_refused&) {}  // then the copy over there is deleted later
}

void shard_reader::tick() {
  calls_.tick();
  server_.tick();
}

void shard_reader::stop() {
  server_.stop();
  calls_.stop();
}

}  // namespace crema::cluster
