#include "storage/maintenance/respelling.hpp"

#include "storage/tables/layout.hpp"

namespace crema::storage {

void respelling::look(const value& v, const address& of) {
  if (!v) return;
  for (const auto& f : v.type().fields) {
    const auto canonical = system_.formats.respelled(f, f.get(v.data()));
    if (!canonical) continue;
    const auto old = std::get<std::string_view>(f.get(v.data()));
    canonical_.emplace(old, *canonical);
    if (const auto at = of.key.find(old); at != std::string::npos)
      new_keys_.emplace(key{of.context, of.key}, std::string(of.key).replace(at, old.size(), *canonical));
  }
}

void respelling::look(const journal_record& r) {
  for (const auto& e : r.events) look(e, r.subject);
  for_each_message(r, [this](const stored_message& m) { look(m.payload, m.to); });
  if (r.events.empty() || r.subject.key.empty()) return;
  auto now = r.subject;
  respell(now);
  numbers_.emplace(key{now.context, now.key}, now.id);
  if (now.id != r.subject.id) merged_.try_emplace({now.context, now.id});
}

// A notification has the number in a personal text of any format.
void respelling::respell(value& v) const {
  if (!v) return;
  for (const auto& f : v.type().fields) {
    const auto s = f.get(v.data());
    const auto* const text = std::get_if<std::string_view>(&s);
    if (text == nullptr || (f.format == text_format::any && !f.personal)) continue;
    if (const auto found = canonical_.find(*text); found != canonical_.end()) v = v.with(f, found->second);
  }
}

void respelling::respell(address& a) const {
  if (a.key.empty()) return;
  if (const auto found = new_keys_.find({a.context, a.key}); found != new_keys_.end()) a.key = found->second;
  if (const auto found = numbers_.find({a.context, a.key}); found != numbers_.end() && a.id != 0) a.id = found->second;
}

void respelling::respell(journal_record& r) const {
  if (canonical_.empty()) return;
  for (auto* const a : {&r.subject, &r.correlation}) respell(*a);
  for (auto& e : r.events) respell(e);
  if (r.held) {
    respell(r.held->undo);
    for (auto* const a : {&r.held->subject, &r.held->correlation}) respell(*a);
  }
  for_each_message(r, [this](stored_message& m) {
    respell(m.payload);
    for (auto* const a : {&m.to, &m.from, &m.correlation}) respell(*a);
  });
}

void respelling::merge(journal_record& r) {
  const auto found = merged_.find({r.subject.context, r.subject.id});
  if (found == merged_.end()) return;
  const auto& context = system_.contexts[r.subject.context];
  auto& one = found->second;
  if (!one.state) one.state = context.state->make();
  for (auto& e : r.events) {
    if (const auto restated = context.evolver_of(e.type())->restated) e = restated(one.state.get(), e.data());
    fold(context, one.state.get(), {e});
  }
  r.version = one.version += r.events.size();
  if (!r.events.empty() || r.idempotency) r.previous = std::exchange(one.last, r.sequence);
}

}  // namespace crema::storage
