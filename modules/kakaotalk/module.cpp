#include "app/module/node_module.hpp"

namespace crema::kakaotalk {

// The module needs no hooks: declare() adds its service and its settings to a system.
std::unique_ptr<node_module> make_module() { return std::make_unique<node_module>(); }

}  // namespace crema::kakaotalk
