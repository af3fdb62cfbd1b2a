#include "actors/background/fan_out_sender.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "actors/background/job_names.hpp"
#include "actors/calls/pause.hpp"
#include "actors/dispatch/inbox.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/fan_out_cursor.hpp"
#include "storage/layout/implicit_entry.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/build_state.hpp"

namespace crema::actors {

namespace {

constexpr milliseconds poll_interval{10};

struct fan_outs_on_disk {};

// Converts an argument to the type of a parameter of a finder (a declared query). Returns nullopt if the parameter is an enumeration that
// lacks the given value.
std::optional<scalar> finder_scalar(const field_spec& parameter, const setting_value& given) {
  if (const auto* const is = std::get_if<bool>(&given)) return *is;
  if (const auto* const number = std::get_if<std::int64_t>(&given)) return *number;
  const std::string_view text = std::get<std::string>(given);
  if (parameter.kind != field_kind::literal) return text;
  const auto at = std::ranges::find(parameter.literals, text);
  return at == parameter.literals.end() ? std::nullopt : std::optional<scalar>(at - parameter.literals.begin());
}

class fan_out_sender : public base_actor {
 public:
  fan_out_sender(caf::actor_config& cfg, const fan_out_sender_dependencies& shared, fence guard)
      : base_actor(cfg), shared_(shared), guard_(guard), context_(shared.system.contexts[guard.where.context]) {}

  caf::behavior make_behavior() override {
    // Register in the actor directory first, so that new messages can reach this actor. The empty append then waits until all older
    // messages are durable and can be read from the store.
    shared_.directory.fan_out_sender(context_.index).set(caf::actor_cast<caf::actor>(this));
    append({});
    return handle(
        [this](fan_out_sender_wakeup) {
          has_more_ = is_waiting_;
          if (!is_waiting_) append({});
        },
        [this](fan_outs_on_disk) {
          is_waiting_ = false;
          process_oldest();
          if (!is_waiting_ && std::exchange(has_more_, false)) append({});
        });
  }

  const char* name() const override { return "crema.fan_out_sender"; }

 private:
  // Appends, and waits until the append is durable. The outbox queue is read from the store, so all appends of this actor and of its
  // predecessor must be durable before the next read.
  void append(append_request request) {
    assert_that(!is_waiting_, "a fan-out sender appends only after its last append is durable");
    request.guard = guard_;
    request.deferrable = true;
    is_waiting_ = true;
    const auto written = shared_.journal.append_and_notify(std::move(request), this, fan_outs_on_disk{});
    if (!written) return quit();
    for (const auto& m : written->messages) {
      if (!m.fan_out_cursor) in_flight_.push_back(m.ref);
      shared_.dispatcher.dispatch(m);
    }
  }

  void process_oldest() {
    const auto now = shared_.store.read();
    const auto prefix = storage::queue_prefix(guard_.where, shared_.types);
    const auto at = storage::open_queue(*now, prefix);
    if (!at->seek(prefix) || !at->key().starts_with(prefix)) return;
    const auto fan_out = decode_waiting(at->value(), shared_.types);
    append_request request{.record = shared_.records.new_record({context_.index, 0, {}})};
    copy_origin(*request.record, fan_out);
    request.record->consumed = {storage::parse_outbox_key(at->key(), shared_.types)};
    const auto sequence = request.record->consumed.front().id.sequence;
    if (context_.service) {
      resume_on(fan_out.payload, request);
    } else if (fan_out.fan_out_cursor->size() == storage::fan_out_hash_bytes && sequence >= decided_before_) {
      // The transaction that caused this fan-out may still have intents in this context. Send the first commands only after the intents
      // from before the fan-out have committed or aborted, and the records of those outcomes are durable.
      const auto decided = shared_.transactions.decided_before(context_.index);
      if (sequence >= decided) return poll_later();
      decided_before_ = decided;
      return append({});
    } else if (!has_capacity(*now) || !add_page(*now, fan_out, *request.record)) {
      return poll_later();
    }
    append(std::move(request));
  }

  void poll_later() {
    is_waiting_ = true;
    send_after(this, poll_interval, fan_outs_on_disk{});
  }

  void resume_on(const value& event, append_request& request) const {
    auto& status = shared_.contexts[context_.index];
    const auto& service = *context_.service;
    if (status.service.paused && service.resumes_on == &event.type() && service.resumes(event.data(), status.service.restored_at))
      resume_with(request, context_, status, shared_.directory, "a comparison with the service's records");
  }

