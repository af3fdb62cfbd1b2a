// A small system that books parcels at a carrier, and a carrier that a test scripts.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include <crema/system_builder.hpp>
#include "tests/actors/stepped_node.hpp"

namespace crema::testing::carrier {

struct label {
  std::string label;
  static field_list fields() { return {field<&label::label>("label")}; }
};
struct results {
  std::string results;  ///< "booked a, failed b, "
  static field_list fields() { return {field<&results::results>("results").length(0, 4096)}; }
};

struct parcel : state<"parcel", label, results> {};
struct parcel_sent : event<"ParcelSent", label> {};
struct result_noted : event<"ResultNoted", results> {};
/// The first word of the label chooses the call: "once", "read", "urgent"; any other makes book_parcel.
struct send_parcel : command<"send_parcel", label> {};
/// Rejected if it contains "unwanted".
struct note_result : command<"note_result", results> {};

struct book_parcel : call<"book_parcel", label> {};      ///< repeatable for an hour, with a lookup
struct book_once : call<"book_once", label> {};          ///< at most once; an unknown result is a dead letter
struct read_tariff : call<"read_tariff", label> {};      ///< only reads
struct book_urgently : call<"book_urgently", label> {};  ///< fails fast

inline result<outcome> decide(const parcel&, const send_parcel& c, const given&) {
  auto sent = record_event<parcel_sent>(c);
  if (c.label.starts_with("once")) return std::move(sent).then_call<book_once>(c);
  if (c.label.starts_with("read")) return std::move(sent).then_call<read_tariff>(c);
  if (c.label.starts_with("urgent")) return std::move(sent).then_call<book_urgently>(c);
  return std::move(sent).then_call<book_parcel>(c);
}
inline result<outcome> decide(const parcel& s, const note_result& c, const given&) {
  if (c.results.find("unwanted") != std::string::npos) return rejection::conflict("Nobody wants this parcel.");
  return record_event<result_noted>(results{s.results + c.results + ", "});
}

/// Asks for a parcel, and then fails if the label contains "regret".
struct basket : state<"basket", label> {};
struct basket_shipped : event<"BasketShipped", label> {};
struct ship_basket : command<"ship_basket", label> {};
inline result<outcome> decide(const basket&, const ship_basket& c, const given& g) {
  if (g.replies.empty()) return ask<send_parcel>(c);
  if (c.label.find("regret") != std::string::npos) return rejection::conflict("It was regretted.");
  return record_event<basket_shipped>(c);
}

inline note_result noting(const std::string& what, const label& l) { return compose<note_result>(results{what + " " + l.label}); }

inline call_result read_booking(const label& c, const http_response& r, const call_context&) {
  if (r.body == "garbage") throw std::runtime_error("it is garbage");
  switch (r.status) {
    case 200: return call_result::succeeded(noting("booked", c));
    case 400: return call_result::look_up("already booked");
    case 401: return call_result::unauthorized("wrong key");
    case 402: return call_result::failed(noting("failed", c), "declined");
    case 422: return call_result::rejected(noting("rejected", c), "no contract");
    default: return call_result::retry("status " + std::to_string(r.status));
  }
}

inline call_result read_lookup(const label& c, const http_response& r, const call_context& x) {
  if (r.status == 200) return call_result::succeeded(noting("found", c));
  if (r.status == 206) return call_result::follow({"GET", "/parcels?page=next"});
  if (r.status == 404 && !x.is_repeatable) return call_result::failed(noting("missing", c), "not found");
  return call_result::retry("not found yet");
}

/// `path`: the path that this version of the system requests.
inline system_declaration shipping(const std::string& path = "/parcels") {
  using namespace std::chrono_literals;
  system_builder s("shipping");
  s.context<parcel>("parcel", "parcel", "parcels")
      .handles<send_parcel, note_result>()
      .records<parcel_sent, result_noted>()
      .on_create<send_parcel>();
  s.context<basket>("basket", "basket", "baskets")
      .handles<ship_basket>()
      .records<basket_shipped>()
      .asks<send_parcel>()
      .on_create<ship_basket>();
  const auto post = [path](const label& c, const call_context& x) {
    return http_request{"POST", path, {{"Idempotency-Key", std::string(x.key)}}, c.label};
  };
  auto service = s.external("carrier", "https://carrier.example");
  service.call<book_parcel>(post, read_booking)
      .repeatable_for(1h)
      .looked_up_by(
          [](const label& c, const call_context&) {
            return http_request{"GET", "/parcels?label=" + percent_encoded(c.label)};
          },
          read_lookup)
      .if_unknown<note_result>([](const label& c) { return noting("unknown", c); });
  service.call<book_once>(post, read_booking);
  service.call<read_tariff>(post, read_booking).only_reads();
  service.call<book_urgently>(post, read_booking).repeatable_for(1h).fails_fast();
  return std::move(s).build();
}

struct announce_basket : command<"announce_basket", label> {};
inline result<outcome> decide(const basket&, const announce_basket& c, const given&) { return record_event<basket_shipped>(c); }

/// A basket tells its parcel, whose event is a notification to the label. Use it with notifying_settings().
inline system_declaration notifying() {
  system_builder s("notifying");
  s.context<basket>("basket", "basket", "baskets").handles<announce_basket>().records<basket_shipped>();
  s.context<parcel>("parcel", "parcel", "parcels").handles<note_result>().records<result_noted>();
  s.whenever<basket_shipped>().tell<note_result>([](const basket_shipped& e) { return compose<note_result>(results{e.label}); });
  s.whenever<result_noted>().notify("parcel", [](const result_noted& e, const event_meta&) { return notification{e.results, "Shipped"}; });
  s.external("carrier", "https://carrier.example")
      .call<notification>(
          [](const notification& n, const call_context&) {
            return http_request{"POST", "/messages", {}, n.to};
          },
          [](const notification&, const http_response&, const call_context&) { return call_result::succeeded(); })
      .repeatable_for(std::chrono::minutes(9))
      .looked_up_by(
          [](const notification&, const call_context&) {
            return http_request{"GET", "/messages"};
          },
          [](const notification&, const http_response&, const call_context&) { return call_result::failed("not found"); });
  return std::move(s).build();
}

class scripted_carrier final : public service_transport {
 public:
  struct received {
    http_request request;
    bool is_repeatable = false;
    std::chrono::milliseconds time_limit{};
    std::function<void(exchange_report)> done;
  };
  std::vector<received> requests;
  /// If this returns no report, the request hangs until the test calls its `done`.
  std::function<std::optional<exchange_report>(const http_request&)> answers = always(200);
  std::string missing;

