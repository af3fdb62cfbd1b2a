#pragma once

#include <nlohmann/json_fwd.hpp>
#include <vector>

#include <crema/record.hpp>

namespace crema::http {

struct call;
struct fixed_path;
struct site;

/// A module's additions to the HTTP API of every system. Called on any thread.
class api_extension {
 public:
  virtual ~api_extension() = default;

  virtual void add_paths(std::vector<fixed_path>&) const {}
  /// Completes the OpenAPI document, for example with the schemas that the added paths name.
  virtual void describe(nlohmann::json& /*document*/) const {}
  /// Fills in the fields of a command that are hidden from the API, so that the client cannot send them. Called after the client is
  /// authenticated, and before the command is authorized.
  virtual void complete_command(const site&, const call&, value& /*command*/) const {}
};

}  // namespace crema::http
