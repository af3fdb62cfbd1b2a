// The check of `verify` that projects a view again and compares it with the stored one.
#include <algorithm>
#include <bitset>
#include <boost/unordered/unordered_flat_map.hpp>
#include <stdexcept>

#include "storage/layout/implicit_entry.hpp"
#include "storage/layout/layout.hpp"
#include "storage/maintenance/spill_memory.hpp"
#include "storage/maintenance/verify_parts.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/projection.hpp"

namespace crema::storage {

namespace {

// The rows that the view should have, according to the records so far.
//
// A projection reads its earlier rows, but a full copy of the view may not fit in memory. So a row that equals the stored row is marked as
// *matched*. A matched row takes one bit, and is read from the store when it is needed again. Rows that later records change stay in
// memory, or are spilled to a temporary file.
class expected_rows final : public row_store {
 public:
  expected_rows(const verify_context& in, const view_declaration& view) : in_(in), view_(view), resource_(view.resource) {}

  value get(std::uint64_t id) override {
    if (const auto at = unmatched_.find(id); at != unmatched_.end()) return at->second;
    if (const auto at = spilled_.find(id); at != spilled_.end()) return decode_row(*resource_.row, id, at->second).row;
    return is_matched(id) ? stored(id) : value();
  }

  void put(std::uint64_t id, value row) override {
    const auto before = get(id);
    const bool was_matched = is_matched(id);
    if (was_matched) {
      matched_[id / page_bits].reset(id % page_bits);
      in_.totals.index_digest -= index_digest_of(resource_, id, before);
    }
    for (auto& [finder, index] : searched_) {
      if (!was_matched && has_same_finder_values(resource_, finder, before, row)) continue;
      for (const auto& key : keys_of(finder, id, before)) index.erase(key);
      for (const auto& key : keys_of(finder, id, row)) index.keys.emplace(key);
    }
    spilled_.erase(id);
    if (!row) return (void)unmatched_.erase(id);
    unmatched_[id] = std::move(row);
    changed_.push_back(id);
  }

  void erase(std::uint64_t id) override { put(id, {}); }
  std::uint64_t next_id() override { return last_id_ = view_.next_row_id(last_id_, place_); }

  reference_row last(std::string_view name, const std::vector<scalar>& arguments) override {
    const auto declared = std::ranges::find(resource_.finders, name, &finder_declaration::name);
    if (declared == resource_.finders.end()) throw std::logic_error("view '" + view_.name + "' has no finder '" + std::string(name) + "'");
    const auto finder = static_cast<std::size_t>(declared - resource_.finders.begin());
    const auto prefix = index_prefix(resource_, finder, arguments), end = after_prefix(prefix);
    auto& index = searched(finder);
    const bool by_id = arguments.size() == declared->fields.size();
    std::string key;
    if (auto at = index.keys.lower_bound(std::string_view(end)); at != index.keys.begin() && (--at)->starts_with(prefix)) key = *at;
    // A row is "matched" if the check has already reproduced it in its stored form. `index` has only the keys of unmatched rows, and the
    // keys of matched rows are in the stored index. The stored index is searched only if a matched row could come after the key found so
    // far. That is rare, because a row that changes often is usually the newest.
    if (const auto matched_end = by_id ? prefix + number_key(highest_matched_) + '\0' : end; !index.has_all && key < matched_end)
      key = std::max(key, last_matched(finder, prefix, matched_end));
    if (const auto id = implicit_candidate(*declared, *resource_.row, arguments); id && has_implicit_entry(*declared, *id, get(*id)))
      key = std::max(key, prefix + number_key(*id));
    return key.empty() ? reference_row{} : reference_row{tail_number(key), get(tail_number(key))};
  }

  std::size_t changes() const noexcept { return changed_.size(); }

