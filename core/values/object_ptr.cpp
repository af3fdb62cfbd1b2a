#include <crema/object_ptr.hpp>

#include <iterator>
#include <new>

namespace crema {

object_ptr::object_ptr(std::size_t bytes) : object_(std::next(new (::operator new(sizeof(header) + bytes)) header)) {}

void object_ptr::release(void* object) noexcept {
  auto& h = header_of(object);
  if (h.owners.load(std::memory_order_acquire) != 1 && h.owners.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  if (h.destroy != nullptr) h.destroy(object);
  ::operator delete(&h);
}

}  // namespace crema
