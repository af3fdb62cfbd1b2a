#include "storage/maintenance/forget.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <map>

#include "base/text/program_name.hpp"
#include "core/nested.hpp"
#include "storage/store.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view in_place = "(forgotten)";

std::map<std::string_view, const field_spec*> personal_texts_of(const system_declaration& system) {
  std::map<std::string_view, const field_spec*> names;
  for (const auto& c : system.contexts)
    for (const auto& e : c.events)
      for_each_field(e.type->fields, [&](const field_spec& f) {
        if (f.personal && f.kind == field_kind::text) names.emplace(f.name, &f);
      });
  return names;
}

std::string pseudonym(std::uint64_t random) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text = "forgotten-";
  for (int i = 0; i < 16; ++i, random >>= 4U) text += digits[random & 15U];
  return text;
}

// Matches only a whole key component: 2345 matches neither "12345|202102" nor "1-2345|202102".
bool replace_in(std::string& key, const std::string& what, const std::string& by) {
  constexpr std::string_view also_in_numbers = "-_+@";
  const auto is_part = [&](std::size_t at) {
    return at < key.size() &&
           (std::isalnum(static_cast<unsigned char>(key[at])) != 0 || also_in_numbers.find(key[at]) != std::string_view::npos);
  };
  bool replaced = false;
  for (auto at = key.find(what); !what.empty() && at != std::string::npos; at = key.find(what, at + 1)) {
    if ((at > 0 && is_part(at - 1)) || is_part(at + what.size())) continue;
    key.replace(at, what.size(), by);
    at += by.size() - 1;
    replaced = true;
  }
  return replaced;
}

}  // namespace

eraser::eraser(const system_declaration& system, const std::vector<std::string>& whom, std::uint64_t seed,
               const std::vector<shard_id>& shards)
    : formats_(system.formats), shards_(shards), random_(seed) {
  for (const auto& asked : whom) {
    if (asked.find('=') != std::string::npos)
      add_with_pseudonym(found_by_text(system, asked));
    else
      theirs_.insert(persons_.emplace_back(found_by_number(system, asked)).is);
  }
}

void eraser::add_with_pseudonym(person p) {
  const auto stays = [&](shard_id n) { return shard_of(placement_hash(p.instead), n) == shard_of(placement_hash(p.text), n); };
  do p.instead = pseudonym(random_());
  while (!std::ranges::all_of(shards_, stays));
  persons_.push_back(std::move(p));
}

// A text that a rule has composed need not be canonical, and may be the key of a separate aggregate. So each spelling gets its own
// pseudonym.
void eraser::add_spelling(const field_spec& f, const scalar& s) {
  const auto canonical = formats_.canonicalized(f, s);
  const auto* const known = canonical ? named_in(f, std::string_view(*canonical)) : nullptr;
  if (known == nullptr || named_in(f, s) != nullptr) return;
  for (auto& same : persons_) same.found = same.found || same.text == *canonical;
  add_with_pseudonym({known->asked, known->field, std::string(std::get<std::string_view>(s)), {}, {}});
}

eraser::person eraser::found_by_text(const system_declaration& system, const std::string& asked) {
  const auto equals = asked.find('=');
  person p{asked, asked.substr(0, equals), asked.substr(equals + 1), {}, {}};
  const auto known = personal_texts_of(system);
  if (const auto f = known.find(p.field); f != known.end() && !p.text.empty()) {
    p.text = system.formats.canonicalized(*f->second, p.text).value_or(p.text);
    return p;
  }
  std::string all;
  for (const auto& [name, field] : known) all.append(all.empty() ? "" : ", ").append(name);
  throw_format_error("'" + asked + "' names no personal field of " + system.name + "; there are " + (all.empty() ? "none" : all));
}

eraser::person eraser::found_by_number(const system_declaration& system, const std::string& asked) {
  const auto slash = std::min(asked.find('/'), asked.size());
  const auto context =
      std::find_if(system.contexts.begin(), system.contexts.end(), [&](const auto& c) { return c.name == asked.substr(0, slash); });
  std::uint64_t id = 0;
  const auto* const end = asked.data() + asked.size();
  if (context == system.contexts.end() || slash == asked.size() || std::from_chars(asked.data() + slash + 1, end, id).ptr != end || id == 0)
    throw_format_error("'" + asked + "' identifies no person in " + system.name +
                       ": give a personal field (FIELD=TEXT), or an aggregate (" + system.contexts.front().name + "/1)");
  if (context->key_of) throw_format_error("'" + asked + "' is found by a key, not by its number; give that key (FIELD=TEXT)");
  return {asked, {}, {}, {}, {context->index, id}};
}

