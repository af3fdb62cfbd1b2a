#pragma once

#include <optional>
#include <string_view>

#include "http/message/problem.hpp"

namespace crema::http {

struct call;

/// Admits clients without an account to systems that have grants for the role "anonymous". Such a client is limited to these grants, even
/// if authentication is off. Called on any thread.
class anonymous_access {
 public:
  virtual ~anonymous_access() = default;

  /// Returns the name of the header that marks a request as anonymous, regardless of any cookie or token. The name must begin with
  /// "Crema-".
  virtual std::string_view header() const noexcept = 0;
  /// Sets call::requester, or returns why the request is rejected.
  virtual std::optional<problem> identify(call& c) const = 0;
};

}  // namespace crema::http
