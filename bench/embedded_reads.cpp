// embedded_reads DATA_DIRECTORY: a node of the cafeteria in this process. Each line of the standard input has the paths of some queries of
// /orders, which are run through the C++ interface. The output has a line with the first column of the last query's rows.
#include <algorithm>
#include <iostream>
#include <sstream>

#include <crema/node.hpp>
#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/order.hpp"

using namespace crema;

namespace {

std::vector<query_parameter> parameters_in(std::string path) {
  if (const auto space = path.find("%20"); space != std::string::npos) path.replace(space, 3, " ");
  std::vector<query_parameter> all;
  std::istringstream query(path.substr(path.find('?') + 1));
  for (std::string name, text; std::getline(query, name, '=') && std::getline(query, text, '&');) all.emplace_back(name, text);
  return all;
}

template <class T>
T awaited(std::future<result<T>> answer) {
  auto found = answer.get();
  if (!found) throw std::runtime_error(found.why().detail);
  return std::move(*found);
}

// Prints nothing if `out` is null.
void run_query(const system_client& client, const std::string& path, std::ostream* out) {
  if (path.starts_with("/orders/totals")) {
    for (const auto& group : awaited(client.totals<cafeteria::order>(parameters_in(path))))
      if (out != nullptr) *out << std::get<std::string>(group.at("productName")) << '\t';
  } else if (path.starts_with("/orders?")) {
    for (const auto& row : awaited(client.list<cafeteria::order>(parameters_in(path))))
      if (out != nullptr) *out << row.id << '\t';
  } else {
    const auto row = awaited(client.read<cafeteria::order>(std::stoull(path.substr(path.rfind('/') + 1))));
    if (out != nullptr) *out << row.id << '\t';
  }
}

}  // namespace

int main(int argc, char** argv) try {
  if (argc != 2) return 2;
  const node cafeteria_node(cafeteria::cafeteria, {.settings = {{"data.directory", argv[1]}}});
  if (!cafeteria_node.wait_until_ready(std::chrono::minutes(1))) return 1;
  const auto client = cafeteria_node.client();
  for (std::string line; std::getline(std::cin, line);) {
    std::istringstream paths(line);
    for (std::string path; paths >> path;) run_query(client, path, paths.eof() ? &std::cout : nullptr);
    std::cout << '\n' << std::flush;
  }
} catch (const std::exception& e) {
  std::cerr << e.what() << '\n';
  return 1;
}
