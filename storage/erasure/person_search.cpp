#include "storage/erasure/person_search.hpp"

#include <algorithm>

#include "core/nested.hpp"

namespace crema::storage {

namespace {

bool equals_ignoring_case(std::string_view a, std::string_view b) noexcept {
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; };
  return std::ranges::equal(a, b, {}, lower, lower);
}

}  // namespace

std::set<dated_aggregate> person_search::found() const {
  auto all = dead_letters_;
  for (const auto& [a, at] : found_) all.insert({system_.contexts[a.first].id, a.second, at.ms});
  return all;
}

void person_search::take(const journal_record& r) {
  const auto& origin = r.correlation.id != 0 ? r.correlation : r.subject;  // a request by key has no number yet
  if (origin.id == 0) {
    if (r.dead_lettered && (is_wanted(origin, r.at) || names_person(r)))
      dead_letters_.insert({system_.contexts[origin.context].id, 0, r.at.ms});
    return;
  }
  if (!naming_.contains(aggregate_of(r.subject)) && names_person(r)) {
    learn(found_, aggregate_of(origin), r.at);
    if (!r.events.empty()) naming_.insert(aggregate_of(r.subject));
  }
  if (creates_companion(r, system_) && is_wanted(r.subject, r.at)) learn(found_, aggregate_of(origin), r.at);
  for (const auto* const a : {&origin, &r.subject}) {
    if (a->id != 0 && is_wanted(*a, r.at)) learn(found_, aggregate_of(*a), r.at);
    if (const auto known = found_.find(aggregate_of(*a)); known != found_.end()) known->second = std::min(known->second, r.at);
  }
}

bool person_search::names_person(const journal_record& r) const {
  if (texts_.empty()) return false;
  bool is_named = false;
  const auto compare = [&](const field_place& at, const scalar& s) {
    const auto* const stored = std::get_if<std::string_view>(&s);
    if (!at.field.personal || stored == nullptr) return;
    const auto canonical = system_.formats.canonicalized(at.field, s);  // a rule may have composed it
    const auto subject = std::string(at.field.name).append("=").append(canonical ? std::string_view(*canonical) : *stored);
    for (const auto& text : texts_) is_named = is_named || equals_ignoring_case(text, subject);
  };
  for (const auto& e : r.events) for_each_value(e, compare);
  for_each_message(r, [&](const stored_message& m) {
    if (m.payload) for_each_value(m.payload, compare);
  });
  return is_named;
}

bool person_search::is_wanted(const address& a, timestamp at) const {
  const auto context = system_.contexts[a.context].id;
  return wanted_.contains({context, a.id, 0}) || wanted_.contains({context, a.id, at.ms});
}

}  // namespace crema::storage
