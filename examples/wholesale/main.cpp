#include <crema/serve.hpp>

#include "system.hpp"

int main(int argc, char** argv) { return crema::serve(argc, argv, {.name = "wholesale", .systems = {domain::declare}}); }
