// The peer transport: one `peer` per outgoing connection, a listener for incoming ones, their thread, and the multiplexing of shards.
#include "cluster/transport/peer_transport.hpp"
#include "core/base/process/backoff.hpp"

#include <openssl/ssl.h>

#include <algorithm>
#include <cstdlib>
#include <deque>
#include <optional>
#include <random>
#include <sstream>
#include <stdexcept>
#include <string_view>
#include <thread>
#include <utility>

#include "cluster/transport/connection.hpp"
#include "cluster/transport/frame.hpp"
#include "cluster/transport/name_guard.hpp"
#include "core/base/process/process.hpp"
#include "core/base/process/wake_batch.hpp"
#include "core/base/process/watched_thread.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/tls/certificates.hpp"
#include "storage/store.hpp"

namespace crema::cluster {

namespace {

using namespace std::chrono_literals;

constexpr std::chrono::milliseconds wait_min = 50ms, wait_max = 1s;  // the range of the backoff between two attempts to dial
constexpr std::size_t unauthenticated_max = 64;
constexpr std::string_view cut_on_purpose = "an injected fault has cut the connection";
// A node that stops on purpose ends its connections with this reason, so that its peers log no warning. The reason also proves to them
// that the node's actors have ended (peer_processes.hpp), so it must not be sent before the transport is destroyed. FROZEN
constexpr std::string_view stops_on_purpose = "it is stopping";
constexpr std::chrono::milliseconds shutdown_wait_max = 250ms;  // how long a stopping node waits for its peers to read that reason
constexpr std::chrono::seconds planned_absence_max = 30s;       // peers log a warning if a stopped node is not back within this time

// For mutually authenticated TLS 1.3: this node's certificate and its trusted CA. Throws std::invalid_argument, which names the setting.
std::shared_ptr<net::ssl::context> load_certificates(const transport_settings& s) {
  auto context = std::make_shared<net::ssl::context>(net::ssl::context::tls);
  SSL_CTX_set_min_proto_version(context->native_handle(), TLS1_3_VERSION);
  SSL_CTX_set_num_tickets(context->native_handle(), 0);  // no session resumption, because a resumed session skips the certificate check
  const tls::named_file certificate{"cluster.certificateFile", s.certificate_file},
      authority{"cluster.authorityFile", s.authority_file, "Peer connections need it. cluster.tls=false turns their encryption off."};
  tls::require_certificates_of(*context, authority);
  tls::load_certificate(*context, certificate, {"cluster.keyFile", s.key_file});
  tls::record_expiries(s.expiries.get(), {certificate, authority});
  return context;
}

// Handles the connection with which an injected fault imitates a second process with this node's name. The peer is expected to reject it.
class duplicate_dialler : public connection_handler {
  void on_frame(connection& c, const frame&) override { c.close("it is an injected fault"); }
  void on_closed(const std::string&) override {}
};

// The outgoing connection to one node, and its send queue. Reconnects whenever the connection ends.
class peer : public connection_handler, public std::enable_shared_from_this<peer> {
 public:
  peer(engine& e, std::string node) : engine_(e), node_(std::move(node)), redial_(e.io), next_delayed_(e.io) { state_.node = node_; }

  // Any thread may call the functions from here to injected().
  void set_address(const std::string& address) {
    {
      const lock_guard lock(mutex_);
      if (std::exchange(state_.address, address) == address) return;
    }
    net::post(engine_.io, [self = shared_from_this()] {
      if (const auto c = self->connection_.lock())
        c->close("the node's address has changed");
      else
        self->dial();
    });
  }

  std::string address() const {
    const lock_guard lock(mutex_);
    return state_.address;
  }

