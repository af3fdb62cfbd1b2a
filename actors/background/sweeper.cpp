#include "actors/background/sweeper.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "actors/background/duty_names.hpp"
#include "actors/calls/pause.hpp"
#include "actors/dispatch/inbox.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/implicit_entry.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/sweep_cursor.hpp"
#include "storage/tables/build_state.hpp"

namespace crema::actors {

namespace {

constexpr milliseconds poll_interval{10};

struct sweeps_on_disk {};

// Returns nullopt for an unknown literal.
std::optional<scalar> finder_scalar(const field_spec& parameter, const setting_value& given) {
  if (const auto* const is = std::get_if<bool>(&given)) return *is;
  if (const auto* const number = std::get_if<std::int64_t>(&given)) return *number;
  const std::string_view text = std::get<std::string>(given);
  if (parameter.kind != field_kind::literal) return text;
  const auto at = std::ranges::find(parameter.literals, text);
  return at == parameter.literals.end() ? std::nullopt : std::optional<scalar>(at - parameter.literals.begin());
}

class sweeper : public base_actor {
 public:
  sweeper(caf::actor_config& cfg, const sweeper_dependencies& shared, fence guard)
      : base_actor(cfg), shared_(shared), guard_(guard), context_(shared.system.contexts[guard.where.context]) {}

  caf::behavior make_behavior() override {
    // Register before the barrier, so that later messages have a receiver.
    shared_.directory.sweeper(context_.index).set(caf::actor_cast<caf::actor>(this));
    append({});
    return handle(
        [this](sweeper_wakeup) {
          has_more_ = is_waiting_;
          if (!is_waiting_) append({});
        },
        [this](sweeps_on_disk) {
          is_waiting_ = false;
          take_oldest();
          if (!is_waiting_ && std::exchange(has_more_, false)) append({});
        });
  }

  const char* name() const override { return "crema.sweeper"; }

 private:
  // The lane is read from disk, so all appends of this actor and its predecessor must be durable first.
  void append(append_request request) {
    assert_that(!is_waiting_, "a sweeper appends only after its last append is durable");
    request.guard = guard_;
    request.deferrable = true;
    is_waiting_ = true;
    const auto written = shared_.journal.append_and_notify(std::move(request), this, sweeps_on_disk{});
    if (!written) return quit();
    for (const auto& m : written->messages) {
      if (!m.sweep_cursor) under_way_.push_back(m.ref);
      shared_.dispatcher.dispatch(m);
    }
  }

  void take_oldest() {
    const auto now = shared_.store.read();
    const auto prefix = storage::lane_prefix(guard_.where, shared_.types);
    const auto at = storage::open_lane(*now, prefix);
    if (!at->seek(prefix) || !at->key().starts_with(prefix)) return;
    const auto sweep = decode_waiting(at->value(), shared_.types);
    append_request request{.record = shared_.records.new_record({context_.index, 0, {}})};
    copy_origin(*request.record, sweep);
    request.record->consumed = {storage::parse_outbox_key(at->key(), shared_.types)};
    const auto sequence = request.record->consumed.front().id.sequence;
    if (context_.service) {
      resume_on(sweep.payload, request);
    } else if (sweep.sweep_cursor->size() == storage::sweep_hash_bytes && sequence >= decided_before_) {
      // Its first page must not overtake the verdict of the chain that has caused it.
      const auto decided = shared_.transactions.decided_before(context_.index);
      if (sequence >= decided) return look_later();
      decided_before_ = decided;
      return append({});
    } else if (!has_capacity(*now) || !add_page(*now, sweep, *request.record)) {
      return look_later();
    }
    append(std::move(request));
  }

  void look_later() {
    is_waiting_ = true;
    send_after(this, poll_interval, sweeps_on_disk{});
  }

  void resume_on(const value& event, append_request& request) const {
    auto& status = shared_.contexts[context_.index];
    const auto& service = *context_.service;
    if (status.service.paused && service.resumes_on == &event.type() && service.resumes(event.data(), status.service.restored_at))
      resume_with(request, context_, status, shared_.directory, "a comparison");
  }

  bool has_capacity(const storage::snapshot& now) {
    std::erase_if(under_way_, [&](const auto& ref) { return !now.get(storage::table::outbox, storage::outbox_key(ref, shared_.types)); });
    return under_way_.size() <= shared_.settings.sweep_page_size / 2;
  }