  bool has_capacity(const storage::snapshot& now) {
    std::erase_if(in_flight_, [&](const auto& ref) { return !now.get(storage::table::outbox, storage::outbox_key(ref, shared_.types)); });
    return in_flight_.size() <= shared_.settings.fan_out_page_size / 2;
  }

  const fan_out_declaration* declaration_of(const storage::stored_message& fan_out) const {
    for (const auto& s : shared_.system.fan_outs)
      if (s.command == &fan_out.payload.type() && fan_out.fan_out_cursor->starts_with(storage::first_cursor(s, fan_out.payload))) return &s;
    return nullptr;
  }

  // Moves a fan-out (a command for every result of a query) to the dead letters. An upgrade has changed the query or its arguments, so the
  // stored cursor is invalid. If the command is still declared as a fan-out, a replay of the dead letter starts again from the first page.
  void give_up(storage::stored_message fan_out, storage::journal_record& r) const {
    const auto why =
        "The fan-out '" + std::string(fan_out.payload.type().name) +
        "' has ended early, because an upgrade changed its finder or its arguments. Some aggregates may not have received the command.";
    if (const auto* const present = shared_.system.fan_out_of(context_, fan_out.payload.type()))
      fan_out.fan_out_cursor = std::make_shared<const std::string>(storage::first_cursor(*present, fan_out.payload));
    fan_out.ref.where = guard_.where;
    r.dead_lettered = storage::dead_letter{std::move(fan_out), why, 1, r.at};
    ++shared_.contexts[context_.index].dead_letters;
    shared_.jobs.give_up(job_names::fan_outs(context_.name), why);
    telemetry::log(
        telemetry::level::error,
        with_program_name(
            "a fan-out ended before it reached all of its aggregates, and went to the dead letters; see: crema deadletters list"),
        {{"context", context_.name}, {"reason", why}});
  }

  // Adds to `r` one command for each aggregate on the next page of the fan-out's query. Returns false if the query's index or the context's
  // states are still being built.
  bool add_page(const storage::snapshot& now, const storage::stored_message& fan_out, storage::journal_record& r) const {
    const auto* const declared = declaration_of(fan_out);
    if (declared == nullptr) {
      give_up(fan_out, r);
      return true;
    }
    const auto& resource = *context_.resource;
    const auto finder = std::ranges::find(resource.finders, declared->finder, &finder_declaration::name);
    const auto which = static_cast<std::size_t>(finder - resource.finders.begin());
    if (const auto built = storage::read_build_state(now, {resource.id, finder->id});
        (built && built->phase != storage::build_phase::complete) || storage::is_rebuilding_states(now, context_))
      return false;
    shared_.jobs.succeed(job_names::fan_outs(context_.name), shared_.time.steady_ms());

    std::vector<setting_value> given;
    for (const auto& argument : declared->arguments) given.push_back(argument(fan_out.payload.data()));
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
    for (bool there = at->seek(prefix + fan_out.fan_out_cursor->substr(storage::fan_out_hash_bytes)); there && at->key() < end;
         there = at->next()) {
      const bool is_full = r.messages.size() == shared_.settings.fan_out_page_size;
      auto& m = r.messages.emplace_back();
      copy_message(m, fan_out);
      if (is_full) {
        m.ref.where = guard_.where;
        m.fan_out_cursor = std::make_shared<const std::string>(
            fan_out.fan_out_cursor->substr(0, storage::fan_out_hash_bytes).append(at->key().substr(prefix.size())));
        break;
      }
      const auto id = storage::tail_number(at->key());
      m.to = context_.key_of ? storage::read_address(now, context_, id, shared_.types) : storage::address{context_.index, id, {}};
      m.ref.where = shared_.locations.queue_of(m.to);
      m.causation = 0;
      m.seed = fan_out.seed.derive(m.to.key.empty() ? std::to_string(id) : m.to.key);
    }
    return true;
  }

  const fan_out_sender_dependencies shared_;
  const fence guard_;
  const context_declaration& context_;
  std::vector<storage::outbox_ref> in_flight_;  // sent commands that were still in the outbox at the last check
  std::uint64_t decided_before_ = 0;            // the store has no intent of this context with a lower sequence
  bool is_waiting_ = false;                     // true while this actor waits for its last append to become durable
  bool has_more_ = false;                       // a fan-out was recorded while this actor was waiting
};

}  // namespace

caf::actor spawn_fan_out_sender(base_actor& parent, const fan_out_sender_dependencies& shared, fence guard) {
  return parent.spawn<fan_out_sender, caf::monitored>(shared, guard);
}

}  // namespace crema::actors
