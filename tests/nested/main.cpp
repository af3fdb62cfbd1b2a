#include <crema/serve.hpp>

#include "baskets.hpp"
#include "customers.hpp"

int main(int argc, char** argv) {
  return crema::serve(argc, argv, {.name = "baskets", .systems = {crema::baskets::declaration_with_search, crema::customers::declaration}});
}
