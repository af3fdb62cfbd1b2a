// Certificates of this process and of the peers that may speak to it, from files that settings name: for the HTTP door, and between nodes.
#pragma once

#include <boost/asio/ssl/context.hpp>
#include <filesystem>
#include <string>

namespace crema::tls {

/// PEM.
struct named_file {
  std::string setting;  ///< "http.keyFile": for errors
  std::filesystem::path path;
  std::string otherwise{};  ///< a sentence: how to do without
};

// All throw std::invalid_argument, which names the setting and what to do.

/// What this process shows: a certificate with those between it and its authority, and the key that belongs to it.
void show(boost::asio::ssl::context& context, const named_file& certificate, const named_file& key);

/// Lets nobody in without a certificate of this authority.
void require_certificates_of(boost::asio::ssl::context& context, const named_file& authority);

/// The name (CN) in the certificate that the other side has shown; empty: it has shown none. After the handshake.
std::string name_of_peer(const SSL* connection);

/// What the authority says of this process's certificate: an OCSP response in DER. Throws as those above.
std::string read_staple(const named_file& file);
/// Sends it along with the certificate to each client that asks, so that none has to ask the authority.
/// `staple` stays for as long as the context.
void send_staple(boost::asio::ssl::context& context, const std::string& staple);

}  // namespace crema::tls
