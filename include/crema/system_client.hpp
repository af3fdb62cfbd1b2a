// A client that sends commands to a running system, reads its rows and subscribes to its events. Get a client from node::client() or
// test_node::client().
//
//   const auto placed = client.send<order>(place_order{…}, {.idempotency_key = "cart-7"}).get();
//   if (!placed) std::cerr << placed.why().detail;
//   client.read<stock>("A-17", {}, [](const result<versioned_row<stock>>& found) { … });
//   auto labels = client.subscribe<shipped>("labels", [](const received_event<shipped>& e) { print(e.event), e.acknowledge(); });
//
// Results and rejections are the same as in the HTTP API for a client with every permission. No call blocks: each either returns a future,
// or takes a callback that is called exactly once. All callbacks of a node run on one dedicated thread. An exception from a callback is
// logged.
//
// A system_client is a handle, which is cheap to copy and thread-safe. It may outlive its node; it then rejects each request as `stopped`.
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
#include <crema/query.hpp>
#include <crema/received_event.hpp>
#include <crema/record.hpp>
#include <crema/request_options.hpp>
#include <crema/result.hpp>

namespace crema {

/// Identifies a row by its id or, in a collection that is declared with keyed_by(), by its key.
struct row_address {
  row_address() = default;
  row_address(std::integral auto number) : id(static_cast<std::uint64_t>(number)) {}  // NOLINT(google-explicit-constructor)
  row_address(std::string text) : key(std::move(text)) {}                             // NOLINT(google-explicit-constructor)
  row_address(std::string_view text) : key(text) {}                                   // NOLINT(google-explicit-constructor)
  row_address(const char* text) : key(text) {}                                        // NOLINT(google-explicit-constructor)

  std::uint64_t id = 0;
  std::optional<std::string> key;
};

/// An argument of a finder (a declared search), as written in a URL: "Paid", "2021-05-05", 7.
struct finder_argument {
  finder_argument(std::string is) : text(std::move(is)) {}              // NOLINT(google-explicit-constructor)
  finder_argument(const char* is) : text(is) {}                         // NOLINT(google-explicit-constructor)
  finder_argument(std::integral auto is) : text(std::to_string(is)) {}  // NOLINT(google-explicit-constructor)
  std::string text;
};

/// The result of a command or a read: the state of an aggregate or a row of a view, with its id and version.
template <class Row>
struct versioned_row {
  Row row;
  std::uint64_t id = 0;
  /// For an aggregate: the number of events that it has recorded. After a command, 0 means that the command did not create an aggregate.
  std::uint64_t version = 0;
  /// True if the command was not executed again, and this is the stored result of an earlier command with the same idempotency key.
  bool is_replayed = false;
  std::vector<child_address> children{};  ///< after a command: the child aggregates that its events create
  value answer{};                         ///< after a command: the reply, if the rule used answering(); read it with as<Reply>()
  /// Always false, and kept for source compatibility. A read that may lack a committed transaction is rejected as `overloaded`.
  bool may_be_stale = false;
};

/// Keeps a subscription active. When the last copy is destroyed, the destructor waits for a running handler, and stores the subscription's
/// position.
using subscription_handle = std::shared_ptr<void>;

namespace detail {

struct client_request {
  const record_type* row = nullptr;
  std::optional<row_address> to{};
  request_options options{};
  value command{};  ///< empty if the request is a read
  std::string finder{};
  std::vector<crema::finder_argument> arguments{};
  bool has_callback = false;                            ///< if true, the result handler calls the user's code, which may block
  std::optional<std::vector<query_parameter>> query{};  ///< set for list() and totals()
  std::shared_ptr<std::vector<totals_row>> totals{};    ///< set for totals(). Receives the groups before the result handler is called
};

class client_port {
 public:
  using rows = std::vector<versioned_row<value>>;
  using result_handler = std::function<void(result<rows>)>;
  using event_receiver = std::function<void(received_event<value>)>;

  virtual ~client_port() = default;
  virtual void submit(client_request request, result_handler done) = 0;
  virtual subscription_handle subscribe(std::string name, std::vector<const record_type*> events, event_receiver handler) = 0;
  virtual subscription_handle watch(client_request read, result_handler handler) = 0;
};

}  // namespace detail

class system_client {
 public:
  template <class T>
  using callback = std::function<void(result<T>)>;

  explicit system_client(std::shared_ptr<detail::client_port> port) : port_(std::move(port)) {}

  /// Sends a command that is listed in on_create() or keyed_by(), either to a new aggregate or to the aggregate with the command's key. The
  /// result is the aggregate's state after the command, and arrives when the change is durable. A field that has its default value is
  /// treated as if a request had omitted it.
  template <record State, record Command>
  std::future<result<versioned_row<State>>> send(Command command, request_options options = {}) const {
    return promise<versioned_row<State>>({&type_of<State>(), {}, std::move(options), value::of(std::move(command))});
  }
  template <record State, record Command>
  void send(Command command, request_options options, callback<versioned_row<State>> done) const {
    call({&type_of<State>(), {}, std::move(options), value::of(std::move(command))}, std::move(done));
  }

