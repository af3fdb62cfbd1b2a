// The program that test_added_constraints.py runs. It has its constraints unless MAIL_ORDER_UNCONSTRAINED is set.
#include <cstdlib>

#include <crema/serve.hpp>
#include "tests/constraints/mail_order.hpp"

namespace {

crema::system_declaration chosen() {
  const char* const set = std::getenv("MAIL_ORDER_UNCONSTRAINED");  // NOLINT(concurrency-mt-unsafe): nothing changes the environment
  return crema::mail_order::declare({.has_constraints = set == nullptr || *set == '\0'});
}

}  // namespace

int main(int argc, char** argv) { return crema::serve(argc, argv, {.name = "mail_order", .systems = {chosen}}); }
