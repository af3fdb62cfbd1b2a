// For LD_PRELOAD: moves a process's wall clock by the seconds in the file that SHIFTED_CLOCK_FILE names. See shifted_clock.py.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t* shift_s;
static __typeof__(clock_gettime)* real_gettime;
static __typeof__(pthread_cond_timedwait)* real_timedwait;

__attribute__((constructor)) static void start(void) {
  const int file = open(getenv("SHIFTED_CLOCK_FILE"), O_RDONLY);
  shift_s = mmap(NULL, sizeof *shift_s, PROT_READ, MAP_SHARED, file, 0);
  if (shift_s == MAP_FAILED) abort();
  close(file);
  real_timedwait = dlsym(RTLD_NEXT, "pthread_cond_timedwait");
  real_gettime = dlsym(RTLD_NEXT, "clock_gettime");
}

int clock_gettime(clockid_t clock, struct timespec* now) {
  if (!real_gettime) return (int)syscall(SYS_clock_gettime, clock, now);  // the allocator starts before this library
  const int result = real_gettime(clock, now);
  if (clock == CLOCK_REALTIME) now->tv_sec += *shift_s;
  return result;
}

// jemalloc's background thread takes its deadlines from here. Without the shift, they would all have passed, and it would spin.
int gettimeofday(struct timeval* now, void* zone) {
  (void)zone;
  struct timespec exact;
  clock_gettime(CLOCK_REALTIME, &exact);
  *now = (struct timeval){exact.tv_sec, exact.tv_nsec / 1000};
  return 0;
}

// The kernel compares a deadline with the real clock.
int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const struct timespec* deadline) {
  struct timespec real = *deadline;
  if (real.tv_sec > 1000000000) real.tv_sec -= *shift_s;  // the monotonic clock counts from the boot, so its deadlines are smaller
  return real_timedwait(condition, mutex, &real);
}
