#include "storage/erasure/personal_data.hpp"

#include <algorithm>
#include <cctype>

#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/reply_codec.hpp"
#include "core/messages/customer_principal.hpp"
#include "storage/erasure/person_digest.hpp"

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

// Empty also if this program cannot read the answer.
value answer_of(const journal_record& r) {
  try {
    return decode_answer(r.answer);
  } catch (const decode_error&) { return {}; }
}

bool is_personal_and_no_text(const field_spec& f, const scalar& s) {
  return f.personal && f.nullable && f.kind != field_kind::text && !std::holds_alternative<std::monostate>(s);
}

// 2345 is a component of "2345|202102", but neither of "12345|202102" nor of "1-2345|202102".
std::size_t find_component(std::string_view key, std::string_view text, std::size_t from = 0) {
  const auto continues = [&](std::size_t at) {
    return at < key.size() &&
           (std::isalnum(static_cast<unsigned char>(key[at])) != 0 || std::string_view("-_+@").find(key[at]) != key.npos);
  };
  auto at = key.find(text, from);
  while (at != key.npos && ((at > 0 && continues(at - 1)) || continues(at + text.size()))) at = key.find(text, at + 1);
  return at;
}

// Whether it creates a child, or goes from a child to an aggregate with the same number. Neither has the number of the conversation.
bool is_for_dependent(const stored_message& m, const system_declaration& system) {
  const auto& sender = system.contexts[m.from.context];
  const auto keeps_number = [&](const auto& p) {
    return p.command == &m.payload.type() && !p.to && sender.evolver_of(*p.event) != nullptr;
  };
  return system.contexts[m.to.context].creates_child(m.payload.type()) ||
         (sender.parent && m.to.id == m.from.id && std::ranges::any_of(system.policies, keeps_number));
}

}  // namespace

personal_data::personal_data(const system_declaration& system, const erasure& of)
    : system_(system),
      secret_(of.secret),
      shards_(shards_per_microservice(system, static_cast<shard_id>(of.shards.size()))),
      accounts_(of.accounts),
      texts_(of.texts),
      keys_(of.phase() < erasure_phase::rechecking ? of.keys : std::set<std::uint64_t>()),  // later, the person may have returned
      dated_(of.aggregates),
      mandatory_(of.mandatory) {
  for (const auto& c : system.contexts)
    for (const auto& a : dated_)
      if (a.context == c.id && a.id != 0) own_.emplace(c.index, a.id);
  reached_ = own_;
}

// Values are followed only once they are known, or an aggregate that had one before the person would seem to have received it.
void personal_data::take(const journal_record& r) {
  collect(r);
  if (!is_first_pass()) follow(r);
  if (!r.events.empty() && is_reached(r.subject)) keys_here_.emplace(aggregate_of(r.subject), r.subject.key);
  bool matters = is_affected(r) || is_theirs(r.principal, false) || answers_with_their_text(r);
  for_each_message(r, [&](const stored_message& m) { matters = matters || is_affected(r, m) || is_theirs(m.principal, false); });
  if (matters) records_.insert(r.sequence);
}

void personal_data::collect(const journal_record& r) {
  const auto& subject = r.subject;
  if (creates_companion(r, system_) && is_own(r.correlation) && !is_own(subject)) {
    learn(own_, aggregate_of(subject));
    dated_.insert({system_.contexts[subject.context].id, subject.id, r.at.ms});
  }
  for (const auto& m : r.messages)
    if (is_for_dependent(m, system_) && is_own(m.from)) learn(own_, aggregate_of(m.to));
  recognize_texts(r);
  if (is_own(r)) {
    if (r.previous == 0 && !r.events.empty())
      dated_.insert({system_.contexts[subject.context].id, subject.id, r.at.ms});  // such as a child
    reach(subject);
    if (!subject.key.empty()) learn(own_keys_, subject.context, subject.key);
    for_each_decided(r, [this](const value& v) { collect(v); });
  }
  for_each_message(r, [&](const stored_message& m) {
    if (is_own(r, m) && m.payload.as<notification>() == nullptr) collect(m.payload);  // many people get the same text
  });
}

// Those that other shards have collected.
void personal_data::recognize_texts(const journal_record& r) {
  if (texts_.empty()) return;
  const auto look = [&](const field_spec&, std::string_view text) {
    const auto digest = digest_of_text(text);
    if (texts_.contains(digest)) learn(values_, text);
    if (keys_.contains(digest)) learn(key_values_, text);
  };
  for_each_decided(r, [&](const value& v) { for_each_personal_text(v, look); });
  for_each_message(r, [&](const stored_message& m) { for_each_personal_text(m.payload, look); });
  for_each_personal_text(answer_of(r), look);
}

