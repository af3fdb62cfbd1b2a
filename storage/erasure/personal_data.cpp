#include "storage/erasure/personal_data.hpp"

#include <algorithm>
#include <cctype>

#include "core/base/process/step.hpp"
#include "core/base/text/case_folding.hpp"
#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/reply_codec.hpp"
#include "core/messages/customer_principal.hpp"
#include "storage/erasure/person_digest.hpp"
#include "storage/layout/layout.hpp"

namespace crema::storage {

namespace {

bool is_pseudonym(std::string_view text) {
  return text.starts_with(pseudonym_prefix) &&
         text.find_first_not_of("0123456789abcdef", pseudonym_prefix.size()) == std::string_view::npos;
}

void for_each_personal_text(const value& v, const std::function<void(const field_spec&, std::string_view)>& visit) {
  if (!v) return;
  for_each_value(v, [&](const field_place& at, const scalar& s) {
    const auto* const text = std::get_if<std::string_view>(&s);
    if (at.field.personal && text != nullptr && !text->empty() && !is_pseudonym(*text)) visit(at.field, *text);
  });
}

// Returns the response that the record stores for a client's retry. The value is empty if the record has no response, or if this program
// cannot decode the response.
value answer_of(const journal_record& r) {
  try {
    return decode_answer(r.answer);
  } catch (const decode_error&) { return {}; }
}

bool is_personal_and_no_text(const field_spec& f, const scalar& s) {
  return f.personal && f.nullable && f.kind != field_kind::text && !std::holds_alternative<std::monostate>(s);
}

// Finds `text` as a whole component of a key. For example, 2345 is a component of "2345|202102", but not of "12345|202102" or
// "1-2345|202102".
std::size_t find_component(std::string_view key, std::string_view text, std::size_t from = 0) {
  const auto continues = [&](std::size_t at) {
    return at < key.size() &&
           (std::isalnum(static_cast<unsigned char>(key[at])) != 0 || std::string_view("-_+@").find(key[at]) != key.npos);
  };
  auto at = key.find(text, from);
  while (at != key.npos && ((at > 0 && continues(at - 1)) || continues(at + text.size()))) at = key.find(text, at + 1);
  return at;
}

// Whether the message goes to an aggregate that belongs to the same person as its sender. That is so in two cases: the message creates a
// child aggregate, or a child sends the message to an aggregate that has the child's id. creates_companion() misses both cases, because it
// recognizes only a receiver that has the id of the aggregate at which the work began.
bool is_for_dependent(const stored_message& m, const system_declaration& system) {
  const auto& sender = system.contexts[m.from.context];
  const auto keeps_id = [&](const auto& p) { return p.command == &m.payload.type() && !p.to && sender.evolver_of(*p.event) != nullptr; };
  return system.contexts[m.to.context].creates_child(m.payload.type()) ||
         (sender.parent && m.to.id == m.from.id && std::ranges::any_of(system.policies, keeps_id));
}

}  // namespace

personal_data::personal_data(const system_declaration& system, const erasure& of)
    : system_(system),
      secret_(of.secret),
      shards_(shards_per_microservice(system, static_cast<shard_id>(of.shards.size()))),
      accounts_(of.accounts),
      texts_(of.texts),
      // Stop replacing the person's keys once the redaction is done. Afterwards the person may have become a customer again, with the same
      // key.
      keys_(of.phase() < erasure_phase::rechecking ? of.keys : std::set<std::uint64_t>()),
      dated_(of.aggregates),
      mandatory_(of.mandatory) {
  for (const auto& c : system.contexts)
    for (const auto& a : dated_)
      if (a.context == c.id && a.id != 0) own_.emplace(c.index, a.id);
  reached_ = own_;
}

// The first pass over the journal only collects the person's values. Later passes track which aggregates received those values. The
// tracking must wait until all values are known. Otherwise an aggregate that got an equal value from an unrelated request would seem to
// have received that value from the person.
void personal_data::visit_record(const journal_record& r) {
  collect(r);
  if (!is_first_pass()) follow(r);
  if (!is_first_pass() && !r.events.empty() && is_reached(r.subject)) find_unique_texts(r);
  if (!r.events.empty() && is_reached(r.subject)) keys_here_.emplace(aggregate_of(r.subject), r.subject.key);
  bool matters = is_affected(r) || is_account_of_person(r.principal, false) || answer_has_personal_text(r);
  for_each_message(r, [&](const stored_message& m) { matters = matters || is_affected(r, m) || is_account_of_person(m.principal, false); });
  if (matters) records_.insert(r.sequence);
}

void personal_data::collect(const journal_record& r) {
  const auto& subject = r.subject;
  if (creates_companion(r, system_) && is_own(r.correlation) && !is_own(subject)) {
    add_finding(own_, aggregate_of(subject));
    dated_.insert({system_.contexts[subject.context].id, subject.id, r.at.ms});
  }
  for (const auto& m : r.messages)
    if (is_for_dependent(m, system_) && is_own(m.from)) add_finding(own_, aggregate_of(m.to));
  recognize_texts(r);
  if (is_own(r)) {
    if (r.previous == 0 && !r.events.empty())
      // A newly created aggregate of the person, such as a child aggregate.
      dated_.insert({system_.contexts[subject.context].id, subject.id, r.at.ms});
    reach(subject);
    if (!subject.key.empty()) add_finding(own_keys_, subject.context, subject.key);
    for_each_decided(r, [this](const value& v) { collect(v); });
  }
  for_each_message(r, [&](const stored_message& m) {
    // Do not collect texts from notifications (messages to people, such as emails), because many people receive the same text.
    if (is_own(r, m) && m.payload.as<notification>() == nullptr) collect(m.payload);
  });
}

// Other shards report the person's texts only as digests (hashes). This function finds the texts in the record that have those digests.
void personal_data::recognize_texts(const journal_record& r) {
  if (texts_.empty()) return;
  const auto recognize = [&](const field_spec&, std::string_view text) {
    const auto digest = digest_of_text(text);
    if (texts_.contains(digest)) add_finding(values_, text);
    if (keys_.contains(digest)) add_finding(key_values_, text);
  };
  for_each_decided(r, [&](const value& v) { for_each_personal_text(v, recognize); });
  for_each_message(r, [&](const stored_message& m) { for_each_personal_text(m.payload, recognize); });
  for_each_personal_text(answer_of(r), recognize);
}

void personal_data::collect(const value& v) {
  for_each_personal_text(v, [&](const field_spec& f, std::string_view text) {
    add_finding(values_, text);
    if (f.identifying) identifying_values_.emplace(text);
    if (!f.nullable && f.min_length > 0) mandatory_.insert(digest_of_text(text));
  });
}

void personal_data::follow(const journal_record& r) {
  const bool is_caused = is_affected(r);
  const bool is_requested =
      r.subject == r.correlation || (r.correlation.id == 0 && !r.subject.key.empty() && r.subject.key == r.correlation.key);
  for_each_decided(r, [&](const value& e) {
    if (follow(e, r.subject, is_caused) || is_reached(r.subject))
      reach(r.subject);
    else if (is_requested)
      for_each_personal_text(e, [&](const field_spec&, std::string_view text) {
        if (values_.contains(text)) independent_.emplace(aggregate_of(r.subject), text);
      });
  });
  for_each_message(r, [&](const stored_message& m) {
    if (!m.ref.is_call() && follow(m.payload, m.to, is_affected(r, m))) reach(m.to);
  });
}

// Returns whether `v`, an event or a message, passes one of the person's values to the aggregate `holder`. `is_caused` says whether `v`
// comes from a record or message that is known to concern the person. If not, only values that are part of an aggregate's key count.
bool personal_data::follow(const value& v, const address& holder, bool is_caused) {
  bool has_value = false;
  for_each_personal_text(v, [&](const field_spec&, std::string_view text) {
    if (!(is_caused ? covers(text, aggregate_of(holder)) : key_values_.contains(text))) return;
    has_value = true;
    if (find_component(holder.key, text) != std::string_view::npos) add_finding(key_values_, text);
  });
  return has_value;
}

// A text that becomes a unique value needs a pseudonym, because the empty texts of two people would be duplicates. Null is no duplicate.
// Only `evolve` knows where an event's text goes, and it may change the text's case or join it with others. So the state is searched.
void personal_data::find_unique_texts(const journal_record& r) {
  const auto& context = system_.contexts[r.subject.context];
  if (context.uniques.empty()) return;
  auto& state = unique_states_[aggregate_of(r.subject)];
  if (r.version == r.events.size()) state = context.state->make();
  if (!state) return;  // the aggregate was reached after its first event, so another pass follows
  process::run_step({"erasure", context.name, r.subject.id, r.sequence}, [&] { fold(context, state.get(), r.events); });
  const auto find_in = [&](const field_path& path, const field_spec& source, std::string_view text) {
    if (!values_.contains(text) || (source.nullable && field_at(*context.state, path)->nullable)) return;
    const auto has_text = [&](const scalar& s) {
      const auto* const unique = std::get_if<std::string_view>(&s);
      return unique != nullptr && case_folded(*unique).find(case_folded(trimmed(text))) != std::string::npos;
    };
    if (any_value_at(context.state->fields[path.front()], state.get(), std::span(path).subspan(1), has_text))
      mandatory_.insert(digest_of_text(text));
  };
  for (const auto& unique : context.uniques)
    for (const auto& path : unique.fields)
      for (const auto& event : r.events) for_each_personal_text(event, std::bind_front(find_in, std::cref(path)));
}

void personal_data::reach(const address& a) {
  if (a.id != 0) add_finding(reached_, aggregate_of(a));
  if (!a.key.empty()) add_finding(reached_keys_, a.context, a.key);
}

bool personal_data::is_own(const address& a) const {
  return own_.contains(aggregate_of(a)) || (!a.key.empty() && own_keys_.contains({a.context, a.key}));
}

bool personal_data::is_own(const journal_record& r) const {
  return is_own(r.subject) ||
         (r.subject.id == 0 && r.dead_lettered && dated_.contains({system_.contexts[r.subject.context].id, 0, r.at.ms}));
}

// Whether the message belongs to the person. For a call to an external service, the receiver's address is not checked: it carries the
// sender's id, but does not name an aggregate.
bool personal_data::is_own(const journal_record& r, const stored_message& m) const {
  return is_own(r) || is_own(m.from) || (!m.ref.is_call() && is_own(m.to)) || (r.arrived_from && is_own(m.correlation));
}

bool personal_data::belongs_only_to_person(const address& a) const {
  return is_own(a) || std::ranges::any_of(key_values_, [&](const auto& text) { return find_component(a.key, text) != std::string::npos; });
}

std::set<aggregate_ref> personal_data::exclusive_aggregates() const {
  std::set<aggregate_ref> all;
  for (const auto& [a, key] : keys_here_)
    if (belongs_only_to_person({a.first, a.second, key})) all.insert(a);
  return all;
}

personal_data::text_set personal_data::names() const {
  auto all = key_values_;
  all.insert(identifying_values_.begin(), identifying_values_.end());
  return all;
}

void personal_data::add_to(erasure& e) const {
  e.aggregates.insert(dated_.begin(), dated_.end());
  for (const auto& text : values_) e.texts.insert(digest_of_text(text));
  for (const auto& text : key_values_) e.keys.insert(digest_of_text(text));
  e.mandatory.insert(mandatory_.begin(), mandatory_.end());
  e.mandatory.insert(e.keys.begin(), e.keys.end());
}

bool personal_data::is_reached(const address& a) const {
  return reached_.contains(aggregate_of(a)) || (!a.key.empty() && reached_keys_.contains({a.context, a.key}));
}

bool personal_data::is_affected(const journal_record& r) const { return is_reached(r.subject) || is_reached(r.correlation) || is_own(r); }

bool personal_data::is_affected(const journal_record& r, const stored_message& m) const {
  return is_affected(r) || is_reached(m.from) || is_reached(m.correlation) || (!m.ref.is_call() && is_reached(m.to));
}

bool personal_data::covers(std::string_view text, aggregate_ref holder) const {
  return key_values_.contains(text) || (values_.contains(text) && !independent_.contains({holder, std::string(text)}));
}

personal_data::ownership personal_data::ownership_of(const value& row) const {
  auto found = ownership::none;
  for_each_value(row, [&](const field_place& at, const scalar& s) {
    if (is_personal_and_no_text(at.field, s)) found = ownership::possible;
  });
  if (found != ownership::none) return found;
  for_each_personal_text(row, [&](const field_spec&, std::string_view text) {
    if (values_.contains(text)) found = std::max(found, key_values_.contains(text) ? ownership::certain : ownership::possible);
  });
  return found;
}

void personal_data::redact(journal_record& r) const {
  bool has_changed = false;
  if (is_affected(r)) for_each_decided(r, [&](value& v) { has_changed = redact(v, aggregate_of(r.subject), is_own(r)) || has_changed; });
  const bool is_own_conversation = is_own(r.correlation) || (r.subject.id == 0 && is_own(r));
  redact(r.principal, is_own_conversation);
  for_each_message(r, [&](stored_message& m) { redact(m.principal, is_own(m.correlation) || (r.subject.id == 0 && is_own(r))); });
  for_each_message(r, [&](stored_message& m) { has_changed = (is_affected(r, m) && redact(m, is_own(r, m))) || has_changed; });
  has_changed = redact_answer(r) || has_changed;
  // A fingerprint is a hash of the request. It is erased, because an attacker could recover the values from it by trying all candidates.
  if (r.idempotency && has_changed) r.idempotency->fingerprint = 0;
  if (r.dead_lettered && (has_changed || is_own(r, r.dead_lettered->message))) redact(*r.dead_lettered);
  for_each_address(r, [&](address& a) {
    if (is_reached(a)) replace_components(a.key, key_values_);
  });
}

bool personal_data::redact(value& v, aggregate_ref source) const { return redact(v, source, own_.contains(source)); }

value personal_data::redacted(value v) const {
  redact(v, {}, true);
  return v;
}

bool personal_data::redact(value& v, aggregate_ref holder, bool wholly) const {
  return v && replace_values(v, [&](const field_place& at, const scalar& s) -> std::optional<replacement> {
           if (wholly && is_personal_and_no_text(at.field, s)) return replacement{};
           const auto* const text = std::get_if<std::string_view>(&s);
           if (!at.field.personal || text == nullptr || !(wholly ? values_.contains(*text) : covers(*text, holder))) return std::nullopt;
           return replacement_of(at.field, *text);
         });
}

// Whether the reply that the record stores contains one of the person's texts. Any equal text counts, without proof that it came from the
// person. The reason is that a reply may repeat a value that was only read from another aggregate, and reads leave no trace in the journal.
bool personal_data::answer_has_personal_text(const journal_record& r) const {
  if (r.answer.empty()) return false;
  const auto answer = answer_of(r);
  if (!answer) return std::ranges::any_of(values_, [&](const auto& text) { return r.answer.find(text) != std::string::npos; });
  bool has = false;
  for_each_personal_text(answer, [&](const field_spec&, std::string_view text) { has = has || covers(text, aggregate_of(r.subject)); });
  return has;
}

// Redacts the record's stored answer, and returns whether it has changed. An answer that cannot be decoded is dropped.
bool personal_data::redact_answer(journal_record& r) const {
  if (r.answer.empty()) return false;
  auto answer = answer_of(r);
  const bool has_changed = !answer || redact(answer, aggregate_of(r.subject), is_own(r));
  r.answer = encode_answer(answer);
  return has_changed;
}

bool personal_data::redact(stored_message& m, bool wholly) const {
  text_set in_payload = key_values_;
  for_each_personal_text(m.payload, [&](const field_spec&, std::string_view text) {
    if (values_.contains(text)) in_payload.emplace(text);
  });
  replace_components(m.timer_name, in_payload);
  const bool has_changed = redact(m.payload, aggregate_of(m.from), wholly);
  const auto* const n = m.payload.as<notification>();
  if (!has_changed && !(n != nullptr && wholly)) return false;
  if (n != nullptr) m.payload = value::of(notification{std::string(pseudonym_prefix), {}, n->about, n->about_id, n->status});
  // For a call to an external service, also erase the stored HTTP request, which may contain the person's values in any encoding. The
  // request is not rebuilt from the redacted payload, because the call's idempotency key must never be sent with different bytes.
  if (m.call) m.call = std::make_shared<const stored_call>(stored_call{m.call->key, m.call->recorded_at, {""}});
  return true;
}

void personal_data::redact(dead_letter& letter) const {
  // The error may quote a personal value, in any spelling.
  letter.error = "(erased, because it concerned a person who was forgotten)";
  // Clear the values that say which user owns the dead letter's request. An empty value matches no user, so the request can no longer be
  // replayed.
  for (auto& claim : letter.owners) claim.text.clear();
  if (letter.idempotency) letter.idempotency->fingerprint = 0;
}

bool personal_data::is_account_of_person(const principal& who, bool is_own_conversation) const {
  const auto has = [&](std::optional<std::uint64_t> digest) { return digest && accounts_.contains(*digest); };
  return has(digest_of_account(who)) || (is_own_conversation && has(digest_of_account(who, account_scope::own_aggregates)));
}

void personal_data::redact(principal& who, bool is_own_conversation) const {
  if (is_account_of_person(who, is_own_conversation)) who = customer_principal();
}

void personal_data::replace_components(std::string& key, const text_set& texts) const {
  for (const auto& text : texts)
    for (auto at = find_component(key, text); at != std::string::npos; at = find_component(key, text, at + 1))
      key.replace(at, text.size(), pseudonym_of(text));
}

replacement personal_data::replacement_of(const field_spec& f, std::string_view text) const {
  if (key_values_.contains(text) || mandatory_.contains(digest_of_text(text))) return {pseudonym_of(text)};
  return f.nullable ? replacement{} : replacement{std::string()};
}

// Returns the pseudonym for a text, which is the same in all shards. It is chosen to hash to the same shard as the text, so that an
// aggregate that is placed by the text stays in its shard.
std::string personal_data::pseudonym_of(std::string_view text) const {
  for (std::uint64_t attempt = 0;; ++attempt) {
    auto candidate = std::string(pseudonym_prefix) + to_hex(number_key(checksum(secret_ + std::string(text), attempt)));
    if (shard_of(placement_hash(candidate), shards_) == shard_of(placement_hash(text), shards_)) return candidate;
  }
}

}  // namespace crema::storage
