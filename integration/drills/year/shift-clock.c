// Shifts the clocks of the process that preloads this library. SIGIL_CLOCK_FILE names a file with
// two 64-bit integers: the offsets of the wall clock and of the monotonic clock, in seconds. The
// file is mapped, so a change applies at once.
//
// Envoy hangs at its start under libfaketime 0.9.10, which would otherwise do this job.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

struct offsets {
  int64_t wall_seconds;
  int64_t monotonic_seconds;
};

static const volatile struct offsets *offsets;

__attribute__((constructor)) static void map_offsets(void) {
  const char *path = getenv("SIGIL_CLOCK_FILE");
  int file = path == NULL ? -1 : open(path, O_RDONLY);
  void *mapped = mmap(NULL, sizeof(struct offsets), PROT_READ, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) abort();
  close(file);
  offsets = mapped;
}

int clock_gettime(clockid_t clock, struct timespec *now) {
  int result = syscall(SYS_clock_gettime, clock, now);
  if (result != 0 || offsets == NULL) return result;
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)
    now->tv_sec += offsets->wall_seconds;
  if (clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE)
    now->tv_sec += offsets->monotonic_seconds;
  return 0;
}

int gettimeofday(struct timeval *now, void *zone) {
  (void)zone;
  struct timespec exact;
  clock_gettime(CLOCK_REALTIME, &exact);
  *now = (struct timeval){exact.tv_sec, exact.tv_nsec / 1000};
  return 0;
}

time_t time(time_t *now) {
  struct timespec exact;
  clock_gettime(CLOCK_REALTIME, &exact);
  if (now != NULL) *now = exact.tv_sec;
  return exact.tv_sec;
}
