#include "app/module/node_module.hpp"

namespace crema::kakaotalk {

// All that it adds to a node comes from declare().
std::unique_ptr<node_module> make_module() { return std::make_unique<node_module>(); }

}  // namespace crema::kakaotalk
