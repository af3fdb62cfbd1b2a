// Sends commands to a running system, reads its rows and subscribes to its events. node::client() and test_node::client() return one.
//
//   const auto placed = client.send<order>(place_order{…}, {.idempotency_key = "cart-7"}).get();
//   if (!placed) std::cerr << placed.why().detail;
//   client.read<stock>("A-17", {}, [](const result<versioned_row<stock>>& found) { … });
//   auto labels = client.subscribe<shipped>("labels", [](const received_event<shipped>& e) { print(e.event), e.acknowledge(); });
//
// Results and rejections are those of the HTTP API, for a client with every permission. No call blocks. Each returns a future, or takes a
// callback, which is called exactly once. All callbacks of a node run on one thread that does nothing else; an exception is logged.
//
// A handle: cheap to copy, and thread-safe. It may outlive its node, and then rejects each request as `stopped`.
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/child_address.hpp>
#include <crema/received_event.hpp>
#include <crema/record.hpp>
#include <crema/request_options.hpp>
#include <crema/result.hpp>

namespace crema {

/// The number of a row, or its key in a collection with keyed_by().
struct row_address {
  row_address() = default;
  row_address(std::integral auto number) : id(static_cast<std::uint64_t>(number)) {}  // NOLINT(google-explicit-constructor)
  row_address(std::string text) : key(std::move(text)) {}                             // NOLINT(google-explicit-constructor)
  row_address(std::string_view text) : key(text) {}                                   // NOLINT(google-explicit-constructor)
  row_address(const char* text) : key(text) {}                                        // NOLINT(google-explicit-constructor)

  std::uint64_t id = 0;
  std::optional<std::string> key;
};

/// An argument of a finder, as written in a URL: "Paid", "2021-05-05", 7.
struct finder_argument {
  finder_argument(std::string is) : text(std::move(is)) {}              // NOLINT(google-explicit-constructor)
  finder_argument(const char* is) : text(is) {}                         // NOLINT(google-explicit-constructor)
  finder_argument(std::integral auto is) : text(std::to_string(is)) {}  // NOLINT(google-explicit-constructor)
  std::string text;
};

/// The state of an aggregate, or a row of a view.
template <class Row>
struct versioned_row {
  Row row;
  std::uint64_t id = 0;
  std::uint64_t version = 0;              ///< of an aggregate: the number of its events. 0: the command has created no aggregate
  bool is_replayed = false;               ///< it is the stored result for the same idempotency key
  std::vector<child_address> children{};  ///< of a command's result: those that its events create
  value answer{};                         ///< of a command's result: set if its rule ends with answering(); see as<Reply>()
  bool may_be_stale = false;              ///< of a read: it may lack the step of a committed transaction, as with Crema-Pending-Shards
};

/// Receives events while it exists. Its end waits for a running handler, and stores the position.
using subscription_handle = std::shared_ptr<void>;

namespace detail {

struct client_request {
  const record_type* row = nullptr;
  std::optional<row_address> to{};
  request_options options{};
  value command{};  ///< empty: it reads
  std::string finder{};
  std::vector<crema::finder_argument> arguments{};
  bool has_callback = false;  ///< the handler may block
};

class client_port {
 public:
  using rows = std::vector<versioned_row<value>>;
  using result_handler = std::function<void(result<rows>)>;
  using event_receiver = std::function<void(received_event<value>)>;

  virtual ~client_port() = default;
  virtual void submit(client_request request, result_handler done) = 0;
  virtual subscription_handle subscribe(std::string name, std::vector<const record_type*> events, event_receiver handler) = 0;
};

}  // namespace detail

class system_client {
 public:
  template <class T>
  using callback = std::function<void(result<T>)>;

  explicit system_client(std::shared_ptr<detail::client_port> port) : port_(std::move(port)) {}

  /// Sends a command of on_create() or keyed_by(): to a new aggregate, or to the one that its key finds. The result is the aggregate's
  /// state after the command, once that is durable. A field that has its default counts as left out.
  template <record State, record Command>
  std::future<result<versioned_row<State>>> send(Command command, request_options options = {}) const {
    return promise<versioned_row<State>>({&type_of<State>(), {}, std::move(options), value::of(std::move(command))});
  }
  template <record State, record Command>
  void send(Command command, request_options options, callback<versioned_row<State>> done) const {
    call({&type_of<State>(), {}, std::move(options), value::of(std::move(command))}, std::move(done));
  }