  /// Sends a command to an existing aggregate. The aggregate's context must handle the command, but need not offer it over HTTP.
  template <record State, record Command>
  std::future<result<versioned_row<State>>> send(row_address to, Command command, request_options options = {}) const {
    return promise<versioned_row<State>>({&type_of<State>(), std::move(to), std::move(options), value::of(std::move(command))});
  }
  template <record State, record Command>
  void send(row_address to, Command command, request_options options, callback<versioned_row<State>> done) const {
    call({&type_of<State>(), std::move(to), std::move(options), value::of(std::move(command))}, std::move(done));
  }

  /// Reads an aggregate or a row of a view. The row includes every change that any node acknowledged before the call.
  template <record Row>
  std::future<result<versioned_row<Row>>> read(row_address at, request_options options = {}) const {
    return promise<versioned_row<Row>>({&type_of<Row>(), std::move(at), std::move(options)});
  }
  template <record Row>
  void read(row_address at, request_options options, callback<versioned_row<Row>> done) const {
    call({&type_of<Row>(), std::move(at), std::move(options)}, std::move(done));
  }

  /// Calls `changed` with the row as read() returns it, and again after it has changed, until the handle is destroyed. The row is read five
  /// times a second, so quick changes may be merged. Temporary rejections are skipped. Any other rejection, such as `not_found`, is the
  /// last call.
  template <record Row>
  [[nodiscard]] subscription_handle watch(row_address at, request_options options, callback<versioned_row<Row>> changed) const {
    return port_->watch({.row = &type_of<Row>(), .to = std::move(at), .options = std::move(options), .has_callback = true},
                        [changed = std::move(changed)](const result<detail::client_port::rows>& found) {
                          found ? convert(*found, changed) : changed(found.why());
                        });
  }

  /// Runs a declared search (finder) or sum, and reads all resulting rows into memory, without paging: find<order>("findByStatus",
  /// {"Paid"}).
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

  /// Reads the rows that match a query, with the filters and the order of the HTTP API: list<order>({{"amt[gt]", 10000}, {"sort",
  /// "amt,desc"}}). The result has all matching rows, or one page if the query has `size`.
  template <record Row>
  std::future<result<std::vector<versioned_row<Row>>>> list(std::vector<query_parameter> query, request_options options = {}) const {
    return promise<std::vector<versioned_row<Row>>>({.row = &type_of<Row>(), .options = std::move(options), .query = std::move(query)});
  }
  template <record Row>
  void list(std::vector<query_parameter> query, request_options options, callback<std::vector<versioned_row<Row>>> done) const {
    call({.row = &type_of<Row>(), .options = std::move(options), .query = std::move(query)}, std::move(done));
  }

  /// Computes totals by group, with the parameters of GET /{collection}/totals: totals<order>({{"groupBy", "month(createTime)"}, {"totals",
  /// "sum(amt)"}}). The result has all groups, or one page if the query has `size`.
  template <record Row>
  std::future<result<std::vector<totals_row>>> totals(std::vector<query_parameter> query, request_options options = {}) const {
    const auto promised = std::make_shared<std::promise<result<std::vector<totals_row>>>>();
    auto future = promised->get_future();
    submit_totals({.row = &type_of<Row>(), .options = std::move(options), .query = std::move(query)},
                  [promised](result<std::vector<totals_row>> r) { promised->set_value(std::move(r)); });
    return future;
  }
  template <record Row>
  void totals(std::vector<query_parameter> query, request_options options, callback<std::vector<totals_row>> done) const {
    submit_totals({.row = &type_of<Row>(), .options = std::move(options), .has_callback = true, .query = std::move(query)},
                  std::move(done));
  }

  /// Calls handler(const received_event<Event>&) for each event of these types. Each event is delivered at least once, and the events of
  /// one aggregate are delivered in order. The handler runs on its own thread, and may block. If it throws, the event is delivered again.
  ///
  /// `name` is the name of a consumer group. The subscription resumes after the last event that the group has acknowledged; a new group
  /// begins with the system's first event. Nodes that subscribe with the same name divide the events among themselves.
  ///
  /// Throws std::invalid_argument if the name is invalid, if this node already uses the name for other event types, or if the system does
  /// not record one of the events. Throws std::runtime_error if the node has stopped.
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
    return {*r.row.as<Row>(), r.id, r.version, r.is_replayed, r.children, r.answer, r.may_be_stale};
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
  void submit_totals(detail::client_request request, callback<std::vector<totals_row>> done) const {
    const auto groups = request.totals = std::make_shared<std::vector<totals_row>>();
    port_->submit(std::move(request), [groups, done = std::move(done)](const result<detail::client_port::rows>& found) {
      found ? done(std::move(*groups)) : done(found.why());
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
