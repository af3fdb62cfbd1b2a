#include "modules/devices/owner_link.hpp"

#include <chrono>
#include <future>
#include <iostream>

#include "core/base/process/process.hpp"
#include "core/base/telemetry/log.hpp"
#include "modules/devices/device.hpp"
#include "modules/devices/device_sessions.hpp"

namespace crema::devices {

namespace {

constexpr std::chrono::milliseconds owner_link_pause{100};

// Calls `start` with a callback, and returns the value that the callback receives. Throws query_rejected if the node stops first.
template <class T, class Start>
T await_callback(const std::stop_token& stop, Start start) {
  const auto promise = std::make_shared<std::promise<T>>();
  auto future = promise->get_future();
  start([promise](T answer) { promise->set_value(std::move(answer)); });
  while (future.wait_for(owner_link_pause) != std::future_status::ready)
    if (stop.stop_requested()) throw query_rejected(rejection::stopped("The node is shutting down."));
  return future.get();
}

bool has_manager_device(system_facade& facade, const system_settings& settings, collection_ref rows, const std::stop_token& stop) {
  if (const auto why = await_callback<std::optional<rejection>>(stop, [&](auto done) { facade.await_linearizable(done); }))
    throw query_rejected(*why);
  for (page_request wanted{.sort = {{{}, false}}};;) {
    const auto found = facade.list(rows, wanted);
    if (!found) throw query_rejected(found.why());
    if (found->rows.empty()) return false;
    for (const auto& row : found->rows) {
      const auto& d = *row.row.as<device>();
      if (d.role == identity::manager && is_signed_in(d, facade, settings)) return true;
    }
    wanted.after = found->end;
  }
}

// Invites a device with the manager's role, and returns the end of its sign-in link: "ID.KEY".
std::string invite_owner(system_facade& facade, collection_ref rows, const std::stop_token& stop) {
  const auto key = process::random_token();
  command_request request;
  request.context = rows.index;
  request.principal = principal(principal_kind::node_operator);
  request.command =
      value::of(compose<invite_device>(name_and_role{"Owner", std::string(identity::manager)}, link_key{digest_of_key(key).value()},
                                       data_timeline{std::string(facade.timeline())}, is_owner_link{true}));
  const auto answer = await_callback<command_response>(stop, [&](auto done) { facade.ask(std::move(request), done); });
  if (answer.rejected) throw query_rejected(*answer.rejected);
  return std::to_string(answer.resource.id) + "." + key;
}

}  // namespace

std::jthread start_printing_owner_link(system_facade& facade, const system_settings& settings, std::string base_url, bool always) {
  return std::jthread([&facade, &settings, rows = devices_of(facade.system()), base_url = std::move(base_url),
                       always](const std::stop_token& stop) {
    for (bool has_warned = false; !stop.stop_requested(); std::this_thread::sleep_for(owner_link_pause)) {
      try {
        if (!facade.ready() || facade.timeline().empty()) continue;
        if (!always && has_manager_device(facade, settings, rows, stop)) return;
        const auto link = base_url + "/ui/join#" + invite_owner(facade, rows, stop);
        std::cout << "To sign in as the owner, open this link. It works once: " + link + "\n" << std::flush;
        if (always)
          telemetry::log(
              telemetry::level::warn,
              "security.ownerLink is set, so every start prints a manager's sign-in link; remove the setting after you have signed in");
        return;
      } catch (const std::exception& e) {
        if (!std::exchange(has_warned, true))
          telemetry::log(telemetry::level::info,
                         "the owner's sign-in link is not printed yet, because the stored devices are unavailable; the node keeps trying",
                         {{"reason", e.what()}});
      }
    }
  });
}

}  // namespace crema::devices
