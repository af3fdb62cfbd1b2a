// The program `crema-cafeteria`, with which ./run.sh takes the first order while it builds the rest of `crema`.
#include <crema/serve.hpp>
#include "behaviors/cafeteria/cafeteria.hpp"

int main(int argc, char** argv) { return crema::serve(argc, argv, {.name = "crema", .systems = {crema::cafeteria::cafeteria}}); }
