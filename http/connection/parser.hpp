// Request parsing: a Beast parser that keeps only the headers that Crema uses, and the header rules of RFC 9112.
#pragma once

#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/version.hpp>
#include <cstdint>
#include <optional>

#include "http/message/message.hpp"
#include "http/message/problem.hpp"
#include "http/settings.hpp"

namespace crema::http {

class request_parser final : public boost::beast::http::basic_parser<true> {
 public:
  request_parser(request& into, const server_settings& limits);

  std::uint64_t body_bytes_max() const noexcept;
  bool uri_too_long() const noexcept { return uri_too_long_; }

 private:
  using error_code = boost::beast::error_code;
  using string_view = boost::beast::string_view;
  void on_request_impl(boost::beast::http::verb v, string_view name, string_view target, int version, error_code& ec) override;
  void on_response_impl(int, string_view, int, error_code& ec) override { ec = {}; }
  void on_field_impl(boost::beast::http::field f, string_view name, string_view text, error_code& ec) override;
#if BOOST_BEAST_VERSION >= 359  // before Boost 1.90, trailers were passed to on_field_impl()
  void on_trailer_field_impl(boost::beast::http::field, string_view, string_view, error_code& ec) override { ec = {}; }
#endif
  void on_header_impl(error_code& ec) override;
  void on_body_init_impl(const boost::optional<std::uint64_t>& length, error_code& ec) override;
  std::size_t on_body_impl(string_view bytes, error_code& ec) override;
  void on_chunk_header_impl(std::uint64_t, string_view, error_code& ec) override { ec = {}; }
  std::size_t on_chunk_body_impl(std::uint64_t, string_view bytes, error_code& ec) override { return on_body_impl(bytes, ec); }
  void on_finish_impl(error_code& ec) override { ec = {}; }

  request& r_;
  const server_settings& limits_;
  bool is_for_webhook_ = false;
  bool uri_too_long_ = false;
  // Whether the header section has been parsed. Later fields are trailers, and are ignored so that they cannot change a decision that was
  // based on the headers.
  bool header_done_ = false;
};

/// Validates a request's framing, Host and target by RFC 9112, and normalizes it, so that routes, limits, problems and fingerprints see the
/// same path.
///
/// Call it once, when the header is complete. If it returns a problem, the connection must be closed, because the end of the body is
/// unknown or untrustworthy. Otherwise the target is now in origin form ("*" for OPTIONS), without needless percent-encoding. `host` is the
/// target's authority if the target had one (RFC 9112, 3.2.2), and otherwise the Host header.
/// `chunked` says whether the parser reads the body as chunked.
std::optional<problem> check_header(request& r, bool chunked);

}  // namespace crema::http
