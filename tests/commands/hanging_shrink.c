/* A preloaded library in which shortening the log file at HANGING_SHRINK never finishes. */
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

int ftruncate64(int file, off64_t length) {
    struct stat given, log;
    while (fstat(file, &given) == 0 && stat(getenv("HANGING_SHRINK"), &log) == 0
           && given.st_ino == log.st_ino && length < given.st_size) {
        pause();
    }
    return syscall(SYS_ftruncate, file, length);
}