  bool send(std::uint32_t channel, std::string message) {
    {
      const lock_guard lock(mutex_);
      if (fault_.lost > 0 && std::uniform_real_distribution<>()(rng_) < fault_.lost) return true;
      if (fault_.delay_max.count() > 0 || !delayed_.empty()) {
        std::uniform_int_distribution<std::int64_t> delay(fault_.delay_min.count(), fault_.delay_max.count());
        const auto due = steady::now() + std::chrono::milliseconds(delay(rng_));
        delayed_.push_back({delayed_.empty() ? due : std::max(due, delayed_.back().due), channel, std::move(message)});
        if (delayed_.size() == 1) net::post(engine_.io, [self = shared_from_this()] { self->send_delayed(); });
        return true;
      }
      if (!state_.up || !queue_.push(channel, std::move(message))) {
        ++state_.messages_dropped;
        return false;
      }
      if (writes_) return true;
    }
    process::wake_batch::wake(this, [self = shared_from_this()] { self->write_soon(); });
    return true;
  }

  peer_status state() const {
    const lock_guard lock(mutex_);
    auto s = state_;
    s.since = std::chrono::duration_cast<std::chrono::milliseconds>(steady::now() - changed_at_);
    return s;
  }

  void fire_fault(const connection_fault& fault) {
    {
      const lock_guard lock(mutex_);
      fault_ = fault;
    }
    if (!fault.cut) return;
    net::post(engine_.io, [self = shared_from_this()] {
      if (const auto c = self->connection_.lock()) c->close(std::string(cut_on_purpose));
    });
  }

  connection_fault injected() const {
    const lock_guard lock(mutex_);
    return fault_;
  }

  // Transport thread only.
  std::optional<std::uint64_t> incarnation() const { return incarnation_; }

  // Dials the node at once, because an incoming connection from it shows that it is back. DNS may still return the node's previous address,
  // so this attempt uses the IP address of the incoming connection instead of the host name.
  void dial_back(const net::ip::address& from) {
    if (incarnation_ || failed_dials_ == 0) return;
    auto to = address();
    if (!numeric_endpoint(to)) {
      to = (from.is_v6() ? "[" + from.to_string() + "]" : from.to_string()) + to.substr(std::min(to.rfind(':'), to.size()));
      if (const auto c = connection_.lock(); c && !c->has_begun()) c->close("it has called from " + from.to_string());
    }
    dial(to);
  }

  void stop() {
    stopped_ = true;
    redial_.cancel();
    next_delayed_.cancel();
    if (const auto c = connection_.lock()) c->close("the node is no longer a peer");
  }

  void on_frame(connection& c, const frame& f) override {
    if (f.kind == frame_kind::welcome) return come_up(c, decode<welcome>(f.payload));
    if (f.kind != frame_kind::pong) throw_bad_frame(f);
    if (f.number != ping_) return;
    const lock_guard lock(mutex_);
    state_.round_trip = std::chrono::duration_cast<std::chrono::microseconds>(steady::now() - pinged_at_);
  }

  void on_written(connection&) override { write_next(); }

  // A ping that is due is sent together with the next messages. If there are no messages, it is sent at the next tick.
  void on_tick(connection& c) override {
    if (std::exchange(is_ping_due_, true)) c.send(ping());
    if (injected().duplicate)
      engine_.dial(address(), node_, connection_purpose::messages, std::make_shared<duplicate_dialler>(), ~engine_.incarnation);
  }

  void on_closed(const std::string& why) override {
    connection_.reset();
    if (incarnation_ && why.ends_with(stops_on_purpose)) engine_.processes.record_stop(process_name_, *incarnation_);
    incarnation_.reset();
    is_ping_due_ = false;
    bool was_up = false, has_changed = false;
    {
      const lock_guard lock(mutex_);
      was_up = std::exchange(state_.up, false);
      if (was_up) changed_at_ = steady::now();
      has_changed = std::exchange(state_.last_error, why) != why || was_up;
      queue_ = {};
      writes_ = false;
    }
    if (stopped_) return;
    if (why.ends_with(stops_on_purpose)) expected_until_ = steady::now() + planned_absence_max;
    const bool is_overdue = expected_until_ && steady::now() >= *expected_until_;
    if (is_overdue) expected_until_.reset();
    if (has_changed || is_overdue)
      telemetry::log(expected_until_ ? telemetry::level::info : telemetry::level::warn,
                     was_up ? "a peer connection is down" : "a node cannot be reached", {{"node", node_}, {"why", why}});
    dial_later();
    if (was_up) engine_.events.unreachable(node_);
  }

