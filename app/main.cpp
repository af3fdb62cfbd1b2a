// The program `crema`. It uses only the public interface, like any other Crema program.
#include <crema/serve.hpp>
#include "app/drill/drills.hpp"
#include "app/new/new_repository.hpp"
#include "app/systems.hpp"

int main(int argc, char** argv) {
  return crema::serve(
      argc, argv,
      {.name = "crema", .systems = crema::shipped_systems(), .commands = {crema::drill_command(), crema::new_repository_command()}});
}
