// The standard mutexes and locks, annotated for Clang's thread safety analysis (https://clang.llvm.org/docs/ThreadSafetyAnalysis.html).
// They add no state and no work, and std::condition_variable accepts `unique_lock`.
//
// Mark a member that a mutex protects with GUARDED_BY, and a function that must be called with the mutex locked with REQUIRES. The analysis
// treats a lambda as a separate function, so a lambda that runs under the lock needs REQUIRES too. Constructors and destructors are not
// checked.
#pragma once

#include <pthread.h>

#include <mutex>
#include <shared_mutex>

#ifdef __clang__
#define CREMA_THREAD_SAFETY(attribute) __attribute__((attribute))
#else
#define CREMA_THREAD_SAFETY(attribute)
#endif

#define GUARDED_BY(mutex) CREMA_THREAD_SAFETY(guarded_by(mutex))
#define ACQUIRED_BEFORE(...) CREMA_THREAD_SAFETY(acquired_before(__VA_ARGS__))
#define REQUIRES(...) CREMA_THREAD_SAFETY(requires_capability(__VA_ARGS__))
#define ACQUIRE(...) CREMA_THREAD_SAFETY(acquire_capability(__VA_ARGS__))
#define RELEASE(...) CREMA_THREAD_SAFETY(release_capability(__VA_ARGS__))
#define NO_THREAD_SAFETY_ANALYSIS CREMA_THREAD_SAFETY(no_thread_safety_analysis)

namespace crema {

class CREMA_THREAD_SAFETY(capability("mutex")) mutex : public std::mutex {
 public:
  bool try_lock() CREMA_THREAD_SAFETY(try_acquire_capability(true)) { return std::mutex::try_lock(); }
  /// Tells Clang's thread safety analysis that this mutex is locked. Use it in a lambda that a template calls under the lock. Such a lambda
  /// cannot be marked REQUIRES, because the template does not know the mutex.
  void assume_held() const CREMA_THREAD_SAFETY(assert_capability(this)) {}
};

/// Spins briefly before it sleeps. Use it if all workers take the mutex often, and hold it for less time than a wake-up takes.
class CREMA_THREAD_SAFETY(capability("mutex")) adaptive_mutex : public mutex {
 public:
  adaptive_mutex() noexcept { *native_handle() = PTHREAD_ADAPTIVE_MUTEX_INITIALIZER_NP; }
};

class CREMA_THREAD_SAFETY(capability("mutex")) shared_mutex : public std::shared_mutex {};

template <class Mutex>
class CREMA_THREAD_SAFETY(scoped_lockable) lock_guard {
 public:
  explicit lock_guard(Mutex& m) ACQUIRE(m) : lock_(m) {}
  lock_guard(Mutex& m, std::adopt_lock_t adopt) REQUIRES(m) : lock_(m, adopt) {}
  ~lock_guard() RELEASE() {}

 private:
  const std::lock_guard<Mutex> lock_;
};

class CREMA_THREAD_SAFETY(scoped_lockable) shared_lock {
 public:
  explicit shared_lock(shared_mutex& m) CREMA_THREAD_SAFETY(acquire_shared_capability(m)) : lock_(m) {}
  ~shared_lock() RELEASE() {}

 private:
  const std::shared_lock<std::shared_mutex> lock_;
};

class CREMA_THREAD_SAFETY(scoped_lockable) unique_lock : public std::unique_lock<std::mutex> {
  using base = std::unique_lock<std::mutex>;

 public:
  explicit unique_lock(crema::mutex& m) ACQUIRE(m) : base(m) {}
  ~unique_lock() RELEASE() {}

  void lock() ACQUIRE() { base::lock(); }
  void unlock() RELEASE() { base::unlock(); }

  /// Use these overloads in a function that receives the lock by reference. In such a function, Clang's thread safety analysis cannot tell
  /// which mutex the lock holds, so the caller names the mutex.
  void lock([[maybe_unused]] crema::mutex& own) ACQUIRE(own) NO_THREAD_SAFETY_ANALYSIS { base::lock(); }
  void unlock([[maybe_unused]] crema::mutex& own) RELEASE(own) NO_THREAD_SAFETY_ANALYSIS { base::unlock(); }
};

}  // namespace crema