  const sweep_declaration* declaration_of(const storage::stored_message& sweep) const {
    for (const auto& s : shared_.system.sweeps)
      if (s.command == &sweep.payload.type() && sweep.sweep_cursor->starts_with(storage::first_cursor(s, sweep.payload))) return &s;
    return nullptr;
  }

  // An upgrade has made its position meaningless. A replay of the dead letter begins anew, if the command is still swept.
  void give_up(storage::stored_message sweep, storage::journal_record& r) const {
    const auto why =
        "The sweep '" + std::string(sweep.payload.type().name) + "' has ended early, as its finder or its arguments have changed.";
    if (const auto* const present = shared_.system.sweep_of(context_, sweep.payload.type()))
      sweep.sweep_cursor = std::make_shared<const std::string>(storage::first_cursor(*present, sweep.payload));
    sweep.ref.where = guard_.where;
    r.dead_lettered = storage::dead_letter{std::move(sweep), why, 1, r.at};
    ++shared_.contexts[context_.index].dead_letters;
    shared_.duties.give_up(duty_names::sweeps(context_.name), why);
    telemetry::log(telemetry::level::error,
                   with_program_name("a sweep has ended early, and went to the dead letters; see: crema deadletters list"),
                   {{"context", context_.name}, {"reason", why}});
  }

  // False: the finder is still being built.
  bool add_page(const storage::snapshot& now, const storage::stored_message& sweep, storage::journal_record& r) const {
    const auto* const declared = declaration_of(sweep);
    if (declared == nullptr) {
      give_up(sweep, r);
      return true;
    }
    const auto& resource = *context_.resource;
    const auto finder = std::ranges::find(resource.finders, declared->finder, &finder_declaration::name);
    const auto which = static_cast<std::size_t>(finder - resource.finders.begin());
    if (const auto built = storage::read_build_state(now, {resource.id, finder->id});
        (built && built->phase != storage::build_phase::complete) || storage::is_refolding(now, context_))
      return false;
    shared_.duties.succeed(duty_names::sweeps(context_.name), shared_.time.steady_ms());

    std::vector<setting_value> given;
    for (const auto& argument : declared->arguments) given.push_back(argument(sweep.payload.data()));
    std::vector<scalar> arguments;
    for (const auto& g : given) {
      const auto s = finder_scalar(finder->parameter(*resource.row, arguments.size()), g);
      if (!s) return true;
      arguments.push_back(*s);
    }
    auto prefix = storage::index_prefix(resource, which, arguments);
    const auto end = storage::after_prefix(prefix);
    if (finder->up_to)
      prefix = storage::index_prefix(resource, which, {arguments.begin(), arguments.end() - 1}) + storage::present_mark(arguments.back());

    const auto at = storage::open_index(now, resource, *finder, arguments);
    for (bool there = at->seek(prefix + sweep.sweep_cursor->substr(storage::sweep_hash_bytes)); there && at->key() < end;
         there = at->next()) {
      const bool is_full = r.messages.size() == shared_.settings.sweep_page_size;
      auto& m = r.messages.emplace_back();
      copy_message(m, sweep);
      if (is_full) {
        m.ref.where = guard_.where;
        m.sweep_cursor = std::make_shared<const std::string>(
            sweep.sweep_cursor->substr(0, storage::sweep_hash_bytes).append(at->key().substr(prefix.size())));
        break;
      }
      const auto id = storage::tail_number(at->key());
      m.to = context_.key_of ? storage::read_address(now, context_, id, shared_.types) : storage::address{context_.index, id, {}};
      m.ref.where = shared_.locations.lane_of(m.to);
      m.causation = 0;
    }
    return true;
  }

  const sweeper_dependencies shared_;
  const fence guard_;
  const context_declaration& context_;
  std::vector<storage::outbox_ref> under_way_;  // commands that were not consumed at the last check
  std::uint64_t decided_before_ = 0;            // the store has no earlier intent of the context
  bool is_waiting_ = false;                     // for sweeps_on_disk
  bool has_more_ = false;                       // a sweep was recorded after the pending barrier
};

}  // namespace

caf::actor spawn_sweeper(base_actor& parent, const sweeper_dependencies& shared, fence guard) {
  return parent.spawn<sweeper, caf::monitored>(shared, guard);
}

}  // namespace crema::actors
