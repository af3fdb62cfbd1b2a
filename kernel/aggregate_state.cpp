#include "kernel/aggregate_state.hpp"

#include "core/encoding/codec.hpp"

namespace crema::kernel {

bool are_equal(const value& a, const value& b) {
  if (!a || !b) return !a && !b;
  if (&a.type() != &b.type()) return false;
  if (a.data() == b.data()) return true;
  wire::writer first;
  wire::writer second;
  encode_fields(a.type(), a.data(), first);
  encode_fields(b.type(), b.data(), second);
  return first.view() == second.view();
}

}  // namespace crema::kernel
