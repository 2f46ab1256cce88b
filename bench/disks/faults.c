// Preloaded by suite.py. Gives each system call on a file below $FAULT_ROOT a name, such as "fsync:.member.wal.N-N.wal".
// It records the name in $FAULT_SEEN, and fails the call once if $FAULT_ARMED contains a symbolic link of that name.
// The link's target is the error number.
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))
#define MAX_PATH 512
#define MAX_FILES 4096

static int is_data(const char *path) { return !strncmp(path, getenv("FAULT_ROOT"), strlen(getenv("FAULT_ROOT"))); }

static int fails(const char *call, const char *path) {
    char name[MAX_PATH], link[2 * MAX_PATH], number[8] = {0};
    if (!is_data(path)) return 0;
    int saved = errno, length = sprintf(name, "%s:", call);
    for (const char *at = path + strlen(getenv("FAULT_ROOT")); *at; at++) {
        size_t digits = strspn(at, "0123456789abcdef");
        if (digits > 8 || (*at >= '0' && *at <= '9')) name[length++] = 'N', at += digits - 1;
        else name[length++] = *at == '/' ? '.' : *at;
    }
    name[length] = 0;
    sprintf(link, "%s/%s", getenv("FAULT_SEEN"), name);
    (void)!symlink(path, link);
    sprintf(link, "%s/%s", getenv("FAULT_ARMED"), name);
    int fires = readlink(link, number, sizeof number - 1) > 0 && REAL(unlink)(link) == 0;
    errno = fires ? atoi(number) : saved;
    return fires;
}

static char *path_of(int fd, char *path) {
    char link[32];
    sprintf(link, "/proc/self/fd/%d", fd);
    ssize_t length = readlink(link, path, MAX_PATH - 1);
    path[length < 0 ? 0 : length] = 0;
    // A node opens its files under a second name, which it then deletes.
    char *suffix = strstr(path, ".unwatched (deleted)");
    if (suffix) *suffix = 0;
    return path;
}

#define PATH_OF(fd) path_of(fd, (char[MAX_PATH]){0})
#define WRAP(call, path, function, parameters, ...) \
    function parameters { return fails(call, path) ? -1 : REAL(function)(__VA_ARGS__); }

int __xstat64(int, const char *, struct stat64 *);
int __fxstat64(int, int, struct stat64 *);
int __xstat64(int version, const char *path, struct stat64 *status) { return fails("stat", path) ? -1 : stat64(path, status); }
int __fxstat64(int version, int fd, struct stat64 *status) { return fails("fstat", PATH_OF(fd)) ? -1 : fstat64(fd, status); }
int WRAP("rename", from, rename, (const char *from, const char *to), from, to)
int WRAP("unlink", path, unlink, (const char *path), path)
int WRAP("mkdir", path, mkdir, (const char *path, mode_t mode), path, mode)
int WRAP("truncate", PATH_OF(fd), ftruncate64, (int fd, off64_t length), fd, length)
int WRAP("allocate", PATH_OF(fd), fallocate64, (int fd, int mode, off64_t at, off64_t length), fd, mode, at, length)
ssize_t WRAP("read", PATH_OF(fd), pread64, (int fd, void *data, size_t length, off64_t at), fd, data, length, at)
DIR *opendir(const char *path) { return fails("list", path) ? NULL : REAL(opendir)(path); }

int open64(const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    int mode = flags & O_CREAT ? va_arg(rest, int) : 0;
    va_end(rest);
    return fails("open", path) ? -1 : REAL(open64)(path, flags, mode);
}

int open(const char *, int, ...) __attribute__((alias("open64")));

// A failed sync undoes the file's last write, as when the kernel drops the pages that it could not write.
static struct { char *data; size_t length; off64_t at; } undo[MAX_FILES];

ssize_t pwrite64(int fd, const void *data, size_t length, off64_t at) {
    char *path = PATH_OF(fd);
    if (fails("write", path)) return -1;
    if (is_data(path) && fd < MAX_FILES) {
        free(undo[fd].data);
        undo[fd].data = calloc(length, 1), undo[fd].length = length, undo[fd].at = at;
        (void)!REAL(pread64)(fd, undo[fd].data, length, at);
    }
    return REAL(pwrite64)(fd, data, length, at);
}

static int sync_with(int (*real)(int), int fd) {
    int failed = fails("fsync", PATH_OF(fd)), error = errno;
    if (fd < MAX_FILES) {
        if (failed) (void)!REAL(pwrite64)(fd, undo[fd].data, undo[fd].length, undo[fd].at);
        undo[fd].length = 0;
    }
    errno = error;
    return failed ? -1 : real(fd);
}

int fsync(int fd) { return sync_with(REAL(fsync), fd); }
int fdatasync(int fd) { return sync_with(REAL(fdatasync), fd); }