// Another personal field may have the same text: a notification does.
const eraser::person* eraser::named_in(const field_spec& f, const scalar& s) const {
  const auto* const text = std::get_if<std::string_view>(&s);
  if (text == nullptr) return nullptr;
  const auto names = [&](const person& p) { return !p.text.empty() && p.text == *text && (f.personal || p.field == f.name); };
  const auto found = std::find_if(persons_.begin(), persons_.end(), names);
  return found == persons_.end() ? nullptr : &*found;
}

bool eraser::look(const value& v) {
  bool names_one = false;
  if (!v) return false;
  for_each_value(v, [&](const field_place& at, const scalar& s) {
    add_spelling(at.field, s);
    const auto* const p = named_in(at.field, s);
    if (p == nullptr) return;
    for (auto& same : persons_) same.found = same.found || same.text == p->text;  // one may be named in several spellings
    names_one = true;
  });
  return names_one;
}

void eraser::look(const journal_record& r) {
  for (auto& p : persons_) p.found = p.found || (p.text.empty() && p.is == aggregate{r.subject.context, r.subject.id});
  for (const auto& e : r.events)
    if (look(e)) theirs_.insert({r.subject.context, r.subject.id});
  for (const auto& m : r.messages)
    if (look(m.payload) && !m.call) under_way_.insert(m.ref.id);  // an erased call is never sent
  if (r.dead_lettered) look(r.dead_lettered->message.payload);
  for (const auto& done : r.consumed) under_way_.erase(done.id);
  for (const auto& [due, id] : r.fired) under_way_.erase(id);
  for (const auto& timer : r.cancelled) under_way_.erase(timer.ref.id);
}

void eraser::require_found() const {
  for (const auto& p : persons_)
    if (!p.found) throw_format_error("no data matches '" + p.asked + "'; nothing was written");
  if (!under_way_.empty())
    throw_format_error(with_program_name(
        "messages about this person are still pending; start the node until 'crema outbox' shows none, stop it, and try again"));
}

bool eraser::erase(value& v, bool belongs_to_subject) const {
  if (!v) return false;
  return replace_values(v, [&](const field_place& at, const scalar& now) -> std::optional<replacement> {
    const auto& f = at.field;
    if (const auto* const p = named_in(f, now)) return replacement{p->instead};
    if (!belongs_to_subject || !f.personal) return std::nullopt;
    if (f.nullable) return replacement{};
    if (f.kind == field_kind::text && now != scalar(std::string_view())) return replacement{std::string(in_place)};
    return std::nullopt;
  });
}

bool eraser::erase(journal_record& r) const {
  const bool own = belongs_to_subject(r.subject);
  bool changed = false;
  for (auto& e : r.events) changed = erase(e, own) || changed;
  if (r.held) changed = erase(r.held->undo, own) || changed;
  for_each_message(r, [&](stored_message& m) {
    for (const auto& p : persons_) changed = replace_in(m.timer_name, p.text, p.instead) || changed;
    if (!erase(m.payload, own || belongs_to_subject(m.from) || belongs_to_subject(m.to))) return;
    changed = true;
    // The request was made of the payload, in any encoding. Its key must never go out with other bytes.
    if (m.call) m.call = std::make_shared<const stored_call>(stored_call{m.call->key, m.call->recorded_at, {""}});
  });
  for_each_address(r, [&](address& a) {
    for (const auto& p : persons_) changed = replace_in(a.key, p.text, p.instead) || changed;
  });
  if (r.dead_lettered)
    for (auto& claim : r.dead_lettered->owners)
      if (own || changed || std::ranges::any_of(persons_, [&](const auto& p) { return p.text == claim.text; })) {
        claim.text.clear();  // it matches nobody, so the request cannot be replayed
        changed = true;
      }
  // The fingerprint hashes the whole request, so brute force could recover personal data.
  if (changed && r.idempotency) r.idempotency->fingerprint = 0;
  if (changed && r.dead_lettered && r.dead_lettered->idempotency) r.dead_lettered->idempotency->fingerprint = 0;
  return changed;
}

}  // namespace crema::storage