  /// Sends a command to an existing aggregate. Its context must handle it, but need not offer it over HTTP.
  template <record State, record Command>
  std::future<result<versioned_row<State>>> send(row_address to, Command command, request_options options = {}) const {
    return promise<versioned_row<State>>({&type_of<State>(), std::move(to), std::move(options), value::of(std::move(command))});
  }
  template <record State, record Command>
  void send(row_address to, Command command, request_options options, callback<versioned_row<State>> done) const {
    call({&type_of<State>(), std::move(to), std::move(options), value::of(std::move(command))}, std::move(done));
  }

  /// Reads an aggregate, with every change that any node has acknowledged before; or a row of a view, which may lag behind.
  template <record Row>
  std::future<result<versioned_row<Row>>> read(row_address at, request_options options = {}) const {
    return promise<versioned_row<Row>>({&type_of<Row>(), std::move(at), std::move(options)});
  }
  template <record Row>
  void read(row_address at, request_options options, callback<versioned_row<Row>> done) const {
    call({&type_of<Row>(), std::move(at), std::move(options)}, std::move(done));
  }

  /// Reads all rows of a finder or a sum into memory: find<order>("findByStatus", {"Paid"}).
  template <record Row>
  std::future<result<std::vector<versioned_row<Row>>>> find(std::string finder, std::vector<finder_argument> arguments,
                                                            request_options options = {}) const {
    return promise<std::vector<versioned_row<Row>>>({&type_of<Row>(), {}, std::move(options), {}, std::move(finder), std::move(arguments)});
  }
  template <record Row>
  void find(std::string finder, std::vector<finder_argument> arguments, request_options options,
            callback<std::vector<versioned_row<Row>>> done) const {
    call({&type_of<Row>(), {}, std::move(options), {}, std::move(finder), std::move(arguments)}, std::move(done));
  }

  /// Calls handler(const received_event<Event>&) with each event of these types, at least once, and with those of one aggregate in order.
  /// `name` is that of a consumer group: it goes on after its last acknowledged event, or begins with the system's first. Nodes that
  /// subscribe under one name share its events. The handler has a thread of its own, and may block. If it throws, the event is delivered
  /// again. Throws std::invalid_argument for an invalid name, a name that this node uses for other types, or an event that the system does
  /// not record, and std::runtime_error if the node has stopped.
  template <record... Event, class Handler>
  requires(sizeof...(Event) > 0) [[nodiscard]] subscription_handle subscribe(std::string name, Handler handler) const {
    return port_->subscribe(std::move(name), {&type_of<Event>()...},
                            [handler = std::move(handler)](received_event<value> e) mutable { (deliver<Event>(handler, e), ...); });
  }

 private:
  template <class Event, class Handler>
  static void deliver(Handler& handler, const received_event<value>& e) {
    static_assert(std::invocable<Handler&, const received_event<Event>&>, "the handler must take a const received_event<Event>&");
    const auto* const event = e.event.as<Event>();
    if (event == nullptr) return;
    const received_event<Event> typed{*event, e.id, e.at, e.principal, e.delivery_key, e.traceparent, e.acknowledge};
    handler(typed);
  }

  template <class Row>
  static versioned_row<Row> typed(const versioned_row<value>& r) {
    return {*r.row.as<Row>(), r.id, r.version, r.is_replayed, r.children, r.answer};
  }
  template <class Row>
  static void convert(const detail::client_port::rows& found, const callback<versioned_row<Row>>& done) {
    done(typed<Row>(found.front()));
  }
  template <class Row>
  static void convert(const detail::client_port::rows& found, const callback<std::vector<versioned_row<Row>>>& done) {
    std::vector<versioned_row<Row>> all;
    all.reserve(found.size());
    for (const auto& r : found) all.push_back(typed<Row>(r));
    done(std::move(all));
  }

  template <class T>
  void submit(detail::client_request request, callback<T> done) const {
    port_->submit(std::move(request), [done = std::move(done)](const result<detail::client_port::rows>& found) {
      found ? convert(*found, done) : done(found.why());
    });
  }
  template <class T>
  void call(detail::client_request request, callback<T> done) const {
    request.has_callback = true;
    submit(std::move(request), std::move(done));
  }
  template <class T>
  std::future<result<T>> promise(detail::client_request request) const {
    const auto promised = std::make_shared<std::promise<result<T>>>();
    auto future = promised->get_future();
    submit<T>(std::move(request), [promised](result<T> r) { promised->set_value(std::move(r)); });
    return future;
  }

  std::shared_ptr<detail::client_port> port_;
};

}  // namespace crema
