// Preloaded into the JVM of the crash-state explorer. It appends every change and every sync below the directory
// CRASH_ROOT to the file CRASH_TRACE, including those of Ratis and RocksDB. TraceRecorder reads the format.
//
// One lock covers a call and its record, so the trace has the order in which the calls took effect. A call that is
// missing here cannot go unnoticed, because each replayed trace is compared with the real directory.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

// In the order of Operation.Call.
enum type { CREATE, MKDIR, LINK, RENAME, UNLINK, WRITE, TRUNCATE, SYNC };
enum { MAX_DESCRIPTORS = 1 << 16, COPY_BYTES = 1 << 16 };

static const char *root;
static size_t root_length;
static int trace = -1;
static pthread_mutex_t order = PTHREAD_MUTEX_INITIALIZER;

// The traced file for which each descriptor was last opened. It may have been closed and reused since.
static struct { dev_t device; ino_t inode; } opened[MAX_DESCRIPTORS];

__attribute__((constructor)) static void begin(void) {
    const char *file = getenv("CRASH_TRACE");
    root = getenv("CRASH_ROOT");
    if (!file || !root) abort();
    root_length = strlen(root);
    trace = syscall(SYS_openat, AT_FDCWD, file, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (trace < 0) abort();
}

static int is_traced(const char *path) {
    return trace >= 0 && !strncmp(path, root, root_length) && (path[root_length] == '/' || !path[root_length]);
}

// Returns the inode of a descriptor if its file is traced, and otherwise 0.
static ino_t traced_inode(int fd) {
    struct stat status;
    if (fd < 0 || fd >= MAX_DESCRIPTORS || !opened[fd].inode || fstat(fd, &status)) return 0;
    return status.st_dev == opened[fd].device && status.st_ino == opened[fd].inode ? status.st_ino : 0;
}

static ino_t inode_at(const char *path) {
    struct stat status;
    return lstat(path, &status) ? 0 : status.st_ino;
}

static void record(enum type type, ino_t inode, off_t offset, const char *path, const void *data, size_t size) {
    uint64_t head[] = {type, inode, offset, strlen(path), size};
    struct iovec parts[] = {{head, sizeof head}, {(void *) path, head[3]}, {(void *) data, size}};
    if (syscall(SYS_writev, trace, parts, 3) != (long) (sizeof head + head[3] + size)) abort();
}

// Returns the result of a system call. If the call is traced and succeeds, the last argument records it.
#define TRACE(traced, call, recording) \
    if (!(traced)) return call; \
    pthread_mutex_lock(&order); \
    long result = call; \
    int error = errno; \
    if (result >= 0) recording; \
    pthread_mutex_unlock(&order); \
    errno = error; \
    return result

static void record_open(int fd, const char *path, int flags, int existed) {
    struct stat status;
    if (fd >= MAX_DESCRIPTORS || fstat(fd, &status)) abort();
    opened[fd].device = status.st_dev;
    opened[fd].inode = status.st_ino;
    if (!existed) record(CREATE, status.st_ino, 0, path, NULL, 0);
    else if (flags & O_TRUNC) record(TRUNCATE, status.st_ino, 0, "", NULL, 0);
}

int open(const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    int mode = flags & O_CREAT ? va_arg(rest, int) : 0;
    va_end(rest);
    if (!is_traced(path)) {
        int fd = syscall(SYS_openat, AT_FDCWD, path, flags, mode);
        // A new file may have both the descriptor and the inode of a deleted one.
        if (fd >= 0 && fd < MAX_DESCRIPTORS) opened[fd].inode = 0;
        return fd;
    }
    int existed;
    TRACE(1, (existed = inode_at(path) != 0, syscall(SYS_openat, AT_FDCWD, path, flags, mode)),
          record_open(result, path, flags, existed));
}

ssize_t write(int fd, const void *data, size_t size) {
    ino_t inode = traced_inode(fd);
    TRACE(inode, syscall(SYS_write, fd, data, size),
          record(WRITE, inode, lseek(fd, 0, SEEK_CUR) - result, "", data, result));
}

ssize_t pwrite(int fd, const void *data, size_t size, off_t offset) {
    ino_t inode = traced_inode(fd);
    TRACE(inode, syscall(SYS_pwrite64, fd, data, size, offset), record(WRITE, inode, offset, "", data, result));
}

static void record_parts(ino_t inode, off_t end, const struct iovec *parts, size_t left) {
    for (; left > 0; parts++) {
        size_t size = parts->iov_len < left ? parts->iov_len : left;
        record(WRITE, inode, end - left, "", parts->iov_base, size);
        left -= size;
    }
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
    ino_t inode = traced_inode(fd);
    TRACE(inode, syscall(SYS_writev, fd, parts, count), record_parts(inode, lseek(fd, 0, SEEK_CUR), parts, result));
}

// A copy within the kernel would hide its bytes, so it becomes a read and a write. Callers continue after a short copy.
static ssize_t copy(int from, off_t *from_offset, int to, off_t *to_offset, size_t size) {
    char buffer[COPY_BYTES];
    off_t start = from_offset ? *from_offset : lseek(from, 0, SEEK_CUR);
    ssize_t count = pread(from, buffer, size < sizeof buffer ? size : sizeof buffer, start);
    if (count > 0) count = to_offset ? pwrite(to, buffer, count, *to_offset) : write(to, buffer, count);
    if (count <= 0) return count;
    if (to_offset) *to_offset += count;
    if (from_offset) *from_offset += count;
    else lseek(from, count, SEEK_CUR);
    return count;
}

ssize_t sendfile(int to, int from, off_t *offset, size_t size) {
    return traced_inode(to) ? copy(from, offset, to, NULL, size) : syscall(SYS_sendfile, to, from, offset, size);
}

ssize_t copy_file_range(int from, off_t *from_offset, int to, off_t *to_offset, size_t size, unsigned flags) {
    return traced_inode(to) ? copy(from, from_offset, to, to_offset, size)
                            : syscall(SYS_copy_file_range, from, from_offset, to, to_offset, size, flags);
}

int ftruncate(int fd, off_t size) {
    ino_t inode = traced_inode(fd);
    TRACE(inode, syscall(SYS_ftruncate, fd, size), record(TRUNCATE, inode, size, "", NULL, 0));
}

int fsync(int fd) {
    ino_t inode = traced_inode(fd);
    TRACE(inode, syscall(SYS_fsync, fd), record(SYNC, inode, 0, "", NULL, 0));
}

int fdatasync(int fd) {
    ino_t inode = traced_inode(fd);
    TRACE(inode, syscall(SYS_fdatasync, fd), record(SYNC, inode, 0, "", NULL, 0));
}

int mkdir(const char *path, mode_t mode) {
    TRACE(is_traced(path), mkdirat(AT_FDCWD, path, mode), record(MKDIR, inode_at(path), 0, path, NULL, 0));
}

int link(const char *from, const char *to) {
    TRACE(is_traced(to), linkat(AT_FDCWD, from, AT_FDCWD, to, 0), record(LINK, 0, 0, to, from, strlen(from)));
}

int rename(const char *from, const char *to) {
    TRACE(is_traced(to), renameat(AT_FDCWD, from, AT_FDCWD, to), record(RENAME, 0, 0, to, from, strlen(from)));
}

int unlink(const char *path) {
    TRACE(is_traced(path), unlinkat(AT_FDCWD, path, 0), record(UNLINK, 0, 0, path, NULL, 0));
}

int rmdir(const char *path) {
    TRACE(is_traced(path), unlinkat(AT_FDCWD, path, AT_REMOVEDIR), record(UNLINK, 0, 0, path, NULL, 0));
}

int remove(const char *path) {
    return !unlink(path) ? 0 : errno == EISDIR ? rmdir(path) : -1;
}

// On 64-bit systems, these are the same calls.
#define ALIAS(name, of) extern __typeof(name) name __attribute__((alias(#of)))
ALIAS(open64, open);
ALIAS(pwrite64, pwrite);
ALIAS(sendfile64, sendfile);
ALIAS(ftruncate64, ftruncate);