 private:
  void dial() { dial(address()); }
  void dial(const std::string& to) {
    redial_.cancel();
    if (injected().cut) return dial_later();
    if (stopped_ || !connection_.expired()) return;
    dialled_at_ = steady::now();
    connection_ = engine_.dial(to, node_, connection_purpose::messages, shared_from_this());
  }

  void come_up(connection& c, const welcome& w) {
    if (!engine_.is_of_cluster(w.cluster_id)) return c.close(std::string(another_cluster));
    auto differences = engine_.compare_settings(w.node, w.settings);
    if (const auto stop_reason = engine_.stop_reason(); !stop_reason.empty()) return c.close(stop_reason);
    failed_dials_ = 0;
    expected_until_.reset();
    incarnation_ = w.incarnation;
    process_name_ = w.node;
    engine_.processes.add_successor(w.node, w.incarnation, dialled_at_);
    {
      const lock_guard lock(mutex_);
      state_.reported_name = w.node;
      state_.cluster_id = w.cluster_id;
      state_.differences = std::move(differences);
      state_.up = true;
      changed_at_ = steady::now();
    }
    telemetry::log(telemetry::level::info, "a peer connection is up", {{"node", node_}});
    is_ping_due_ = true;
    on_tick(c);
  }

  frame ping() {
    is_ping_due_ = false;
    pinged_at_ = steady::now();
    return {frame_kind::ping, ++ping_, {}};
  }

  void dial_later() {
    redial_.expires_after(process::backoff(++failed_dials_, wait_min, wait_max, process::random_number()));
    redial_.async_wait([self = shared_from_this()](const error_code& e) {
      if (!e) self->dial();
    });
  }

  // Schedules write_next() on the transport thread. Any thread may call this.
  void write_soon() {
    {
      const lock_guard lock(mutex_);
      if (std::exchange(writes_, true)) return;
    }
    net::post(engine_.io, [self = shared_from_this()] { self->write_next(); });
  }

  void write_next() {
    const auto c = connection_.lock();
    if (!c || c->writing()) return;  // on_written() calls this function again
    std::string frames;
    {
      const lock_guard lock(mutex_);
      frames = queue_.take();
      writes_ = !frames.empty();
      state_.bytes_sent += frames.size();
    }
    if (frames.empty()) return;
    if (is_ping_due_) put_frame(frames, ping());
    c->send(std::move(frames));
  }

  void send_delayed() {
    std::optional<steady::time_point> next;
    {
      const lock_guard lock(mutex_);
      for (; !delayed_.empty() && delayed_.front().due <= steady::now(); delayed_.pop_front())
        if (!state_.up || !queue_.push(delayed_.front().channel, std::move(delayed_.front().message))) ++state_.messages_dropped;
      if (!delayed_.empty()) next = delayed_.front().due;
    }
    write_next();
    if (!next || stopped_) return;
    next_delayed_.expires_at(*next);
    next_delayed_.async_wait([self = shared_from_this()](const error_code& e) {
      if (!e) self->send_delayed();
    });
  }

  engine& engine_;
  const std::string node_;
  std::weak_ptr<connection> connection_;      // expired while this peer waits to dial again
  std::optional<std::uint64_t> incarnation_;  // the random id of the process at the other end of the connection
  std::string process_name_;                  // the node name of that process; `node_` may be only an address
  steady::time_point dialled_at_;
  net::steady_timer redial_;
  std::uint32_t failed_dials_ = 0;
  bool stopped_ = false, is_ping_due_ = false;
  std::uint32_t ping_ = 0;  // the number of the latest ping
  steady::time_point pinged_at_;
  std::optional<steady::time_point> expected_until_;  // set while the peer is expected back after a planned shutdown

