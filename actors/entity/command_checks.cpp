#include "actors/entity/command_checks.hpp"

#include <algorithm>
#include <utility>

#include "core/values/nested.hpp"

namespace crema::actors {

namespace {

const field_spec* owner_field(const owner_claim& claim, const value& state) {
  const auto& fields = state.type().fields;
  const auto f = std::ranges::find(fields, claim.field, &field_spec::id);
  return f == fields.end() ? nullptr : &*f;
}

}  // namespace

std::optional<rejection> command_checks::precondition(const delivery& d) const {
  if (!context_.import_only.empty() && !d.is_import() && context_.is_import_only(d.payload.type()))
    return rejection{
        rejection_kind::forbidden,
        "The command '" + std::string(command_name(d.payload)) + "' is for import only: it is accepted only in a bulk import of data.",
        {}};
  if (id_ == 0 && d.is<delivery::request>() && !d.as<delivery::request>().creates) return rejection::no_such(context_.resource->singular);
  if (id_ == 0 && context_.key_of)
    return rejection::invalid({}, "The command '" + std::string(command_name(d.payload)) + "' has no key to find its " +
                                      context_.resource->singular +
                                      ". Either the key in the command is empty, or the declaration's keyed_by does not list the command.");
  if (!d.is<delivery::request>()) return std::nullopt;
  const auto& request = d.as<delivery::request>();
  // Ownership is checked first, because the later checks would reveal the state to a client that does not own the aggregate. An owner claim
  // says that a field of the state must identify the client. Every claim must match, because each claim has granted the client a role.
  //
  // An archived aggregate still belongs to its owner until its owner field is cleared, because creating the aggregate again continues from
  // its old state.
  const auto holds = [&](const owner_claim& claim) {
    const auto* const f = state_.archived ? owner_field(claim, state_.fields) : nullptr;
    return (f != nullptr && f->get(state_.fields.data()) == f->stored_default) || claim.matches(state_.fields, shared_.system.formats);
  };
  const bool is_foreign = state_.version > 0 && !std::ranges::all_of(request.owners, holds);
  if (request.creates && is_foreign)
    return rejection{rejection_kind::forbidden, "This " + context_.resource->singular + " already exists, and is not yours.", {}};
  if (request.creates && state_.version > 0 && !context_.key_of)
    return rejection::overloaded("The new id " + std::to_string(id_) +
                                 " was taken by an internal message before this request could use it. Nothing was created; try again.");
  const bool takes_chosen_id = state_.version == 0 && d.is_import() && context_.lets_import_choose_id(d.payload.type());
  if (!request.creates && !takes_chosen_id && (!state_.exists() || is_foreign)) return not_found();
  if (request.expected_version && *request.expected_version != state_.version)
    return rejection{rejection_kind::stale,
                     "The " + context_.resource->singular + " has changed: its version is \"" + std::to_string(state_.version) +
                         "\". Read it again, and repeat the request if it still applies.",
                     {}};
  if (const auto* f = changed_since(request.read_only, state_.fields.data()))
    return rejection::invalid(std::string(f->name), "Field '" + std::string(f->name) +
                                                        "' cannot be changed by this request, and differs from its current value: leave " +
                                                        "it out, or read the " + context_.resource->singular + " again.");
  return std::nullopt;
}

rejection command_checks::not_found() const {
  return rejection::not_found("There is no " + context_.resource->singular + " " + std::to_string(id_) + ".");
}

std::optional<rejection> command_checks::check_decision(const delivery& d, const outcome& o) const {
  // An ask or a message must not create an aggregate under an unallocated id, because a later request would be given the same id.
  if (!d.is<delivery::request>()) {
    const auto has_effect = [&] { return !o.events.empty() || !o.asks.empty() || o.has_effects(); };
    // The aggregates of this context can be children of another aggregate, and the parent's shard may have allocated the child's id. This
    // shard's id counter then does not show whether the id is valid. So if the child does not exist yet, only the command that creates it
    // may have an effect. The child's own timers and the results of its own calls skip this check.
    if (context_.parent && (d.from.id != id_ || (d.from.context != context_.index && !shared_.system.contexts[d.from.context].service))) {
      const bool creates = context_.creates_child(d.payload.type());
      if (creates && state_.version > 0)
        return rejection::conflict("The id " + std::to_string(id_) + " of a new " + context_.resource->singular + " is already in use.");
      if (!creates && state_.version == 0 && has_effect()) return not_found();
    }
    const bool is_unallocated = state_.version == 0 && id_ > shared_.contexts[context_.index].last_id && context_.allocates_ids();
    return is_unallocated && has_effect() ? std::optional(not_found()) : std::nullopt;
  }
  if (d.as<delivery::request>().creates) return std::nullopt;
  if (std::ranges::count(context_.keyed_commands, &d.payload.type()) > 0 && steps_.run([&] { return context_.key_of(d.payload); }) != key_)
    return rejection::invalid({}, "The command has the key of another " + context_.resource->singular +
                                      " than the one it was sent to. Send the command to the address of that key.");
  if (const auto* const action = steps_.run([&] { return context_.impossible_action(d.payload.type(), state_.fields.data()); }))
    return rejection::conflict("In its current state, " + context_.resource->singular + " " + std::to_string(id_) + " does not offer '" +
                               action->action + "'. Its _links name the actions that it offers.");
  return std::nullopt;
}

std::optional<rejection> command_checks::postcondition(const delivery& d, const outcome& o, const value& next) const {
  // A command without events can still return the state of an archived aggregate, so check that the client owns that aggregate.
  if (o.events.empty()) return state_.archived ? check_next_owner(d, next) : std::nullopt;
  if (auto why = check_next_owner(d, next)) return why;
  // A child must be in its parent's shard, because an erasure searches for it there. An aggregate can therefore get a parent only when that
  // parent creates it.
  if (context_.parent && (d.is<delivery::request>() || !context_.creates_child(d.payload.type())))
    if (const auto parent = context_.placement_hash(next).value_or(0); parent != 0 && parent != context_.placement_hash(state_.fields))
      return rejection::invalid({}, "Only its parent can create a " + context_.resource->singular +
                                        " that has a parent. Send the request to the parent instead.");
  return context_.state->is_flat ? std::nullopt : exceeds_bounds(state_.fields, next);
}

std::optional<rejection> command_checks::check_next_owner(const delivery& d, const value& next) const {
  if (!d.is<delivery::request>()) return std::nullopt;
  const auto& owners = d.as<delivery::request>().owners;
  const auto matches = [&](const owner_claim& claim) { return claim.matches(next, shared_.system.formats); };
  if (owners.empty() || std::ranges::any_of(owners, matches)) return std::nullopt;
  if (state_.exists() && steps_.satisfies(context_.archived, next)) return std::nullopt;
  rejection why{rejection_kind::forbidden, "After this request, the " + context_.resource->singular + " would not be yours.", {}};
  if (const auto* const f = owner_field(owners.front(), next); f != nullptr && !f->hidden) {
    why.field = f->name;
    why.detail += " Field '" + why.field + "' must have your own value.";
  }
  return why;
}

std::optional<rejection> command_checks::check_capacity(const delivery& d, const std::vector<storage::stored_message>& messages) const {
  if (d.acknowledged || d.is_durable()) return std::nullopt;
  for (const auto& m : messages) {
    if (m.due_ms > 0 && std::cmp_greater_equal(shared_.contexts[m.to.context].timers.load(), shared_.settings.timers_max))
      return rejection::overloaded("'" + shared_.system.contexts[m.to.context].name +
                                   "' has too many timers waiting (runtime.timersMax). Try again after some of them have fired.");
    if (const auto* full = m.payload ? shared_.dispatcher.without_capacity(m) : nullptr)
      return rejection::overloaded("Too many messages wait for '" + full->name + "' (runtime.outboxMax). Try again later.");
    if (auto why = m.call ? shared_.dispatcher.rejection_of_call(m) : std::nullopt) return why;
  }
  return std::nullopt;
}

}  // namespace crema::actors
