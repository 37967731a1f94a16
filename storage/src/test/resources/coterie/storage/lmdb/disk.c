/*
 * Injects disk faults for tests. Preloaded into a process, this library blocks or fails the calls that
 * make a commit durable. A test selects faults by creating control files in the directory named by DISK_CONTROL:
 *
 *   hold-data   syncs of the commit log block while this file exists; a blocked call creates the file held-data
 *   hold-meta   synced writes of the meta page block while this file exists; a blocked call creates the file held-meta
 *   fail-meta   every synced write of the meta page fails with EIO
 *   fail-once   the next sync of the commit log fails with EIO and deletes this file
 *   fail        every sync fails with EIO
 *   full-once   the next sync of the commit log fails with ENOSPC and deletes this file
 *   full-twice  same as full-once, but checked after it; create both files to make two syncs fail
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int build_control_path(char *path, size_t size, const char *name)
{
    const char *directory = getenv("DISK_CONTROL");
    return directory != NULL && snprintf(path, size, "%s/%s", directory, name) < (int)size;
}

static int has_control_file(const char *name)
{
    char path[4096];
    return build_control_path(path, sizeof path, name) && access(path, F_OK) == 0;
}

static int consume_control_file(const char *name)
{
    char path[4096];
    return build_control_path(path, sizeof path, name) && unlink(path) == 0;
}

static void block_while_present(const char *control_file, const char *marker_file)
{
    char path[4096];
    while (has_control_file(control_file)) {
        if (build_control_path(path, sizeof path, marker_file)) {
            int fd = open(path, O_CREAT | O_WRONLY, 0600);
            if (fd >= 0)
                close(fd);
        }
        usleep(1000);
    }
}

static int is_log_segment(int fd)
{
    char link[64];
    char path[4096] = {0};
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    return readlink(link, path, sizeof path - 1) > 0 && strncmp(basename(path), "log-", 4) == 0;
}

static int inject_data_sync_fault(int fd)
{
    if (has_control_file("fail"))
        return EIO;
    /* A background sync of another file must not take the fault that is meant for a write. */
    if (!is_log_segment(fd))
        return 0;
    block_while_present("hold-data", "held-data");
    if (consume_control_file("fail-once"))
        return EIO;
    if (consume_control_file("full-once") || consume_control_file("full-twice"))
        return ENOSPC;
    return 0;
}

int fdatasync(int fd)
{
    int (*libc_function)(int) = (int (*)(int))dlsym(RTLD_NEXT, "fdatasync");
    int fault = inject_data_sync_fault(fd);
    if (fault == 0)
        return libc_function(fd);
    errno = fault;
    return -1;
}

int fsync(int fd)
{
    int (*libc_function)(int) = (int (*)(int))dlsym(RTLD_NEXT, "fsync");
    int fault = inject_data_sync_fault(fd);
    if (fault == 0)
        return libc_function(fd);
    errno = fault;
    return -1;
}

ssize_t pwrite(int fd, const void *bytes, size_t count, off_t offset)
{
    ssize_t (*libc_function)(int, const void *, size_t, off_t) =
        (ssize_t (*)(int, const void *, size_t, off_t))dlsym(RTLD_NEXT, "pwrite");
    if ((fcntl(fd, F_GETFL) & O_DSYNC) != 0) {
        block_while_present("hold-meta", "held-meta");
        if (has_control_file("fail-meta")) {
            errno = EIO;
            return -1;
        }
    }
    return libc_function(fd, bytes, count, offset);
}
