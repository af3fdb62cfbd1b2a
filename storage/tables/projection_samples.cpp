#include "storage/tables/projection_samples.hpp"

#include <algorithm>
#include <iterator>
#include <stdexcept>

#include "core/encoding/codec.hpp"
#include "storage/tables/projection.hpp"

namespace crema::storage {

namespace {

// Each projection has this many samples. The first runs after a start fill one half, so that a small system has samples. One run in
// `sample_interval` then replaces a sample of the other half, so that the samples follow the data.
constexpr std::uint64_t sample_slots = 64, sample_interval = 256;
constexpr std::size_t sample_bytes_max = 64U << 10U;
constexpr std::string_view samples_prefix = "sample/";  // FROZEN

std::string prefix_of_samples(stored_id view) { return std::string(samples_prefix) + std::to_string(to_number(view)) + '/'; }
std::string prefix_of_samples(const view_declaration& view, const projection_declaration& projection) {
  return prefix_of_samples(view.resource.id.id).append(projection.event->stored_name).append("/");
}

std::optional<std::uint64_t> slot_of_run(std::uint64_t run) {
  constexpr auto half = sample_slots / 2;
  if (run < half) return run;
  return run % sample_interval == 0 ? std::optional(half + run / sample_interval % half) : std::nullopt;
}

enum class row_access : char { get = 'g', put = 'p', erase = 'e', next_id = 'n', last = 'l' };  // FROZEN

std::string bytes_of_row(const value& row) { return row ? encode_row({}, row) : std::string(); }

// Passes each access on, and notes its kind, the id of the row, and the row.
class recorded_rows final : public row_store {
 public:
  recorded_rows(row_store& real, wire::writer& sample) : real_(real), sample_(sample) {}

  value get(std::uint64_t id) override { return note(row_access::get, {id, real_.get(id)}).state; }
  void put(std::uint64_t id, value row) override { real_.put(id, note(row_access::put, {id, std::move(row)}).state); }
  void erase(std::uint64_t id) override { real_.erase(note(row_access::erase, {id, {}}).id); }
  std::uint64_t next_id() override { return note(row_access::next_id, {real_.next_id(), {}}).id; }
  reference_row last(std::string_view finder, const std::vector<scalar>& arguments) override {
    return note(row_access::last, real_.last(finder, arguments));
  }

 private:
  reference_row note(row_access kind, reference_row row) {
    sample_.byte(static_cast<char>(kind));
    sample_.varint(row.id);
    sample_.bytes(bytes_of_row(row.state));
    return row;
  }

  row_store& real_;
  wire::writer& sample_;
};

// Answers each access from a sample, and ends the run at the first access that the sample does not have.
class replayed_rows final : public row_store {
 public:
  replayed_rows(const record_type& type, std::string_view accesses) : type_(type), accesses_(accesses) {}

  value get(std::uint64_t id) override { return expect(row_access::get, id).state; }
  void put(std::uint64_t id, value row) override { require(bytes_of_row(expect(row_access::put, id).state) == bytes_of_row(row)); }
  void erase(std::uint64_t id) override { expect(row_access::erase, id); }
  std::uint64_t next_id() override { return expect(row_access::next_id).id; }
  reference_row last(std::string_view, const std::vector<scalar>&) override { return expect(row_access::last); }

  bool has_deviated() const noexcept { return has_deviated_; }
  bool has_unused_accesses() const noexcept { return !accesses_.done(); }

 private:
  // The stored row is decoded, because a release may have reordered the fields, which changes a row's bytes but not its meaning.
  reference_row expect(row_access kind, std::optional<std::uint64_t> id = {}) {
    require(!accesses_.done() && static_cast<row_access>(accesses_.byte()) == kind);
    const auto stored_id = accesses_.varint();
    const auto bytes = accesses_.bytes();
    require(id.value_or(stored_id) == stored_id);
    return {stored_id, bytes.empty() ? value() : decode_row(type_, stored_id, bytes).row};
  }
  void require(bool is_as_sampled) {
    has_deviated_ = has_deviated_ || !is_as_sampled;
    if (has_deviated_) throw std::logic_error("the projection differs from its sample");
  }

  const record_type& type_;
  wire::reader accesses_;
  bool has_deviated_ = false;
};

void put_sampled_event(wire::writer& out, const journal_record& r, std::size_t event) {
  const auto& e = r.events[event];
  for (const auto n : {r.sequence + event, r.subject.id, static_cast<std::uint64_t>(r.at.ms), std::uint64_t{e.type().version}})
    out.varint(n);
  out.delimited([&] { encode_fields(e.type(), e.data(), out); });
  out.byte(static_cast<char>(r.principal.kind()));
  out.bytes(r.principal.id());
  out.bytes(r.principal.name());
}

journal_record read_sampled_event(wire::reader& in, const record_type& type) {
  journal_record r;
  r.sequence = in.varint();
  r.subject.id = in.varint();
  r.at.ms = static_cast<std::int64_t>(in.varint());
  const auto version = static_cast<std::uint16_t>(in.varint());
  r.events.push_back(decode_fields(type, version, in.bytes()));
  const auto kind = static_cast<principal_kind>(in.byte());
  const auto id = in.bytes();
  r.principal = principal(kind, id, in.bytes());
  return r;
}

// A run that throws proves nothing about the rows, and a rebuild would only fail. `check-upgrade` reports such a projection. A damaged
// sample proves nothing either, and the scrub reports it.
bool contradicts_sample(const view_declaration& view, const projection_declaration& projection, const cursor& sample) {
  std::optional<replayed_rows> rows;
  try {
    wire::reader in(sample.value());
    const auto r = read_sampled_event(in, *projection.event);
    project(view, projection, rows.emplace(*view.resource.row, in.rest()), r, 0);
    return rows->has_deviated() || rows->has_unused_accesses();
  } catch (const std::exception&) { return rows && rows->has_deviated(); }
}

}  // namespace

void projection_sampler::apply(const view_declaration& view, const projection_declaration& projection, row_store& rows,
                               const journal_record& r, std::size_t event) {
  if (runs_.size() <= view.index) runs_.resize(view.index + 1U);
  auto& runs = runs_[view.index];
  if (runs.empty()) runs.resize(view.projections.size());
  const auto slot = slot_of_run(runs[static_cast<std::size_t>(&projection - view.projections.data())]++);
  if (!slot) return project(view, projection, rows, r, event);

  wire::writer sample;
  put_sampled_event(sample, r, event);
  recorded_rows recorded(rows, sample);
  project(view, projection, recorded, r, event);
  if (sample.size() <= sample_bytes_max) taken_.emplace_back(prefix_of_samples(view, projection) + std::to_string(*slot), sample.str());
}

void projection_sampler::move_into(commit_item& item) {
  std::ranges::move(taken_, std::back_inserter(item.meta));
  taken_.clear();
}

bool contradicts_samples(const snapshot& now, const view_declaration& view) {
  const auto at = now.open(table::meta);
  for (const auto& projection : view.projections) {
    const auto prefix = prefix_of_samples(view, projection);
    for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next())
      if (contradicts_sample(view, projection, *at)) return true;
  }
  return false;
}

std::vector<std::string> sample_keys(const snapshot& now, std::optional<stored_id> view) {
  const auto prefix = view ? prefix_of_samples(*view) : std::string(samples_prefix);
  std::vector<std::string> keys;
  const auto at = now.open(table::meta);
  for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next()) keys.emplace_back(at->key());
  return keys;
}

}  // namespace crema::storage