  mutable mutex mutex_;
  peer_status state_ GUARDED_BY(mutex_);
  steady::time_point changed_at_ GUARDED_BY(mutex_) = steady::now();
  message_queue queue_ GUARDED_BY(mutex_);
  bool writes_ GUARDED_BY(mutex_) = false;  // whether a call of write_next() is already scheduled

  // The state of an injected fault.
  struct delayed {
    steady::time_point due;
    std::uint32_t channel = 0;
    std::string message;
  };
  connection_fault fault_ GUARDED_BY(mutex_);
  std::minstd_rand rng_ GUARDED_BY(mutex_);
  std::deque<delayed> delayed_ GUARDED_BY(mutex_);
  net::steady_timer next_delayed_;  // transport thread only
};

class message_receiver : public connection_handler {
 public:
  message_receiver(engine& e, std::string node) : engine_(e), node_(std::move(node)) {}

  void on_frame(connection& c, const frame& f) override {
    if (f.kind == frame_kind::ping) return c.send({frame_kind::pong, f.number, {}});
    if (f.kind != frame_kind::message_part && f.kind != frame_kind::message_end) throw_bad_frame(f);
    if (auto message = messages_.add(f)) engine_.events.message(node_, f.number, std::move(*message));
  }
  void on_closed(const std::string& why) override {
    telemetry::log(telemetry::level::info, "an incoming connection from another node was closed", {{"node", node_}, {"why", why}});
  }

 private:
  engine& engine_;
  const std::string node_;
  message_joiner messages_;
};

// Returns the reason to reject the peer that sent this hello, or an empty string to accept it.
std::string rejection_reason(const hello& h, const engine& e) {
  const auto& owner = e.owner;
  if (h.cluster != owner.cluster) return "this is cluster " + owner.cluster + ", not " + h.cluster;
  if (h.system != owner.system) return "this is system " + owner.system + ", not " + h.system;
  if (!h.fixed_settings.empty() && !owner.fixed_settings.empty() && h.fixed_settings != owner.fixed_settings)
    return "this node has the settings " + owner.fixed_settings + ", not " + h.fixed_settings +
           "; these settings must be the same on all nodes";
  if (!h.to.empty() && h.to != owner.node) return "this is node " + owner.node + ", not " + h.to;
  if (!e.is_of_cluster(h.cluster_id)) return std::string(another_cluster);
  return {};
}

tcp::acceptor listen(engine& e) {
  const auto& s = e.settings;
  const auto at = numeric_endpoint(s.listen);
  if (!at)
    throw std::invalid_argument("cluster.listen is " + s.listen + ": it must be a numeric address and a port, such as 10.0.0.1:7000");
  if (at->address().is_unspecified() && s.advertise.empty())
    throw std::invalid_argument("cluster.advertise is not set: cluster.listen is " + s.listen +
                                ", which other nodes cannot dial; set cluster.advertise to this node's address");
  try {
    return {e.io, *at};
  } catch (const boost::system::system_error& error) {
    throw std::runtime_error("cluster.listen: cannot listen on " + s.listen + ": " + error.code().message());
  }
}

// Accepts peer connections. A connection is unauthenticated until its handshake succeeds. Unauthenticated connections have a short timeout,
// and if there are too many, a new connection evicts the oldest.
class listener {
 public:
  /// Returns the random id (incarnation) of the process that currently has this node name, if any.
  using name_holders = std::function<std::optional<std::uint64_t>(const std::string& node)>;
  /// Called when a node's handshake was accepted.
  using welcome_handler = std::function<void(const std::string& node, const net::ip::address& from)>;