  static exchange_report with_status(unsigned status, std::string body = {}) { return {http_response{status, {}, std::move(body)}}; }
  static exchange_report no_answer() { return {std::nullopt, "timed out"}; }
  static decltype(answers) always(unsigned status) {
    return [status](const http_request&) { return with_status(status); };
  }
  std::size_t count(std::string_view method, std::string_view body = {}) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(requests, [&](const auto& r) { return r.request.method == method && r.request.body.starts_with(body); }));
  }

  void send(const context_declaration&, const http_request& request, bool is_repeatable, const trace_context&,
            std::chrono::milliseconds time_limit, std::function<void(exchange_report)> done) override {
    requests.push_back({request, is_repeatable, time_limit, done});
    if (auto report = answers(request)) done(std::move(*report));
  }
  std::string missing_setting(const context_declaration&) const override { return missing; }
};

inline actors::runtime_settings shipping_settings(const std::function<void(actors::context_settings&)>& change = {}) {
  actors::runtime_settings s;
  s.partitions = 2;
  auto& of_carrier = s.contexts["carrier"] = {actors::service_bulkhead};
  if (change) change(of_carrier);
  return s;
}

inline actors::runtime_settings notifying_settings() {
  auto s = shipping_settings();
  s.notification_service = "carrier";
  return s;
}

class shipping_node : public stepped_node {
 public:
  explicit shipping_node(actors::runtime_settings settings = shipping_settings(), system_declaration system = shipping(),
                         std::shared_ptr<storage::store> disk = nullptr)
      : stepped_node(std::move(system), std::move(settings), std::move(disk)) {
    transport = carrier;
    crash();
    run_until_idle();
  }

  command_response book(std::string text, std::optional<std::uint64_t> id = {}) {
    return ask("parcel", id, compose<send_parcel>(label{std::move(text)}));
  }
  std::string results_of(std::uint64_t id) { return row<parcel>("parcel", id).value_or(parcel{}).results; }
  /// In coarse steps, for long waits.
  void wait(std::chrono::milliseconds time, std::chrono::milliseconds step = std::chrono::seconds(1)) {
    for (; time.count() > 0; time -= step) {
      pass_time(step);
      run_until_idle();
    }
  }
  std::uint16_t service() const { return system().context_named("carrier").index; }

  const std::shared_ptr<scripted_carrier> carrier = std::make_shared<scripted_carrier>();
};

}  // namespace crema::testing::carrier
