// The size of the population.
#pragma once

namespace tpcc {

struct scale {
  int warehouses = 0, items = 0;
  int customers = 0;  ///< of one district, which also begins with as many orders
};

}  // namespace tpcc
