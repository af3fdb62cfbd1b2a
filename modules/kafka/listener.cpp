#include "modules/kafka/listener.hpp"

#include <boost/asio/post.hpp>
#include <set>

#include "core/base/process/process.hpp"
#include "core/base/process/socket_owner.hpp"
#include "core/base/telemetry/log.hpp"
#include "http/access/scope.hpp"
#include "http/connection/payer.hpp"
#include "http/connection/transport.hpp"
#include "modules/kafka/requests.hpp"

namespace crema::kafka {

namespace net = boost::asio;
using boost::system::error_code;

class connection;

struct sockets : std::enable_shared_from_this<sockets> {
  sockets(const listener_settings& settings, feed::event_feed& events, const http::engine& beside, telemetry::metrics& metrics)
      : http_server(beside),
        shared{settings, events, beside.systems.auth, beside.audit.get(), http::wall_clock},
        open_gauge(metrics.make_gauge("crema_kafka_connections", "Open connections of Kafka clients")) {}
  void accept();
  void run() {
    process::name_thread("kafka");
    while (!io.stopped()) try {
        io.run();
      } catch (const std::exception& e) {
        telemetry::log(telemetry::level::error, "the Kafka listener caught an error", {{"what", e.what()}});
      }
  }
  void warn(const std::shared_ptr<client>& of, const std::string& why) {
    shared.events.post([this, of, why] { request(shared, of, nullptr).warn(why); });
  }

  const http::engine& http_server;
  broker shared;
  const telemetry::gauge open_gauge;
  net::io_context io{1};
  net::basic_socket_acceptor<http::tcp, http::executor> acceptor{io.get_executor()};
  http::timer accept_pause{io.get_executor()};
  std::set<std::shared_ptr<connection>> open;
  std::size_t consumer_count = 0;  // how many of the open connections count against kafka.connectionsMax
  std::thread thread;
};

class connection : public std::enable_shared_from_this<connection> {
 public:
  connection(sockets& owner, http::tcp_socket socket) : owner_(owner), socket_(std::move(socket)), deadline_(socket_.get_executor()) {
    error_code ignored;
    socket_.socket().set_option(http::tcp::no_delay(true), ignored);
    client_->host = socket_.socket().remote_endpoint(ignored).address().to_string();
  }

  void start() {
    owner_.open.insert(shared_from_this());
    owner_.open_gauge.add(1);
    // An unauthenticated client cannot extend this deadline by sending requests.
    close_after(limits().request_read_timeout_ms);
    is_authenticated_ = !owner_.shared.auth.requires_credentials();
    if (is_authenticated_ && !limits().insecure && !process::peer_is_own_user_or_root(socket_.socket().native_handle()))
      return reject("this node has no sign-in, and the client is a program of another user; set up sign-in (docs/how-to/sign-in.md)");
    if (!is_authenticated_ && limits().quota.enabled)
      charge_quota_of(http::client_at(client_->host));
    else if (!become_consumer())
      return;
    const auto tls = owner_.http_server.tls();
    if (!tls) return read_size();
    run_within_quota(http::handshake_ms, [this, tls] {
      socket_.async_open(tls, [this, self = shared_from_this()](const error_code& ec) {
        if (ec) return reject("The TLS handshake failed: " + ec.message() + "; set security.protocol to SSL or SASL_SSL.");
        client_->certificate_name = socket_.name_of_peer();
        read_size();
      });
    });
  }

  void close() {
    client_->is_closed = true;
    socket_.close();
    deadline_.cancel();
    if (payer_) std::exchange(payer_, {}).shares->remove(holder_, http::steady_ms());
    if (std::exchange(is_consumer_, false)) --owner_.consumer_count;
    if (owner_.open.erase(shared_from_this()) > 0) owner_.open_gauge.add(-1);
  }

 private:
  const http::server_settings& limits() const { return owner_.http_server.settings; }

  // Returns a function that any thread may call to run a task on the listener's thread. The task is skipped if the connection has closed.
  auto listener_poster() {
    return [owner = owner_.weak_from_this(), weak = weak_from_this()](std::function<void()> then) {
      if (const auto all = owner.lock())
        net::post(all->io, [weak, then = std::move(then)] {
          if (const auto self = weak.lock(); self && !self->client_->is_closed) then();
        });
    };
  }

