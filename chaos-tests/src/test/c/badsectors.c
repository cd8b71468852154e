// Gives files a bad sector in a process that preloads this library. BAD_SECTORS names a directory of symbolic links: the name of
// each is the number of an inode, and its target is the position of 4 KiB that cannot be read. As on a real disk, a read that
// begins before them is short, and one that begins within them fails with EIO.
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { SECTOR_BYTES = 4096 };

// Returns how many bytes can be read at a position, or -1. A negative position stands for the file's own.
static ssize_t readable(int fd, off_t position, size_t wanted) {
    const char *directory = getenv("BAD_SECTORS");
    struct stat file;
    char link[4096], target[32] = {0};
    if (!directory || fstat(fd, &file) || !S_ISREG(file.st_mode)) return wanted;
    snprintf(link, sizeof link, "%s/%llu", directory, (unsigned long long) file.st_ino);
    if (readlink(link, target, sizeof target - 1) < 0) return wanted;
    off_t bad = atoll(target), at = position < 0 ? lseek(fd, 0, SEEK_CUR) : position;
    if (at >= bad + SECTOR_BYTES || at >= file.st_size || at + (off_t) wanted <= bad) return wanted;
    errno = EIO;
    return at < bad ? bad - at : -1;
}

ssize_t read(int fd, void *bytes, size_t wanted) {
    ssize_t count = readable(fd, -1, wanted);
    return count < 0 ? -1 : syscall(SYS_read, fd, bytes, count);
}

ssize_t pread(int fd, void *bytes, size_t wanted, off_t position) {
    ssize_t count = readable(fd, position, wanted);
    return count < 0 ? -1 : syscall(SYS_pread64, fd, bytes, count, position);
}

ssize_t pread64(int fd, void *bytes, size_t wanted, off64_t position) {
    return pread(fd, bytes, wanted, position);
}
