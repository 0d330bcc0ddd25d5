/* A preloaded library that fails `fsync` for the paths that match the pattern in FAILING_SYNC. */
#define _GNU_SOURCE
#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

int fsync(int file) {
    char link[64], path[PATH_MAX] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (readlink(link, path, sizeof path - 1) > 0 && fnmatch(getenv("FAILING_SYNC"), path, 0) == 0) {
        errno = EIO;
        return -1;
    }
    return syscall(SYS_fsync, file);
}
