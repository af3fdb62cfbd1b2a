// Loads this process's certificates and its trusted CAs from the configured files, for the HTTP server and peer connections.
#pragma once

#include <boost/asio/ssl/context.hpp>
#include <filesystem>
#include <string>

namespace crema::tls {

class certificate_expiries;

/// PEM.
struct named_file {
  std::string setting;  ///< "http.keyFile": for errors
  std::filesystem::path path;
  std::string otherwise{};  ///< a sentence: how to do without
};

// All throw std::invalid_argument, which names the setting and what to do.

/// Loads this process's certificate chain and private key.
void show(boost::asio::ssl::context& context, const named_file& certificate, const named_file& key);

/// Requires peers to present a certificate from this CA.
void require_certificates_of(boost::asio::ssl::context& context, const named_file& authority);

/// Notes when the first certificate in each file expires. Call it once they are in use. `in` may be null.
void note_expiries(certificate_expiries* in, std::initializer_list<named_file> files);

/// The name (CN) in the peer's certificate; empty if it presented none. Call after the handshake.
std::string name_of_peer(const SSL* connection);

/// Reads the OCSP response (DER) for this process's certificate. Throws like the functions above.
std::string read_staple(const named_file& file);
/// Enables OCSP stapling. `staple` must live as long as the context.
void send_staple(boost::asio::ssl::context& context, const std::string& staple);

}  // namespace crema::tls
