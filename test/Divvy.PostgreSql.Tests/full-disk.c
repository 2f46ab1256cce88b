// Preloaded into PostgreSQL. While the file $FULL_DISK exists, its tables cannot grow.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static int is_full(int fd, off_t at) {
    char link[32], path[512] = {0};
    struct stat status;
    if (access(getenv("FULL_DISK"), F_OK) != 0) return 0;
    sprintf(link, "/proc/self/fd/%d", fd);
    if (readlink(link, path, sizeof path - 1) < 0 || !strstr(path, "/base/")) return 0;
    return fstat(fd, &status) == 0 && at >= status.st_size && (errno = ENOSPC);
}

ssize_t pwrite(int fd, const void *data, size_t size, off_t at) { return is_full(fd, at) ? -1 : REAL(pwrite)(fd, data, size, at); }
ssize_t pwritev(int fd, const struct iovec *parts, int count, off_t at) { return is_full(fd, at) ? -1 : REAL(pwritev)(fd, parts, count, at); }
int posix_fallocate(int fd, off_t at, off_t size) { return is_full(fd, at) ? ENOSPC : REAL(posix_fallocate)(fd, at, size); }
