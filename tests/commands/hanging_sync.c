/* A preloaded library in which `fdatasync` hangs while the file that HANGING_SYNC names exists. */
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

int fdatasync(int file) {
    while (access(getenv("HANGING_SYNC"), F_OK) == 0) {
        usleep(10000);
    }
    return syscall(SYS_fdatasync, file);
}
