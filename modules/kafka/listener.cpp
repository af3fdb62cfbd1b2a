#include "modules/kafka/listener.hpp"

#include <boost/asio/post.hpp>
#include <set>

#include "core/base/process/process.hpp"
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
      } catch (const std::exception& e) { telemetry::log(telemetry::level::error, "an io handler failed", {{"what", e.what()}}); }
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
  std::size_t of_consumers = 0;  // of these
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
    close_after(limits().request_read_timeout_ms);  // not extended until the client is authenticated
    is_authenticated_ = !owner_.shared.auth.asks();
    if (!is_authenticated_ && limits().budget.enabled)
      pay_as(http::client_at(client_->host));
    else if (!become_consumer())
      return;
    const auto tls = owner_.http_server.tls();
    if (!tls) return read_size();
    in_turn(http::handshake_ms, [this, tls] {
      socket_.async_open(tls, [this, self = shared_from_this()](const error_code& ec) {
        if (ec) return refuse("TLS failed: " + ec.message() + "; set security.protocol to SSL or SASL_SSL.");
        client_->certificate_name = socket_.name_of_peer();
        read_size();
      });
    });
  }

  void close() {
    client_->may_have_executed = true;
    socket_.close();
    deadline_.cancel();
    if (payer_) std::exchange(payer_, {}).shares->remove(holder_, http::steady_ms());
    if (std::exchange(is_consumer_, false)) --owner_.of_consumers;
    if (owner_.open.erase(shared_from_this()) > 0) owner_.open_gauge.add(-1);
  }

 private:
  const http::server_settings& limits() const { return owner_.http_server.settings; }

  // Returns a function for any thread that runs its argument on the listener's, unless the connection is gone.
  auto back_on_thread() {
    return [owner = owner_.weak_from_this(), weak = weak_from_this()](std::function<void()> then) {
      if (const auto all = owner.lock())
        net::post(all->io, [weak, then = std::move(then)] {
          if (const auto self = weak.lock(); self && !self->client_->may_have_executed) then();
        });
    };
  }

  // Until it turns out to be staff, a client has the same share of the node as it would have by HTTP.
  void pay_as(const http::client_id& who, std::size_t request_bytes = 0) {
    if (!payer_) on_evicted_ = [this, later = back_on_thread()] { later([this] { refuse("It has the most open connections."); }); };
    payer_ = {&owner_.http_server.shares, who};
    payer_.shares->hold(holder_, who, http::connection_bytes(owner_.http_server.tls() != nullptr) + request_bytes, http::steady_ms());
  }

  bool become_consumer() {
    if (payer_) std::exchange(payer_, {}).shares->remove(holder_, http::steady_ms());
    if (owner_.of_consumers >= owner_.shared.settings.connections_max) {
      refuse("The limit kafka.connectionsMax is reached.");
      return false;
    }
    ++owner_.of_consumers;
    return is_consumer_ = true;
  }

  bool note_requester(const identity::principal& requester) {
    const auto has_staff_role = [&](const feed::topic& t) { return http::is_staff(requester, t.declared->staff_roles); };
    if (http::is_staff(requester, limits().staff_roles) || std::ranges::any_of(owner_.shared.events.topics().all(), has_staff_role))
      return become_consumer();
    pay_as(http::user_named(identity::stable_name_of(requester)));
    return true;
  }

  // No meter runs on this thread, so the cost is estimated.
  void in_turn(double processor_ms, std::function<void()> work) {
    if (!payer_) return work();
    payer_.shares->enter(holder_, payer_.client, {}, http::steady_ms(), [=, this, later = back_on_thread()](const auto&) {
      later([=, this] {
        payer_.charge(processor_ms);
        work();
        if (payer_) payer_.shares->leave_requests(holder_, http::steady_ms());
      });
    });
  }

  void refuse(const std::string& why) {
    owner_.warn(client_, why);
    close();
  }

  void close_after(std::uint32_t ms) {
    deadline_.expires_after(std::chrono::milliseconds(ms));
    deadline_.async_wait([weak = weak_from_this()](const error_code& ec) {
      if (const auto self = weak.lock(); self && !ec) self->close();
    });
  }

  // Nothing is read while a request waits, and a rebalance can take minutes. A client that has gone must not keep its place so long.
  void watch_peer() {
    deadline_.expires_after(std::chrono::seconds(1));
    deadline_.async_wait([weak = weak_from_this()](const error_code& ec) {
      if (const auto self = weak.lock(); self && !ec && self->is_waiting_)
        self->socket_.peer()->has_gone() ? self->close() : self->watch_peer();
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

  // An unauthenticated client has only a token to send, as in the headers of HTTP.
  void read_request() {
    const auto size = read_big_endian(bytes_);
    if (size > (is_authenticated_ ? owner_.shared.settings.request_bytes_max : limits().header_bytes_max))
      return refuse(std::string("It is longer than ") + (is_authenticated_ ? "kafka.requestBytesMax" : "http.headerBytesMax") +
                    " allows, or it is another protocol, such as TLS or HTTP.");
    if (is_authenticated_) close_after(limits().request_read_timeout_ms);
    if (payer_) pay_as(payer_.client, size);
    bytes_.resize(size);
    fill(0, &connection::await_turn);
  }

  void await_turn() {
    constexpr double request_ms = 0.2;
    in_turn(request_ms, [this] { hand_over(); });
  }

  // The answer may come when the connection or the listener is gone.
  void hand_over() {
    is_waiting_ = true;
    if (is_authenticated_) watch_peer();
    const auto send = [this, later = back_on_thread()](reply made) { later([this, made = std::move(made)] { write(made); }); };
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
  const std::shared_ptr<client> client_ = std::make_shared<client>();  // the feed's thread has it from the first request on
  std::string bytes_;                                                  // being read
  http::payer payer_;
  std::function<void()> on_evicted_;
  http::fair_shares::holder holder_{[this](http::budget) { on_evicted_(); }};
  bool is_consumer_ = false;  // it counts against kafka.connectionsMax
  bool is_authenticated_ = false;
  bool is_waiting_ = false;  // for an answer
};

void sockets::accept() {
  if (!acceptor.is_open()) return;
  acceptor.async_accept([this](const error_code& ec, http::tcp_socket socket) {
    if (!acceptor.is_open()) return;
    if (ec) {  // out of descriptors: the connection stays in the queue until one is free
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
  sockets_->shared.events.post([] {});  // it counts the journal before the first client asks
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