void personal_data::collect(const value& v) {
  for_each_personal_text(v, [&](const field_spec& f, std::string_view text) {
    learn(values_, text);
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

// Returns whether `v` gives one of the person's values to `holder`.
bool personal_data::follow(const value& v, const address& holder, bool is_caused) {
  bool has_value = false;
  for_each_personal_text(v, [&](const field_spec&, std::string_view text) {
    if (!(is_caused ? covers(text, aggregate_of(holder)) : key_values_.contains(text))) return;
    has_value = true;
    if (find_component(holder.key, text) != std::string_view::npos) learn(key_values_, text);
  });
  return has_value;
}

void personal_data::reach(const address& a) {
  if (a.id != 0) learn(reached_, aggregate_of(a));
  if (!a.key.empty()) learn(reached_keys_, a.context, a.key);
}

bool personal_data::is_own(const address& a) const {
  return own_.contains(aggregate_of(a)) || (!a.key.empty() && own_keys_.contains({a.context, a.key}));
}

bool personal_data::is_own(const journal_record& r) const {
  return is_own(r.subject) ||
         (r.subject.id == 0 && r.dead_lettered && dated_.contains({system_.contexts[r.subject.context].id, 0, r.at.ms}));
}

// The receiver of a call is no aggregate, although it has its sender's number.
bool personal_data::is_own(const journal_record& r, const stored_message& m) const {
  return is_own(r) || is_own(m.from) || (!m.ref.is_call() && is_own(m.to)) || (r.arrived_from && is_own(m.correlation));
}

bool personal_data::is_only_theirs(const address& a) const {
  return is_own(a) || std::ranges::any_of(key_values_, [&](const auto& text) { return find_component(a.key, text) != std::string::npos; });
}

std::set<aggregate_number> personal_data::only_theirs() const {
  std::set<aggregate_number> all;
  for (const auto& [a, key] : keys_here_)
    if (is_only_theirs({a.first, a.second, key})) all.insert(a);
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

bool personal_data::covers(std::string_view text, aggregate_number holder) const {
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
  // A fingerprint is a hash of the request, from which trying all values would recover them.
  if (r.idempotency && has_changed) r.idempotency->fingerprint = 0;
  if (r.dead_lettered && (has_changed || is_own(r, r.dead_lettered->message))) redact(*r.dead_lettered);
  for_each_address(r, [&](address& a) {
    if (is_reached(a)) replace_components(a.key, key_values_);
  });
}

bool personal_data::redact(value& v, aggregate_number source) const { return redact(v, source, own_.contains(source)); }

value personal_data::redacted(value v) const {
  redact(v, {}, true);
  return v;
}

bool personal_data::redact(value& v, aggregate_number holder, bool wholly) const {
  return v && replace_values(v, [&](const field_place& at, const scalar& s) -> std::optional<replacement> {
           if (wholly && is_personal_and_no_text(at.field, s)) return replacement{};
           const auto* const text = std::get_if<std::string_view>(&s);
           if (!at.field.personal || text == nullptr || !(wholly ? values_.contains(*text) : covers(*text, holder))) return std::nullopt;
           return replacement_of(at.field, *text);
         });
}

// An answer may repeat what a participant has only read, and no record links the two. So the text alone decides.
bool personal_data::answers_with_their_text(const journal_record& r) const {
  if (r.answer.empty()) return false;
  const auto answer = answer_of(r);
  if (!answer) return std::ranges::any_of(values_, [&](const auto& text) { return r.answer.find(text) != std::string::npos; });
  bool has = false;
  for_each_personal_text(answer, [&](const field_spec&, std::string_view text) { has = has || covers(text, aggregate_of(r.subject)); });
  return has;
}

// An answer that cannot be read is dropped.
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
  if (n != nullptr) m.payload = value::of(notification{std::string(pseudonym_prefix), {}, n->about, n->number, n->status});
  // The request was made of the payload, in any encoding. Its key must never go out with other bytes.
  if (m.call) m.call = std::make_shared<const stored_call>(stored_call{m.call->key, m.call->recorded_at, {""}});
  return true;
}

void personal_data::redact(dead_letter& letter) const {
  letter.error = "(erased, because it concerned a person who was forgotten)";  // it may quote a value, in any spelling
  for (auto& claim : letter.owners) claim.text.clear();                        // it matches nobody, so the request cannot be replayed
  if (letter.idempotency) letter.idempotency->fingerprint = 0;
}

bool personal_data::is_theirs(const principal& who, bool is_own_conversation) const {
  const auto has = [&](std::optional<std::uint64_t> digest) { return digest && accounts_.contains(*digest); };
  return has(digest_of_account(who)) || (is_own_conversation && has(digest_of_account(who, account_scope::own_aggregates)));
}

void personal_data::redact(principal& who, bool is_own_conversation) const {
  if (is_theirs(who, is_own_conversation)) who = customer_principal();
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

// The same in all shards. What is placed by the text stays in its shard.
std::string personal_data::pseudonym_of(std::string_view text) const {
  for (std::uint64_t attempt = 0;; ++attempt) {
    auto candidate = std::string(pseudonym_prefix) + to_hex(number_key(checksum(secret_ + std::string(text), attempt)));
    if (shard_of(placement_hash(candidate), shards_) == shard_of(placement_hash(text), shards_)) return candidate;
  }
}

}  // namespace crema::storage
