#include "storage/erasure/person_search.hpp"

#include <algorithm>

#include "core/values/nested.hpp"
#include "storage/erasure/person_digest.hpp"
#include "storage/erasure/personal_data.hpp"

namespace crema::storage {

namespace {

void add_digest(std::set<std::uint64_t>& to, std::optional<std::uint64_t> digest) {
  if (digest) to.insert(*digest);
}

}  // namespace

person_search::person_search(const system_declaration& system, const erasure& asked)
    : system_(system), identifies_(asked.phase() <= erasure_phase::identifying), sought_(asked.named), wanted_(asked.wanted) {
  if (!identifies_) sought_.insert(asked.related.begin(), asked.related.end());
}

void person_search::add_to(erasure& e) const {
  if (e.phase() == erasure_phase::resolving)
    for (const auto& a : named_origins_) e.wanted.insert({system_.contexts[a.first].id, a.second});
  e.aggregates.insert(dead_letters_.begin(), dead_letters_.end());
  for (const auto& [a, at] : found_) e.aggregates.insert({system_.contexts[a.first].id, a.second, at.ms});
  e.related.insert(related_.begin(), related_.end());
  e.accounts.insert(accounts_.begin(), accounts_.end());
}

void person_search::visit_record(const journal_record& r) {
  if (is_first_pass()) last_ = r.sequence;
  // Ignore records that were written after the first pass. Otherwise the search would never end while new requests keep naming the person.
  if (r.sequence > last_) return;
  // Find the aggregate at which the work that led to this record began. `correlation` normally names that aggregate. But if the first
  // request addressed the aggregate by key, `correlation` has no id, so the record's own aggregate is used instead.
  const auto& origin = r.correlation.id != 0 ? r.correlation : r.subject;
  const bool is_origin = aggregate_of(origin) == aggregate_of(r.subject);
  const bool is_creation = is_origin && (r.dead_lettered ? r.dead_lettered->creates : r.previous == 0 && !r.events.empty());
  const auto matched = naming_.contains(aggregate_of(r.subject)) ? match::none : match_of(r, is_creation);
  if (origin.id == 0) {
    if (!r.dead_lettered || (!is_wanted(origin, r.at) && matched == match::none)) return;
    dead_letters_.insert({system_.contexts[origin.context].id, 0, r.at.ms});
    return record_creator(r, origin, false);
  }
  if (matched != match::none) {
    add_finding(found_, aggregate_of(origin), r.at);
    if (!r.events.empty()) naming_.insert(aggregate_of(r.subject));
    if (matched == match::identity && is_origin && identifies_) add_finding(leading_, aggregate_of(origin));
  }
  const bool is_companion = creates_companion(r, system_);
  if (is_companion && is_wanted(r.subject, r.at)) add_finding(found_, aggregate_of(origin), r.at);
  if (is_companion && is_wanted(r.subject, {})) named_origins_.insert(aggregate_of(origin));
  if (identifies_ && is_creation && is_wanted(r.subject, {})) add_finding(leading_, aggregate_of(origin));
  for (const auto* const a : {&origin, &r.subject}) {
    if (a->id != 0 && is_wanted(*a, r.at)) add_finding(found_, aggregate_of(*a), r.at);
    if (const auto known = found_.find(aggregate_of(*a)); known != found_.end()) known->second = std::min(known->second, r.at);
  }
  if (found_.contains(aggregate_of(origin)) && (is_creation || (is_companion && r.is_asked()))) record_creator(r, origin, is_creation);
}

// Notes the user account that created one of the person's aggregates, so that the account is removed from the records. The account is the
// person only if it created the aggregate as its owner; a clerk creates aggregates for many people. An erasure that is repeated after a
// restore has only the list of aggregates to go by, so it treats each listed aggregate as one that the request has named.
void person_search::record_creator(const journal_record& r, const address& origin, bool is_creation) {
  const auto& creator = r.dead_lettered ? r.dead_lettered->message.principal : r.principal;
  const bool leads = is_creation && leading_.contains(aggregate_of(origin));
  const bool is_owner = r.dead_lettered ? !r.dead_lettered->owners.empty() : r.is_by_owner;
  const bool is_person = is_owner && (leads || (is_creation && is_wanted(origin, r.at)));
  add_digest(accounts_, digest_of_account(creator, is_person ? account_scope::everywhere : account_scope::own_aggregates));
  if (!leads) return;
  if (is_owner) add_digest(related_, digest_of_account(creator));
  for (const auto& e : r.events)
    for_each_value(e, [&](const field_place& at, const scalar& s) {
      const auto* const text = std::get_if<std::string_view>(&s);
      if (at.field.identifying && (text == nullptr || !text->starts_with(pseudonym_prefix)))
        add_digest(related_, digest_of_value(system_.formats, at.field, s));
    });
}

// Checks whether the record contains one of the person's values or accounts. A personal text matches in any record. An identifying number
// matches only in a record that creates an aggregate. A user account matches only if it created an aggregate as its owner, and that
// aggregate has no key, because other people may use a keyed aggregate too.
person_search::match person_search::match_of(const journal_record& r, bool is_creation) const {
  if (sought_.empty()) return match::none;
  const auto is_sought = [&](std::optional<std::uint64_t> digest) { return digest && sought_.contains(*digest); };
  const bool is_own_creation = is_creation && r.is_by_owner && r.subject.key.empty();
  auto best = is_own_creation && is_sought(digest_of_account(r.principal)) ? match::identity : match::none;
  const auto compare = [&](const field_place& at, const scalar& s) {
    if ((at.field.personal || (at.field.identifying && is_creation)) && is_sought(digest_of_value(system_.formats, at.field, s)))
      best = std::max(best, at.field.identifying ? match::identity : match::value);
  };
  for_each_decided(r, [&](const value& v) { for_each_value(v, compare); });
  for_each_message(r, [&](const stored_message& m) {
    if (m.payload) for_each_value(m.payload, compare);
  });
  return best;
}

bool person_search::is_wanted(const address& a, timestamp at) const {
  const auto context = system_.contexts[a.context].id;
  return wanted_.contains({context, a.id, 0}) || wanted_.contains({context, a.id, at.ms});
}

}  // namespace crema::storage