  /// Throws std::invalid_argument if the address is invalid, and std::runtime_error if it cannot listen on the address.
  listener(engine& e, name_holders holder_of, welcome_handler on_welcome)
      : engine_(e),
        holder_of_(std::move(holder_of)),
        on_welcome_(std::move(on_welcome)),
        acceptor_(listen(e)),
        pause_(e.io),
        names_(e.settings.silence_max) {}

  void accept() {
    acceptor_.async_accept([this](const error_code& e, tcp::socket socket) {
      if (e == net::error::operation_aborted || !acceptor_.is_open()) return;
      if (!e) {
        accept();
        return admit_connection(std::move(socket));
      }
      // The process has most likely run out of file descriptors. Retry shortly; new connections wait in the listen backlog meanwhile.
      pause_.expires_after(100ms);
      pause_.async_wait([this](const error_code& ended) {
        if (!ended) accept();
      });
    });
  }

  /// Stops accepting connections, and notifies the peers that this node is stopping. `done` is called once the peers have closed their
  /// connections, or after `shutdown_wait_max`.
  void shut_down(const std::function<void()>& done) {
    error_code ignored;
    acceptor_.close(ignored);
    for (const auto& accepted : accepted_)
      if (const auto c = accepted.lock()) c->reject(std::string(stops_on_purpose));
    await_closing(steady::now() + shutdown_wait_max, done);
  }

  tcp::endpoint endpoint() const { return acceptor_.local_endpoint(); }

  // Any thread may call this.
  rejections rejected() const {
    const lock_guard lock(mutex_);
    return {rejections_.count, rejections_.last, names_.duplicates(steady::now()), engine_.stop_reason()};
  }

 private:
  class unauthenticated_peer : public connection_handler {
   public:
    unauthenticated_peer(listener& l, net::ip::address from) : listener_(l), from_(std::move(from)) {}

    void on_frame(connection& c, const frame& f) override {
      if (f.kind != frame_kind::hello) throw_bad_frame(f);
      const auto h = decode<hello>(f.payload);
      auto& e = listener_.engine_;
      if (const auto reason = rejection_reason(h, e); !reason.empty()) return c.reject(reason);
      if (!c.authenticates_as(h.node)) return c.reject("the certificate is not that of node " + h.node);
      if (const auto reason = listener_.name_rejection_reason(h); !reason.empty()) return c.reject(std::string(reason));
      e.compare_settings(h.node, h.settings);
      if (const auto stop_reason = e.stop_reason(); !stop_reason.empty()) return c.reject(stop_reason);
      e.processes.add(h.node, h.incarnation);
      if (h.purpose == connection_purpose::messages) listener_.on_welcome_(h.node, from_);
      auto user = h.purpose == connection_purpose::messages ? std::make_shared<message_receiver>(e, h.node) : make_file_receiver(e, h.node);
      c.set_connection_handler(std::move(user),
                               std::clamp<std::chrono::milliseconds>(std::chrono::milliseconds(h.silence_ms_max), 10ms, 60s));
      c.send({frame_kind::welcome, std::min(h.version, peer_protocol_version),
              encode(welcome{e.owner.node, e.cluster_id, e.incarnation, e.announce_settings()})});
    }
    void on_closed(const std::string& why) override { listener_.record_denial(from_.to_string(), why); }

    std::weak_ptr<connection> on;

   private:
    listener& listener_;
    const net::ip::address from_;
  };

  void await_closing(steady::time_point until, const std::function<void()>& done) {
    if (std::ranges::all_of(accepted_, [](const auto& c) { return c.expired(); }) || steady::now() >= until) return done();
    pause_.expires_after(1ms);
    pause_.async_wait([this, until, done](const error_code&) { await_closing(until, done); });
  }

  std::string_view name_rejection_reason(const hello& h) {
    const auto holder = holder_of_(h.node);
    const lock_guard lock(mutex_);
    return names_.rejection_reason(h.node, h.incarnation, holder, steady::now());
  }

