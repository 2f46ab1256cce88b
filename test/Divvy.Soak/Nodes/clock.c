/* Preloaded into the soak's nodes. It adds the seconds in the file DIVVY_CLOCK_OFFSET to the date that they read.
   The monotonic clock, which times sessions and calls, stays as it is. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

static int (*read_clock)(clockid_t, struct timespec *);
static const volatile int64_t *offset;

__attribute__((constructor)) static void open_offset(void)
{
    read_clock = dlsym(RTLD_NEXT, "clock_gettime");
    int file = open(getenv("DIVVY_CLOCK_OFFSET"), O_RDONLY);
    offset = mmap(NULL, sizeof *offset, PROT_READ, MAP_SHARED, file, 0);
    if (offset == MAP_FAILED)
        abort();
    close(file);
}

int clock_gettime(clockid_t clock, struct timespec *time)
{
    int result = read_clock(clock, time);
    if (result == 0 && clock == CLOCK_REALTIME)
        time->tv_sec += *offset;
    return result;
}
