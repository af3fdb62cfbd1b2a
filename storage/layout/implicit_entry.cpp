#include "storage/layout/implicit_entry.hpp"

#include <string>
#include <utility>

#include "storage/layout/layout.hpp"

namespace crema::storage {

namespace {

bool compares_one_integer(const finder_declaration& finder, const record_type& row) noexcept {
  return !finder.up_to && finder.fields.size() == 1 && row.fields[finder.fields.front()].kind == field_kind::integer;
}

std::optional<std::uint64_t> as_row_id(const scalar& s) noexcept {
  const auto* const n = std::get_if<std::int64_t>(&s);
  return n != nullptr && *n > 0 ? std::optional(static_cast<std::uint64_t>(*n)) : std::nullopt;
}

// A cursor over a table plus one extra key, which has an empty value.
class cursor_with_entry final : public cursor {
 public:
  cursor_with_entry(std::unique_ptr<cursor> stored, std::string entry) : stored_(std::move(stored)), entry_(std::move(entry)) {}

  bool seek(std::string_view key) override {
    place_ = key <= entry_ ? place::before : place::behind;
    return moved_up(stored_->seek(key));
  }
  bool seek_before(std::string_view key) override {
    place_ = key <= entry_ ? place::before : place::behind;
    return moved_down(stored_->seek_before(key));
  }
  bool next() override { return place_ == place::on ? seek(entry_ + '\0') : moved_up(stored_->next()); }
  bool prev() override { return place_ == place::on ? seek_before(entry_) : moved_down(stored_->prev()); }
  std::string_view key() const override { return place_ == place::on ? std::string_view(entry_) : stored_->key(); }
  std::string_view value() const override { return place_ == place::on ? std::string_view() : stored_->value(); }

 private:
  enum class place : std::uint8_t { before, on, behind };

  bool moved_up(bool there) {
    if (place_ == place::before && (!there || stored_->key() >= entry_)) place_ = place::on;
    return there || place_ == place::on;
  }
  bool moved_down(bool there) {
    if (place_ == place::behind && (!there || stored_->key() <= entry_)) place_ = place::on;
    return there || place_ == place::on;
  }

  const std::unique_ptr<cursor> stored_;
  const std::string entry_;
  place place_ = place::before;  // relative to entry_
};

}  // namespace

bool has_implicit_entry(const finder_declaration& finder, std::uint64_t id, const value& row) {
  return row && compares_one_integer(finder, row.type()) && as_row_id(row.type().fields[finder.fields.front()].get(row.data())) == id;
}

std::optional<std::uint64_t> implicit_candidate(const finder_declaration& finder, const record_type& row,
                                                const std::vector<scalar>& arguments) {
  return compares_one_integer(finder, row) && !arguments.empty() ? as_row_id(arguments.front()) : std::nullopt;
}

std::unique_ptr<cursor> open_index(const snapshot& s, const resource_declaration& resource, const finder_declaration& finder,
                                   const std::vector<scalar>& arguments) {
  auto stored = s.open(table::index);
  const auto id = implicit_candidate(finder, *resource.row, arguments);
  const auto found = id ? read_row(s, *resource.row, resource.id, *id) : std::nullopt;
  if (!found || !has_implicit_entry(finder, *id, found->row)) return stored;
  const auto position = static_cast<std::size_t>(&finder - resource.finders.data());
  return std::make_unique<cursor_with_entry>(std::move(stored), index_prefix(resource, position, arguments) + number_key(*id));
}

}  // namespace crema::storage
