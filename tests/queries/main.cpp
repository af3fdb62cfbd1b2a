#include <crema/serve.hpp>

#include "trade.hpp"

int main(int argc, char** argv) { return crema::serve(argc, argv, {.name = "trade", .systems = {crema::trade::declaration}}); }
