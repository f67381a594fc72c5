/* Preloaded into a server to inject disk faults. The first word of the file named by DISK_ORDERS selects the mode:
 *
 *   ok      no fault
 *   slow    each fsync takes 20 to 200 ms longer, as on an SD card
 *   hang    fsync blocks until the mode changes
 *   eio     fsync fails with EIO
 *   enospc  writes fail with ENOSPC
 *
 * Only the server's own files are affected: the log, the database and its WAL. A write through a descriptor
 * with O_DSYNC also counts as an fsync.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <unistd.h>

static int mode_is(const char *mode)
{
    char current[16] = "";
    const char *path = getenv("DISK_ORDERS");
    long file = path ? syscall(SYS_openat, AT_FDCWD, path, O_RDONLY | O_CLOEXEC, 0) : -1;

    if (file < 0)
        return 0;
    if (syscall(SYS_read, file, current, sizeof current - 1) < 0)
        current[0] = 0;
    syscall(SYS_close, file);
    return strncmp(current, mode, strlen(mode)) == 0;
}

static int is_affected(int file)
{
    char link[40], name[1024];
    ssize_t length;

    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    length = readlink(link, name, sizeof name - 1);
    if (length < 0)
        return 0;
    name[length] = 0;
    return strstr(name, "/board.sqlite") != NULL || strstr(name, "/log.") != NULL;
}

/* Block while fsync is slow or hangs, and return 1 if it must fail. */
static int sync_fails(int file)
{
    if (mode_is("slow") && is_affected(file))
        usleep(20000 + (random() ^ getpid()) % 181 * 1000);
    while (mode_is("hang") && is_affected(file))
        usleep(10000);
    if (!mode_is("eio") || !is_affected(file))
        return 0;
    errno = EIO;
    return 1;
}

static int sync_with_faults(int file, const char *function)
{
    int (*system_call)(int) = dlsym(RTLD_NEXT, function);

    return sync_fails(file) ? -1 : system_call(file);
}

int fsync(int file)
{
    return sync_with_faults(file, "fsync");
}

int fdatasync(int file)
{
    return sync_with_faults(file, "fdatasync");
}

static int is_full(int file)
{
    if (!mode_is("enospc") || !is_affected(file))
        return 0;
    errno = ENOSPC;
    return 1;
}

ssize_t write(int file, const void *bytes, size_t size)
{
    ssize_t (*system_call)(int, const void *, size_t) = dlsym(RTLD_NEXT, "write");

    return is_full(file) ? -1 : system_call(file, bytes, size);
}

ssize_t pwrite64(int file, const void *bytes, size_t size, off64_t at)
{
    ssize_t (*system_call)(int, const void *, size_t, off64_t) = dlsym(RTLD_NEXT, "pwrite64");

    if (is_full(file) || ((fcntl(file, F_GETFL) & O_DSYNC) && sync_fails(file)))
        return -1;
    return system_call(file, bytes, size, at);
}

ssize_t pwrite(int file, const void *bytes, size_t size, off_t at)
{
    return pwrite64(file, bytes, size, at);
}
