#pragma once

#include <atomic>
#include <cstddef>
#include <utility>

namespace crema {

/// A reference-counted pointer to a record's struct, like std::shared_ptr<void>. As with std::make_shared, the count and the struct share
/// one allocation, but the compiler need not instantiate about a hundred functions for each type. Copies may be used and destroyed by any
/// thread.
class object_ptr {
 public:
  object_ptr() = default;
  /// Allocates `bytes` of memory, aligned as by `new`, and calls construct(void*) to create the object there. `destroy` is called on the
  /// object when the last pointer to the object is destroyed.
  template <class Construct>
  object_ptr(std::size_t bytes, Construct construct, void (*destroy)(void*)) : object_ptr(bytes) {
    construct(object_);
    header_of(object_).destroy = destroy;
  }
  object_ptr(const object_ptr& other) noexcept : object_(other.object_) {
    if (object_ != nullptr) header_of(object_).owners.fetch_add(1, std::memory_order_relaxed);
  }
  object_ptr(object_ptr&& other) noexcept : object_(std::exchange(other.object_, nullptr)) {}
  object_ptr& operator=(object_ptr other) noexcept {
    std::swap(object_, other.object_);
    return *this;
  }
  ~object_ptr() {
    if (object_ != nullptr) release(object_);
  }

  void* get() const noexcept { return object_; }
  explicit operator bool() const noexcept { return object_ != nullptr; }

 private:
  struct alignas(std::max_align_t) header {
    std::atomic<std::size_t> owners{1};
    void (*destroy)(void*) = nullptr;  // null until the struct is constructed
  };
  explicit object_ptr(std::size_t bytes);
  static header& header_of(void* object) noexcept { return static_cast<header*>(object)[-1]; }
  static void release(void* object) noexcept;

  void* object_ = nullptr;
};

}  // namespace crema