  // Until the client has authenticated with a staff role, its connection counts against the same quota as its HTTP requests would.
  void charge_quota_of(const http::client_id& who, std::size_t request_bytes = 0) {
    if (!payer_)
      on_evicted_ = [this, later = listener_poster()] {
        later([this] { reject("The connection was closed to make room for others, because this client has the most open connections."); });
      };
    payer_ = {&owner_.http_server.shares, who};
    payer_.shares->hold(holder_, who, http::connection_bytes(owner_.http_server.tls() != nullptr) + request_bytes, http::steady_ms());
  }

  bool become_consumer() {
    if (payer_) std::exchange(payer_, {}).shares->remove(holder_, http::steady_ms());
    if (owner_.consumer_count >= owner_.shared.settings.connections_max) {
      reject("The node has too many Kafka connections; use fewer clients, or more nodes.");
      return false;
    }
    ++owner_.consumer_count;
    return is_consumer_ = true;
  }

  bool note_requester(const identity::principal& requester) {
    const auto has_staff_role = [&](const feed::topic& t) { return http::is_staff(requester, t.declared->staff_roles); };
    if (http::is_staff(requester, limits().staff_roles) || std::ranges::any_of(owner_.shared.events.topics().all(), has_staff_role))
      return become_consumer();
    charge_quota_of(http::user_named(identity::stable_name_of(requester)));
    return true;
  }

  // Runs `work` when the client's quota admits it. Processor time is not measured on this thread, so `processor_ms` is an estimate.
  void run_within_quota(double processor_ms, std::function<void()> work) {
    if (!payer_) return work();
    payer_.shares->enter(holder_, payer_.client, {}, http::steady_ms(), [=, this, later = listener_poster()](const auto&) {
      later([=, this] {
        payer_.charge(processor_ms);
        work();
        if (payer_) payer_.shares->leave_requests(holder_, http::steady_ms());
      });
    });
  }

  void reject(const std::string& why) {
    owner_.warn(client_, why);
    close();
  }

  void close_after(std::uint32_t ms) {
    deadline_.expires_after(std::chrono::milliseconds(ms));
    deadline_.async_wait([weak = weak_from_this()](const error_code& ec) {
      if (const auto self = weak.lock(); self && !ec) self->close();
    });
  }

  // Checks every second whether the client has disconnected. Nothing is read from the socket while a request waits, and a rebalance can
  // take minutes. Without this check, a closed connection would count against the limits for that long.
  void watch_peer() {
    deadline_.expires_after(std::chrono::seconds(1));
    deadline_.async_wait([weak = weak_from_this()](const error_code& ec) {
      if (const auto self = weak.lock(); self && !ec && self->is_waiting_)
        self->socket_.peer()->has_disconnected() ? self->close() : self->watch_peer();
    });
  }

  void fill(std::size_t from, void (connection::*then)()) {
    if (from == bytes_.size()) return (this->*then)();
    socket_.async_read_some(net::buffer(bytes_) + from, [this, self = shared_from_this(), from, then](const error_code& ec, std::size_t n) {
      ec ? close() : fill(from + n, then);
    });
  }

  void read_size() {
    if (is_authenticated_) close_after(limits().keep_alive_idle_ms);
    bytes_.resize(4);
    fill(0, &connection::read_request);
  }

  // An unauthenticated client needs to send only a token, so its requests get the same small size limit as HTTP headers.
  void read_request() {
    const auto size = read_big_endian(bytes_);
    const std::size_t bytes_max = is_authenticated_ ? owner_.shared.settings.request_bytes_max
                                                    : limits().header_bytes_max + http::server_settings::credential_bytes_max;
    if (size > bytes_max)
      return reject("The request is longer than " + std::to_string(bytes_max) +
                    " bytes, or the client uses another protocol, such as TLS or HTTP.");
    if (is_authenticated_) close_after(limits().request_read_timeout_ms);
    if (payer_) charge_quota_of(payer_.client, size);
    bytes_.resize(size);
    fill(0, &connection::await_turn);
  }

