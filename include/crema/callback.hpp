#pragma once

#include <cstddef>
#include <new>
#include <type_traits>
#include <utility>

#include <crema/object_ptr.hpp>

namespace crema::detail {

template <class Signature>
class callback;

/// Stores a function of the system's author in a declaration. It works like std::function, but compiles faster, which matters because a
/// system has a callback for each policy, projection and invariant entry. Copies share one immutable function object. An empty callback
/// must not be called.
template <class Result, class... Argument>
class callback<Result(Argument...)> {
 public:
  callback() = default;
  callback(std::nullptr_t) {}  // NOLINT(google-explicit-constructor): as std::function
  template <class Function>
  requires(!std::is_same_v<Function, callback> && requires(const Function& f, Argument... arguments) { f(arguments...); })
      callback(Function f)  // NOLINT(google-explicit-constructor): as std::function
      : function_(
            sizeof f, [&f](void* at) { new (at) Function(std::move(f)); }, destructor_of<Function>()),
        call_(&call<Function>) {}

  Result operator()(Argument... arguments) const { return call_(function_.get(), arguments...); }
  explicit operator bool() const noexcept { return function_.get() != nullptr; }
  bool operator==(std::nullptr_t) const noexcept { return !*this; }

 private:
  template <class Function>
  static Result call(const void* f, Argument... arguments) {
    static_assert(alignof(Function) <= alignof(std::max_align_t), "a function in a declaration must not capture an over-aligned object");
    return (*static_cast<const Function*>(f))(arguments...);
  }
  template <class Function>
  static constexpr auto destructor_of() -> void (*)(void*) {
    if constexpr (std::is_trivially_destructible_v<Function>)
      return nullptr;
    else
      return &destroy<Function>;
  }
  template <class Function>
  static void destroy(void* f) {
    static_cast<Function*>(f)->~Function();
  }

  object_ptr function_;
  Result (*call_)(const void*, Argument...) = nullptr;
};

}  // namespace crema::detail
