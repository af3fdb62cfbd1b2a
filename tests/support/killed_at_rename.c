// For LD_PRELOAD: kills the process before its N-th rename, where N is KILLED_AT_RENAME. Each step of a change to a data directory ends
// with a rename, so a test can visit every state in between.
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

int rename(const char* from, const char* to) {
  static atomic_int count;
  if (++count == atoi(getenv("KILLED_AT_RENAME"))) raise(SIGKILL);
  return renameat(AT_FDCWD, from, AT_FDCWD, to);
}