  void admit_connection(tcp::socket socket) {
    std::erase_if(unauthenticated_, [](const auto& s) { return s.expired(); });
    if (unauthenticated_.size() >= unauthenticated_max)
      if (const auto longest = unauthenticated_.front().lock())
        if (const auto c = longest->on.lock()) c->close("it has not completed the handshake, and other connections are waiting");
    error_code gone;
    const auto from = socket.remote_endpoint(gone);
    const auto user = std::make_shared<unauthenticated_peer>(*this, from.address());
    const auto c = std::make_shared<connection>(std::move(socket), engine_.certificates, engine_.settings.silence_max, user);
    user->on = c;
    unauthenticated_.push_back(user);
    std::erase_if(accepted_, [](const auto& accepted) { return accepted.expired(); });
    accepted_.push_back(c);
    c->accept();
  }

  void record_denial(const std::string& from, const std::string& why) {
    std::uint64_t count = 0;
    {
      const lock_guard lock(mutex_);
      rejections_.last = from + ": " + why;
      count = ++rejections_.count;
    }
    // A peer that simply closes the connection is not logged. That is normal: a starting node dials each address in cluster.join, and
    // closes those connections once it knows the names of the nodes.
    if (why == closed_by_peer) return;
    // Limit the rate, because any program that reaches the port could fill the log.
    if (logged_at_ && steady::now() - *logged_at_ < 10s) return;
    logged_at_ = steady::now();
    telemetry::log(telemetry::level::warn, "a connection to the cluster's port was rejected",
                   {{"from", from}, {"why", why}, {"rejected_total", std::to_string(count)}});
  }

  engine& engine_;
  const name_holders holder_of_;
  const welcome_handler on_welcome_;
  tcp::acceptor acceptor_;
  net::steady_timer pause_;
  std::vector<std::weak_ptr<unauthenticated_peer>> unauthenticated_;  // the oldest connection first
  std::vector<std::weak_ptr<connection>> accepted_;                   // all incoming connections, including unauthenticated connections
  std::optional<steady::time_point> logged_at_;

  mutable mutex mutex_;
  rejections rejections_ GUARDED_BY(mutex_);
  name_guard names_ GUARDED_BY(mutex_);
};

class tcp_transport final : public peer_transport {
 public:
  tcp_transport(const transport_settings& s, const local_peer& owner, transport_events events)
      : engine_{s, owner, std::move(events), s.tls ? load_certificates(s) : nullptr},
        listener_(
            engine_, [this](const std::string& node) { return holder_of(node); }, std::bind_front(&tcp_transport::dial_back, this)) {
    if (constexpr auto bytes_max = frame_payload_max - 4096; engine_.announce_settings().size() > bytes_max)
      throw std::invalid_argument("the changed settings and grants take more than " + std::to_string(bytes_max) +
                                  " bytes, so nodes cannot compare them; move grants from security.permissionsFile into the declaration");
    listener_.accept();
    thread_ = std::thread([this] { run(); });
  }
  ~tcp_transport() override {
    net::post(engine_.io, [this] { listener_.shut_down([this] { engine_.io.stop(); }); });
    thread_.join();
    engine_.disk.stop();
    engine_.disk.join();
  }

  std::string address() const override {
    if (!engine_.settings.advertise.empty()) return engine_.settings.advertise;
    return (std::ostringstream() << listener_.endpoint()).str();
  }
  void set_cluster(std::uint64_t id) override { engine_.cluster_id = id; }
  rejections rejected() const override { return listener_.rejected(); }
  bool has_ended(const std::string& node) const override { return engine_.processes.have_ended(node); }
  void note_relayed_message(const std::string& node) override { engine_.processes.add(node, peer_processes::unknown_incarnation); }

