// Preloaded into a process, it adds CLOCK_SHIFT_SECONDS to the wall clock. The monotonic clocks stay as they are.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <time.h>

static int (*real_clock_gettime)(clockid_t, struct timespec *);
static long shift;

int clock_gettime(clockid_t clock, struct timespec *now)
{
    if (!real_clock_gettime) {
        const char *seconds = getenv("CLOCK_SHIFT_SECONDS");
        shift = seconds ? atol(seconds) : 0;
        real_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
    }
    int result = real_clock_gettime(clock, now);
    if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE))
        now->tv_sec += shift;
    return result;
}
