#include "first_release.hpp"

#include <crema/serve.hpp>

int main(int argc, char** argv) { return crema::serve(argc, argv, {.name = "subscriptions", .systems = {first_release}}); }
