// Loads this process's certificates and its trusted CAs from the configured files, for the HTTP server and peer connections.
#pragma once

#include <boost/asio/ssl/context.hpp>
#include <filesystem>
#include <string>

namespace crema::tls {

class certificate_expiries;

/// A certificate, key or OCSP file, together with the setting that names it.
struct named_file {
  std::string setting;  ///< such as "http.keyFile"; shown in errors
  std::filesystem::path path;
  /// A sentence that is added to the error if the setting is empty. It says how to run without the file.
  std::string otherwise{};
};

// On failure, the functions below throw std::invalid_argument. Its message names the setting, and says what to do.

/// Loads this process's certificate chain and private key.
void load_certificate(boost::asio::ssl::context& context, const named_file& certificate, const named_file& key);

/// Requires peers to present a certificate from this CA.
void require_certificates_of(boost::asio::ssl::context& context, const named_file& authority);

/// Records the earliest expiry time of the certificates in each file. Call it when the certificates are in use. Does nothing if `in` is
/// null.
void record_expiries(certificate_expiries* in, std::initializer_list<named_file> files);

/// The name (CN) in the peer's certificate; empty if it presented none. Call after the handshake.
std::string name_of_peer(const SSL* connection);

/// Reads the OCSP response (DER) for this process's certificate. Throws std::invalid_argument if the file has no successful response.
std::string read_staple(const named_file& file);
/// Enables OCSP stapling. `staple` must outlive the context.
void send_staple(boost::asio::ssl::context& context, const std::string& staple);

}  // namespace crema::tls
