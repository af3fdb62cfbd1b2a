// The program `crema-cafeteria`, which serves only the cafeteria. ./run.sh starts it first, so that a new user can place an order while the
// rest of `crema` is still being built.
#include <crema/serve.hpp>
#include "behaviors/cafeteria/cafeteria.hpp"

int main(int argc, char** argv) { return crema::serve(argc, argv, {.name = "crema", .systems = {crema::cafeteria::cafeteria}}); }