  void set_peer(const std::string& node, const std::string& address) override {
    const lock_guard lock(mutex_);
    auto& p = peers_[node];
    if (!p) p = std::make_shared<peer>(engine_, node);
    p->set_address(address);
  }

  void remove_peer(const std::string& node) override {
    const lock_guard lock(mutex_);
    if (auto removed = peers_.extract(node)) net::post(engine_.io, [p = std::move(removed.mapped())] { p->stop(); });
  }

  void fire_fault(const std::string& node, const connection_fault& fault) override {
    if (const auto p = find(node)) p->fire_fault(fault);
  }

  bool send(const std::string& node, std::uint32_t channel, std::string message) override {
    const auto p = find(node);
    return p && p->send(channel, std::move(message));
  }

  void send_file(const std::string& node, const std::filesystem::path& file, const std::string& name,
                 std::function<void(const std::string& error)> done) override try {
    net::post(engine_.io, [this, sender = make_file_sender(engine_, file, name, done), p = find(node), node, done] {
      if (!p) return done("this node has no address for node " + node);
      if (p->injected().cut) return done(std::string(cut_on_purpose));
      engine_.dial(p->address(), node, connection_purpose::file, sender);
    });
  } catch (const storage::storage_error& e) { done(e.what()); }

  void reload_certificates() override {
    if (engine_.settings.tls) net::post(engine_.io, [this, read = load_certificates(engine_.settings)] { engine_.certificates = read; });
  }

  std::vector<peer_status> state() const override {
    std::vector<peer_status> all;
    const lock_guard lock(mutex_);
    for (const auto& [node, p] : peers_) all.push_back(p->state());
    return all;
  }

 private:
  void run() {
    // A watchdog monitors this thread, because it can block while it looks up idempotency keys.
    const process::watched_thread watched("peers");
    net::post(engine_.disk, [] { process::name_thread("peer files"); });
    const process::wake_batch round([this] { net::post(engine_.io, &process::wake_batch::flush); });
    while (true) {
      try {
        engine_.io.run();
        return;
      } catch (const std::exception& e) {  // a bug in an event handler; the affected connection stops reading, and then ends
        telemetry::log(telemetry::level::error, "an event handler of a peer connection failed", {{"what", e.what()}});
      }
    }
  }

  std::shared_ptr<peer> find(const std::string& node) const {
    const lock_guard lock(mutex_);
    const auto found = peers_.find(node);
    return found == peers_.end() ? nullptr : found->second;
  }

  void dial_back(const std::string& node, const net::ip::address& from) {
    if (const auto p = find(node)) p->dial_back(from);
  }

  std::optional<std::uint64_t> holder_of(const std::string& node) const {
    if (node == engine_.owner.node) return engine_.incarnation;
    const auto p = find(node);
    return p ? p->incarnation() : std::nullopt;
  }

  engine engine_;
  listener listener_;
  mutable mutex mutex_;
  std::map<std::string, std::shared_ptr<peer>> peers_ GUARDED_BY(mutex_);  // keyed by node name
  std::thread thread_;
};

// Returns the name under which a shard's file is transferred. The name identifies the shard: "state" for shard 0, "state-2" for shard 2.
std::string name_for(const std::string& name, shard_id shard) { return shard == 0 ? name : name + "-" + std::to_string(shard); }

shard_id shard_in(const std::string& name) {
  const auto dash = name.rfind('-');
  return dash == std::string::npos ? 0 : static_cast<shard_id>(std::strtoul(name.c_str() + dash + 1, nullptr, 10));
}

}  // namespace

std::unique_ptr<peer_transport> open_transport(const transport_settings& settings, const local_peer& owner, transport_events events) {
  return std::make_unique<tcp_transport>(settings, owner, std::move(events));
}

class shared_transport::port final : public peer_transport {
 public:
  port(std::shared_ptr<shared_transport> all, shard_id shard, transport_events events)
      : all_(std::move(all)), shard_(shard), events_(std::move(events)) {
    const lock_guard lock(all_->mutex_);
    all_->events_[shard_] = &events_;
  }
  ~port() override {
    const lock_guard lock(all_->mutex_);
    all_->events_[shard_] = nullptr;
  }

