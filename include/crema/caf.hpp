// Connects plain CAF actors to a running system (docs/how-to/embed-a-node.md). It is the only public header that needs CAF.
//
//   const auto stocks = crema::spawn_gateway<stock, receive_goods, count_stock>(actors, node.client());
//   self->request(stocks, 5s, row_address("A-17"), count_stock{12})
//       .then([](const versioned_row<stock>& s) { … }, [](const caf::error& e) { std::cerr << rejection_of(e).detail; });
//
// Declare the actor system before the node, so that the actor system is destroyed after the node. The messages work only within one
// process: they cannot be sent through CAF's middleman.
#pragma once

#include <caf/actor.hpp>
#include <caf/actor_system.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/atom.hpp>
#include <caf/error.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/message_handler.hpp>
#include <caf/send.hpp>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include <crema/system_client.hpp>

namespace crema::detail {
struct gateway_reply {
  std::function<void()> deliver;
};
}  // namespace crema::detail

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(crema::detail::gateway_reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(crema::request_options)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(crema::row_address)
template <crema::record Record>
struct caf::allowed_unsafe_message_type<Record> : std::true_type {};
template <class Row>
struct caf::allowed_unsafe_message_type<crema::versioned_row<Row>> : std::true_type {};
template <class Event>
struct caf::allowed_unsafe_message_type<crema::received_event<Event>> : std::true_type {};

namespace crema {

/// The category of each caf::error that carries a Crema rejection.
inline constexpr caf::atom_value rejection_category = caf::atom("crema");

/// Converts the error that a gateway actor (see spawn_gateway) has replied with into a rejection. An error that does not come from Crema,
/// such as a timeout of CAF's request, becomes `outcome_unknown`, because the command may have been executed.
inline rejection rejection_of(const caf::error& e) {
  if (e.category() != rejection_category) return rejection::outcome_unknown("The request failed with the CAF error " + to_string(e));
  const auto& parts = e.context();
  return {static_cast<rejection_kind>(e.code() - 1), parts.get_as<std::string>(0), parts.get_as<std::string>(1),
          parts.get_as<std::int64_t>(2)};
}

namespace detail {

inline caf::error error_of(const rejection& why) {
  const auto code = static_cast<std::uint8_t>(static_cast<int>(why.kind) + 1);  // in CAF, the code 0 means "no error"
  return {code, rejection_category, caf::make_message(why.detail, why.field, why.retry_after_ms)};
}

template <record State, record... Command>
class gateway final : public caf::event_based_actor {
 public:
  gateway(caf::actor_config& config, system_client client) : event_based_actor(config), client_(std::move(client)) {}

  const char* name() const override { return "crema.gateway"; }
  caf::behavior make_behavior() override {
    set_default_handler([](caf::scheduled_actor*, caf::message_view&) -> caf::result<caf::message> {
      return error_of(rejection::invalid(
          {},
          "The gateway cannot handle this message. Add the command's type to spawn_gateway<…>, and pass an id or a key as a row_address."));
    });
    caf::message_handler all{
        [](const gateway_reply& r) { r.deliver(); }, [this](caf::get_atom, const row_address& at) { client_.read<State>(at, {}, reply()); },
        [this](caf::get_atom, const row_address& at, const request_options& o) { client_.read<State>(at, o, reply()); }};
    ((all = all.or_else(handlers_of<Command>())), ...);
    return all;
  }

 private:
  template <class C>
  caf::message_handler handlers_of() {
    return {[this](const C& c) { client_.send<State>(c, {}, reply()); },
            [this](const C& c, const request_options& o) { client_.send<State>(c, o, reply()); },
            [this](const row_address& to, const C& c) { client_.send<State>(to, c, {}, reply()); },
            [this](const row_address& to, const C& c, const request_options& o) { client_.send<State>(to, c, o, reply()); }};
  }

  // Returns the callback that answers the current request. The callback runs on one of the node's threads, but only the gateway actor may
  // deliver its own response promise. The callback therefore sends the result to the gateway as a message.
  system_client::callback<versioned_row<State>> reply() {
    return [self = caf::actor_cast<caf::actor>(this), promise = make_response_promise()](result<versioned_row<State>> r) {
      caf::anon_send(self, gateway_reply{[to = promise, r = std::move(r)]() mutable {
                       r ? to.deliver(std::move(*r)) : to.deliver(error_of(r.why()));
                     }});
    };
  }

  const system_client client_;
};

}  // namespace detail

/// Spawns a gateway: an actor that forwards requests to the aggregates whose state is State, or reads the rows of a view. The gateway
/// replies with a versioned_row<State>, or with an error that rejection_of() converts. It accepts these messages, each optionally followed
/// by request_options:
///   (Command)                     sends the command to a new aggregate, or to the aggregate with the command's key
///   (row_address, Command)        sends the command to an existing aggregate
///   (caf::get_atom, row_address)  reads a row, like system_client::read
template <record State, record... Command>
caf::actor spawn_gateway(caf::actor_system& actors, system_client client) {
  return actors.spawn<detail::gateway<State, Command...>>(std::move(client));
}

/// Subscribes to events like system_client::subscribe, and sends each received_event<Event> to the actor `receiver` as a message. If the
/// actor terminates, or drops the message without acknowledging the event, the event is delivered again.
template <record... Event>
[[nodiscard]] subscription_handle subscribe_actor(const system_client& client, std::string name, caf::actor receiver) {
  return client.subscribe<Event...>(std::move(name), [to = std::move(receiver)](auto e) { caf::anon_send(to, std::move(e)); });
}

}  // namespace crema
