/* A preloaded library in which `fsync` says that it has begun, and waits for the end of standard input. */
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>

int fsync(int file) {
    char byte;
    fputs("the sync is paused\n", stderr);
    while (read(STDIN_FILENO, &byte, 1) < 0 && errno == EINTR) {
    }
    return syscall(SYS_fsync, file);
}