  std::string address() const override { return peer_connections().address(); }
  // The handshake carries only one cluster id, which is the id of shard 0.
  void set_cluster(std::uint64_t id) override {
    if (shard_ == 0) peer_connections().set_cluster(id);
  }
  void set_peer(const std::string& node, const std::string& address) override {
    const lock_guard lock(all_->mutex_);  // held until the peer is set, so that no other shard removes the peer in between
    all_->peers_[node].insert(shard_);
    peer_connections().set_peer(node, address);
  }
  void remove_peer(const std::string& node) override {
    const lock_guard lock(all_->mutex_);
    const auto at = all_->peers_.find(node);
    if (at == all_->peers_.end() || at->second.erase(shard_) == 0 || !at->second.empty()) return;
    all_->peers_.erase(at);
    peer_connections().remove_peer(node);
  }
  void fire_fault(const std::string& node, const connection_fault& fault) override { peer_connections().fire_fault(node, fault); }
  bool send(const std::string& node, std::uint32_t channel, std::string message) override {
    return peer_connections().send(node, channel + shard_ * channels, std::move(message));
  }
  void send_file(const std::string& node, const std::filesystem::path& file, const std::string& name,
                 std::function<void(const std::string& error)> done) override {
    peer_connections().send_file(node, file, name_for(name, shard_), std::move(done));
  }
  void reload_certificates() override {
    if (shard_ == 0) peer_connections().reload_certificates();
  }
  // The cluster id in the handshake is the id of shard 0, so this function hides that id from the other shards. Each of those shards learns
  // from bootstrap messages whether a peer belongs to the same cluster.
  std::vector<peer_status> state() const override {
    auto all = peer_connections().state();
    if (shard_ != 0)
      for (auto& l : all) l.cluster_id = 0;
    return all;
  }
  rejections rejected() const override { return peer_connections().rejected(); }
  bool has_ended(const std::string& node) const override { return peer_connections().has_ended(node); }
  void note_relayed_message(const std::string& node) override { peer_connections().note_relayed_message(node); }

 private:
  peer_transport& peer_connections() const noexcept { return *all_->peer_connections_; }

  const std::shared_ptr<shared_transport> all_;
  const shard_id shard_;
  const transport_events events_;
};

// Event handlers never block, so they run under the lock. That guarantees that a shard gets no more events after its view of the transport
// (see open()) has been destroyed.
template <class Notify>
void shared_transport::notify(shard_id shard, Notify notify) {
  const lock_guard lock(mutex_);
  if (shard < events_.size() && events_[shard] != nullptr) notify(*events_[shard]);
}

shared_transport::shared_transport(const transport_factory& connect, shard_id shards) : events_(shards) {
  transport_events events;
  events.message = [this](const std::string& node, std::uint32_t channel, std::string message) {
    notify(channel / channels, [&](const transport_events& e) { e.message(node, channel % channels, std::move(message)); });
  };
  events.unreachable = [this, shards](const std::string& node) {
    for (shard_id shard = 0; shard < shards; ++shard) notify(shard, [&](const transport_events& e) { e.unreachable(node); });
  };
  events.file = [this](const std::string& node, const std::filesystem::path& file) {
    notify(shard_in(file.filename()), [&](const transport_events& e) { e.file(node, file); });
  };
  peer_connections_ = connect(std::move(events));
}

std::unique_ptr<peer_transport> shared_transport::open(shard_id shard, transport_events events) {
  return std::make_unique<port>(shared_from_this(), shard, std::move(events));
}

std::string partial_file_name(const std::string& name, shard_id shard) { return name_for(name, shard) + ".part"; }

}  // namespace crema::cluster