  void await_turn() {
    constexpr double request_ms = 0.2;
    run_within_quota(request_ms, [this] { dispatch_request(); });
  }

  // Passes the request to the feed's thread. The response may arrive after the connection or the listener has been destroyed.
  void dispatch_request() {
    is_waiting_ = true;
    if (is_authenticated_) watch_peer();
    const auto send = [this, later = listener_poster()](reply made) { later([this, made = std::move(made)] { write(made); }); };
    owner_.shared.events.post(
        [r = std::make_shared<request>(owner_.shared, client_, send), frame = std::exchange(bytes_, {})] { handle(r, frame); });
  }

  void write(const reply& made) {
    is_waiting_ = false;
    if (made.bytes.size == 0) return close();
    if (payer_ && made.requester && !note_requester(*made.requester)) return;
    is_authenticated_ = is_authenticated_ || made.is_authenticated;
    if (is_authenticated_) close_after(limits().write_timeout_ms);
    socket_.async_write(
        net::buffer(made.bytes.data.get(), made.bytes.size),
        [this, self = shared_from_this(), made](const error_code& ec, std::size_t) { ec || made.closes ? close() : read_size(); });
  }

  sockets& owner_;
  http::transport socket_;
  http::timer deadline_;
  // The client's state. Once the first request has been dispatched, the thread of the event feed uses this state.
  const std::shared_ptr<client> client_ = std::make_shared<client>();
  std::string bytes_;  // the size prefix or the request that is being read
  http::payer payer_;
  std::function<void()> on_evicted_;
  http::fair_shares::holder holder_{[this](http::quota) { on_evicted_(); }};
  bool is_consumer_ = false;  // whether the connection counts against kafka.connectionsMax
  bool is_authenticated_ = false;
  bool is_waiting_ = false;  // whether a request is waiting for its response
};

void sockets::accept() {
  if (!acceptor.is_open()) return;
  acceptor.async_accept([this](const error_code& ec, http::tcp_socket socket) {
    if (!acceptor.is_open()) return;
    if (ec) {  // out of file descriptors: the connection stays in the backlog until one is free
      accept_pause.expires_after(std::chrono::milliseconds(100));
      return accept_pause.async_wait([this](const error_code&) { accept(); });
    }
    accept();
    std::make_shared<connection>(*this, std::move(socket))->start();
  });
}

listener::listener(const listener_settings& settings, feed::event_feed& events, const http::server& beside, telemetry::metrics& metrics)
    : sockets_(std::make_shared<sockets>(settings, events, beside.shared(), metrics)) {
  require_address_space();
  try {
    const auto [host, port] = http::host_and_port(settings.listen);
    auto& acceptor = sockets_->acceptor;
    acceptor = {sockets_->io.get_executor(), http::tcp::endpoint(net::ip::make_address(host), port)};
    const auto bound = settings.listen.substr(0, settings.listen.rfind(':') + 1) + std::to_string(acceptor.local_endpoint().port());
    events.set_listener_address(settings.advertise.empty() ? bound : settings.advertise);
  } catch (const boost::system::system_error& e) {
    throw std::runtime_error("cannot listen on " + settings.listen + ": " + e.code().message() +
                             "; set kafka.listen to a numeric address of this machine and a free port");
  }
}

listener::~listener() {
  stop();
  sockets_->shared.events.stop();
}

void listener::start() {
  // Wakes the feed, so that it indexes the journal before the first client's request.
  sockets_->shared.events.post([] {});
  sockets_->accept();
  sockets_->thread = std::thread([&s = *sockets_] { s.run(); });
}

void listener::stop() {
  auto& s = *sockets_;
  if (!s.thread.joinable()) return;
  s.shared.events.set_listener_address({});
  net::post(s.io, [&s] {
    error_code ignored;
    s.acceptor.close(ignored);
    for (const auto& c : std::set(s.open)) c->close();
    s.io.stop();
  });
  s.thread.join();
}

}  // namespace crema::kafka
