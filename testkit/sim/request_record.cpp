#include "testkit/sim/request_record.hpp"

#include <cctype>
#include <charconv>

namespace crema::sim {

namespace {
// The first byte of every trace id and span id, because an id of all zeros is invalid.
constexpr std::uint8_t mark = 0x51;
}  // namespace

trace_context request_record::trace() const {
  trace_context t;
  t.trace_id[0] = mark;
  for (std::size_t i = 0; i < 8; ++i) t.trace_id[15 - i] = static_cast<std::uint8_t>(number >> (8 * i));
  t.span_id[0] = mark;
  return t;
}

std::string request_record::bytes() const {
  std::string out(http::name_of(verb));
  out.append(" ").append(path).append(" HTTP/1.1\r\nHost: localhost\r\n");
  out.append("traceparent: ").append(to_traceparent(trace())).append("\r\n");
  if (!token.empty()) out.append("Authorization: Bearer ").append(token).append("\r\n");
  if (keyed) out.append("Idempotency-Key: ").append(key()).append("\r\n");
  if (if_match) out.append("If-Match: \"").append(std::to_string(*if_match)).append("\"\r\n");
  if (body.is_null()) return out.append("\r\n");
  const auto text = body.dump();
  out.append("Content-Type: application/json\r\nContent-Length: ").append(std::to_string(text.size())).append("\r\n\r\n");
  return out.append(text);
}

std::size_t request_record::number_of(const std::array<std::uint8_t, 16>& trace_id) noexcept {
  std::size_t n = 0;
  for (std::size_t i = 8; i < 16; ++i) n = (n << 8U) | trace_id[i];
  return n;
}

std::string parameter_text(const nlohmann::json& v) { return v.is_string() ? v.get<std::string>() : v.dump(); }

std::string resource_path(std::string_view path) {
  const auto id_start = path.find('/', 1);
  return std::string(id_start == std::string_view::npos ? path : path.substr(0, path.find('/', id_start + 1)));
}

std::uint64_t id_at_end(std::string_view path) {
  path.remove_prefix(path.rfind('/') + 1);
  std::uint64_t n = 0;
  std::from_chars(path.data(), path.data() + path.size(), n);
  return n;
}

std::string collection_of(std::string_view path) {
  const auto text = path.substr(1);
  return std::string(text.substr(0, text.find_first_of("/?")));
}

}  // namespace crema::sim