  // Drops from memory each changed row that now equals its stored row, and marks it as matched. If more than `rows_max` rows remain in
  // memory, they are encoded and moved to spill_memory.
  void match_changed_rows(std::size_t rows_max) {
    std::ranges::sort(changed_);
    changed_.erase(std::unique(changed_.begin(), changed_.end()), changed_.end());
    for (const auto id : changed_) {
      const auto at = unmatched_.find(id);
      if (at == unmatched_.end() || !is_stored(id, at->second)) continue;
      matched_[id / page_bits].set(id % page_bits);
      highest_matched_ = std::max(highest_matched_, id);
      in_.totals.index_digest += index_digest_of(resource_, id, at->second);
      for (auto& [finder, index] : searched_)
        if (!index.has_all)
          for (const auto& key : keys_of(finder, id, at->second)) index.erase(key);
      unmatched_.erase(at);
    }
    changed_.clear();
    if (unmatched_.size() <= rows_max) return;
    for (const auto& [id, row] : unmatched_) spilled_.try_emplace(id, encode_row({}, row));
    unmatched_.clear();
  }

  // Call add_differences() or report_differences() after the last record.
  void add_differences(row_differences& to) {
    match_changed_rows(0);
    for_each_row(in_, resource_, [&](std::uint64_t id, const cursor&) {
      ++to.compared;
      try {
        if (!is_matched(id)) to.add(id, stored(id), get(id));
      } catch (const decode_error&) { to.add(id, "the stored row has other fields"); }
      spilled_.erase(id);
    });
    to.compared += spilled_.size();
    for (const auto& [id, row] : spilled_) to.add(id, {}, get(id));
  }

  void report_differences() {
    match_changed_rows(0);
    std::uint64_t rows = spilled_.size();
    for (const auto& [page, bits] : matched_) rows += bits.count();
    const auto of = [&](std::uint64_t id) { return "The view row " + view_.name + "/" + std::to_string(id); };
    for_each_row(in_, resource_, [&](std::uint64_t id, const cursor& at) {
      ++in_.report.view_rows;
      if (is_matched(id)) return;
      const bool is_expected = spilled_.erase(id) > 0;
      // Throws if the checksum is wrong, which is the more useful fault to report.
      (void)at.value();
      in_.fault(of(id) + " does not match the journal" + (is_expected ? "." : ": there should be none."));
    });
    for (const auto& [id, row] : spilled_) in_.fault(of(id) + " is missing.");
    for (const auto& [key, number] : {std::pair(row_count_key(resource_.id), rows), {view_counter_key(resource_.id.id), last_id_}})
      if (read_number(in_.now, table::meta, key).value_or(0) != number)
        in_.fault("The counter '" + key + "' of view '" + view_.name + "' does not match the journal.");
  }

 private:
  static constexpr std::size_t page_bits = 128;
  static constexpr std::uint64_t skipped_per_search_max = 64;  // the most stored index keys that a search may skip, on average

  // An in-memory index for a query that the projection runs. It holds the keys of the rows that still differ from their stored form
  // ("unmatched" rows). The stored index has the keys of the other rows.
  struct searched_index {
    explicit searched_index(spill_memory& memory) : keys(memory.resource()) {}
    void erase(std::string_view key) {
      if (const auto at = keys.find(key); at != keys.end()) keys.erase(at);
    }

    std::pmr::set<std::pmr::string, std::less<>> keys;
    // Whether `keys` covers all rows, including those that equal their stored form. That is needed if the stored index is unfinished or
    // slow to search.
    bool has_all = false;
    std::uint64_t searches = 0, skipped = 0;
  };

  bool is_matched(std::uint64_t id) const {
    const auto at = matched_.find(id / page_bits);
    return at != matched_.end() && at->second[id % page_bits];
  }

  value stored(std::uint64_t id) const { return read_row(in_.now, *resource_.row, resource_.id, id).value().row; }

  // Whether the row equals the stored row. Only the fields are compared, because a row's version depends on how its changes were grouped
  // into commits.
  bool is_stored(std::uint64_t id, const value& row) const try {
    const auto bytes = in_.now.get(table::views, row_key(resource_.id, id));
    return bytes && (encode_row(decode_row_header(*bytes), row) == *bytes || encode_row({}, stored(id)) == encode_row({}, row));
    // An unreadable row counts as different here, and is reported as damage after the last record.
  } catch (const std::runtime_error&) { return false; }

  std::vector<std::string> keys_of(std::size_t finder, std::uint64_t id, const value& row) const {
    if (resource_.finders[finder].has_nested_path(*resource_.row)) return inner_index_keys(resource_, finder, id, row);
    if (!has_index_key(resource_, finder, row)) return {};
    wire::writer key;
    put_index_key(key, resource_, finder, id, row);
    return {key.str()};
  }

