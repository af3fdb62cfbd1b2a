#include "http/connection/response_writer.hpp"

#include <algorithm>
#include <array>
#include <ctime>
#include <string_view>
#include <utility>

#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"
#include "core/queries/read_sources.hpp"
#include "http/message/forwarded.hpp"
#include "http/message/problem.hpp"

namespace crema::http {

namespace {

// The longest idle timeout that the Keep-Alive header advertises. The real timeout may be longer, but middleboxes may silently drop an idle
// connection after a few minutes.
constexpr std::uint32_t keep_alive_advertised_s_max = 60;

// Returns "Date: Tue, 15 Nov 1994 08:12:31 GMT\r\n". Each thread formats the line at most once per second.
const std::string& date_line(timestamp now) {
  thread_local std::int64_t second = -1;
  thread_local std::string line;
  if (now.ms / 1000 != second) {
    second = now.ms / 1000;
    const auto t = static_cast<std::time_t>(second);
    std::tm utc{};
    gmtime_r(&t, &utc);
    char text[64];
    const auto n = std::strftime(text, sizeof text, "Date: %a, %d %b %Y %H:%M:%S GMT\r\n", &utc);
    line.assign(text, n);
  }
  return line;
}

// The header lines that name the sources whose latest events a view may lack.
std::string stale_view_lines(const system_facade& facade, shard_mask stale) {
  std::string lines, names;
  append_header(lines, "Crema-Stale-Shards", list_shards(stale));
  const auto& system = facade.system();
  for (shard_id index = 0; index < system.microservices.size(); ++index) {
    const auto own =
        system.contexts[system.microservices[index].front()].microservice.shards(static_cast<shard_id>(facade.shards().size()));
    if ((stale & mask_of(own)).any()) names.append(names.empty() ? "" : ", ").append(microservice_name(system, index));
  }
  if (!names.empty()) append_header(lines, "Crema-Stale-Sources", names);
  return lines;
}

}  // namespace

void response_writer::write(response r, framing f) {
  const auto meter = account_.meter();
  account_.leave_turn();
  if (account_.who() && is_reading(request_.verb) && r.body.size() > account_.who().shares->response_bytes_max()) {
    account_.report(quota::memory_bytes);
    r = render(bad_parameter("size", "the response would take too much memory; ask for fewer rows."), request_);
  }
  if (f == framing::length) {
    const auto bytes_min = engine_.settings.compress_bytes_min;
    const auto as = coding_for(r, request_, bytes_min);
    // A committed transaction may not have been applied to this row yet. So the row cannot prove that the client's cached response is
    // current: never respond with 304.
    if (request_.pending_shards.any() || request_.stale_shards.any()) request_.if_none_match.clear();
    validate(r, request_, engine_.systems.cache_policy_of(current_.route) != cache_policy::no_store, as, r.scope);
    // Check the body's size again before compressing it, because validate() replaces the body if it turns the response into 304 or 412.
    if (as != coding::identity && r.body.size() >= bytes_min) return encode(std::move(r), as);
  }
  send(std::move(r), f);
}

void response_writer::prepare_stream(const response& head, framing f, bool ends_connection) {
  connection_.enter(session_phase::streaming);
  current_.status = head.status;
  closing_ = f != framing::chunked || !current_.keep_alive || ends_connection;
  head_.clear();
  append_head(head, f);
}

// Compresses the body. A small body, such as a page of rows, is compressed on the I/O thread. A body that takes a millisecond or more is
// compressed in a pool.
void response_writer::encode(response r, coding as) {
  constexpr std::size_t at_once_bytes_max = 65536;
  const auto encoded = [as](response plain) {
    plain.body = compress(as, plain.body);
    plain.encoding = name_of(as);
    return plain;
  };
  if (r.body.size() <= at_once_bytes_max) return send(current_.guarded([&] { return encoded(std::move(r)); }), framing::length);
  connection_.begin_waiting();
  connection_.no_deadline();
  account_.hold_buffers(r.body.size());
  auto work = [this, encoded, plain = std::move(r)]() mutable { return current_.guarded([&] { return encoded(std::move(plain)); }); };
  account_.off_loop(account_.who() ? *engine_.quota_pool : *engine_.slow_pool, std::move(work),
                    [this](response made) { send(std::move(made), framing::length); });
}

void response_writer::send(response r, framing f) {
  connection_.enter(session_phase::writing);
  current_.status = r.status;
  current_.signed_in_or_out = std::move(r.signed_in_or_out);
  current_.record_span();
  // While the server drains, keep the connection open if another request has already arrived on it, so that this request also gets a
  // response.
  closing_ =
      r.close || !current_.keep_alive || (engine_.draining() && connection_.buffers.input.size() == 0 && !connection_.socket.has_input());
  head_.clear();
  append_head(r, f);
  if (request_.verb == method::head || r.status == 204 || r.status == 304) r.drop_content();
  body_ = std::move(r.body);
  const auto sent = r.constant.empty() ? std::string_view(body_) : r.constant;
  body_bytes_ = sent.size();
  account_.pay_for_sending(sent.size());
  connection_.set_deadline_ms(engine_.settings.write_timeout_ms);
  const std::array<net::const_buffer, 2> parts{net::buffer(head_), net::buffer(sent)};
  connection_.socket.async_write(parts, [this, self = connection_.share()](const error_code& ec, std::size_t) { on_written(ec); });
}

void response_writer::append_head(const response& r, framing f) {
  text_appender lines(head_);
  lines.append("HTTP/1.1 ").append_number(r.status).append(" ").append(reason_phrase(r.status)).append("\r\n");
  lines.append(date_line(request_.now));
  if (!r.content_type.empty()) lines.append("Content-Type: ").append(r.content_type).append("\r\n");
  if (f == framing::chunked)
    lines.append("Transfer-Encoding: chunked\r\n");
  else if (f == framing::length && r.status != 204 && r.status != 304)
    lines.append("Content-Length: ").append_number(r.content().size()).append("\r\n");
  if (!r.encoding.empty()) lines.append("Content-Encoding: ").append(r.encoding).append("\r\n");
  lines.append("traceparent: ").append(traceparent_text(request_.trace).whole()).append("\r\n");
  if (current_.local_read_lag_ms) lines.append("Crema-Read: local; lagMs=").append_number(*current_.local_read_lag_ms).append("\r\n");
  const bool is_partial = (r.status == 200 || r.status == 404 || r.status == 503) && request_.missing_shards.any();
  if (is_partial) {
    const bool is_from_copy = r.status != 503 && current_.at->fallback_for(request_) == site::fallback::copy;
    lines.append(std::string_view(is_from_copy ? "Crema-Stale-Shards: " : "Crema-Missing-Shards: "));
    lines.append(list_shards(request_.missing_shards)).append("\r\n");
  }
  const bool is_pending = (r.status == 200 || r.status == 404) && is_reading(request_.verb) && request_.pending_shards.any();
  if (is_pending) lines.append("Crema-Pending-Shards: ").append(list_shards(request_.pending_shards)).append("\r\n");
  const bool is_stale = (r.status == 200 || r.status == 404) && request_.stale_shards.any();
  if (is_stale) lines.append(stale_view_lines(current_.at->facade, request_.stale_shards));
  if (!r.tag.empty()) lines.append("ETag: \"").append(r.tag).append("\"\r\n");
  lines.flush();
  const bool read = is_reading(request_.verb) && (r.status == 200 || r.status == 304);
  const auto policy =
      read && !is_partial && !is_pending && !is_stale ? engine_.systems.cache_policy_of(current_.route) : cache_policy::no_store;
  if (f == framing::length) append_cache_lines(head_, policy, r.has_immutable_content, engine_.settings.compress_bytes_min > 0);
  engine_.cross_origin.append_lines(head_, request_);
  // HSTS covers all ports of a host, so on localhost it would break a developer's other servers.
  if (const auto hsts_s = engine_.settings.hsts_s;
      hsts_s > 0 && is_https(request_) && !connection_.redirects_to_https && host_in(request_.host) != "localhost")
    head_.append("Strict-Transport-Security: max-age=").append(std::to_string(hsts_s)).append("\r\n");
  head_.append(r.headers);
  head_.append(closing_ ? "Connection: close\r\n" : "Connection: keep-alive\r\n");
  // Advertises the idle timeout, so that the client does not send a request on a connection that is about to close.
  if (const auto idle_s = std::min(connection_.idle_ms_max() / 1000, keep_alive_advertised_s_max); !closing_ && idle_s > 0)
    head_.append("Keep-Alive: timeout=").append(std::to_string(idle_s)).append("\r\n");
  head_.append("\r\n");
}

void response_writer::on_written(const error_code& ec) {
  if (!connection_.is(session_phase::writing)) return;
  const auto meter = account_.meter();
  current_.record_completion(body_bytes_);
  if (ec) return connection_.owner.hard_close();
  if (closing_) return reader_.finish();
  connection_.owner.next_request();
}

}  // namespace crema::http