  searched_index& searched(std::size_t finder) {
    const auto [at, is_first] = searched_.try_emplace(finder, memory_);
    auto& index = at->second;
    const auto add = [&](std::uint64_t id) {
      for (const auto& key : keys_of(finder, id, get(id))) index.keys.emplace(key);
    };
    if (is_first) {
      for (const auto& [id, row] : unmatched_) add(id);
      for (const auto& [id, row] : spilled_) add(id);
    }
    const bool needs_all = is_first ? in_.phase_of({resource_.id, resource_.finders[finder].id}) != build_phase::complete
                                    : index.skipped > ++index.searches * skipped_per_search_max;
    if (needs_all && !std::exchange(index.has_all, true))
      for (const auto& [page, bits] : matched_)
        for (std::size_t i = 0; i < page_bits; ++i)
          if (bits[i]) add(page * page_bits + i);
    return index;
  }

  // Returns the last key in the stored index whose row is "matched", that is, already reproduced in its stored form. Other keys are
  // skipped, because they belong to rows from records that this check has not reached yet.
  std::string last_matched(std::size_t finder, const std::string& prefix, const std::string& before) {
    if (!stored_index_) stored_index_ = in_.now.open(table::index);
    auto& at = *stored_index_;
    for (bool there = at.seek_before(before); there && at.key().starts_with(prefix); there = at.prev(), ++searched_.at(finder).skipped)
      if (is_matched(tail_number(at.key()))) return std::string(at.key());
    return {};
  }

  const verify_context& in_;
  const view_declaration& view_;
  const resource_declaration& resource_;
  const shard_position place_ = read_shard_position(in_.now);
  boost::unordered_flat_map<std::uint64_t, std::bitset<page_bits>> matched_;
  boost::unordered_flat_map<std::uint64_t, value> unmatched_;
  spill_memory memory_;
  std::pmr::map<std::uint64_t, std::pmr::string> spilled_{memory_.resource()};  // further unmatched rows, encoded
  std::vector<std::uint64_t> changed_;
  std::map<std::size_t, searched_index> searched_;  // by finder
  std::unique_ptr<cursor> stored_index_;
  std::uint64_t highest_matched_ = 0, last_id_ = 0;
};

class view_check final : public rows_check {
 public:
  view_check(const verify_context& in, const view_declaration& view, std::uint64_t position, std::size_t rows_max,
             row_differences* differences)
      : in_(in), view_(view), position_(position), rows_max_(rows_max), differences_(differences), group_({&view}), rows_(in, view) {}

  void handle(const std::shared_ptr<const journal_record>& record) override try {
    if (has_ended_ || record->sequence >= position_) return;
    group_.apply_events(*record, [this](const view_declaration&) -> row_store& { return rows_; });
    if (rows_.changes() >= std::min(changes_per_match, rows_max_)) rows_.match_changed_rows(rows_max_);
  } catch (const std::exception& e) {
    in_.fault("The view '" + view_.name + "' cannot apply " + place_of(*record) + " and was not compared: " + e.what() + ".");
    if (differences_ != nullptr)
      differences_->add_error("the projection throws on " + in_.name_of(record->subject.context, record->subject.id) + " at offset " +
                              std::to_string(record->sequence) + ": " + e.what());
    has_ended_ = true;
  }

  bool finish() override {
    if (!std::exchange(has_ended_, true))
      in_.guarded([&] { differences_ != nullptr ? rows_.add_differences(*differences_) : rows_.report_differences(); });
    return false;
  }

 private:
  static constexpr std::size_t changes_per_match = 256;

  const verify_context& in_;
  const view_declaration& view_;
  const std::uint64_t position_;
  const std::size_t rows_max_;
  row_differences* const differences_;
  view_group group_;
  expected_rows rows_;
  bool has_ended_ = false;
};

}  // namespace

std::unique_ptr<rows_check> make_view_check(const verify_context& in, const view_declaration& view, std::uint64_t position,
                                            std::size_t rows_max, row_differences* differences) {
  return std::make_unique<view_check>(in, view, position, rows_max, differences);
}

}  // namespace crema::storage
