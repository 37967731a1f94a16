// Mounts a directory elsewhere, and delays each read that reaches it. Any number may wait at once.
//
//   slow-disk DIRECTORY COUNTERS MOUNT-POINT
//
// COUNTERS is a file of two 64-bit integers: the delay of a read, which the caller sets, and the
// time that all reads together have taken. Both are in microseconds.
#define FUSE_USE_VERSION 312
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fuse.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define CHECKED(call) ({ long result = (call); result < 0 ? -errno : result; })

struct counters {
    atomic_long delay, reading;
};

static struct counters *counters;

// The process runs in DIRECTORY.
static const char *local(const char *path) { return path[1] ? path + 1 : "."; }

static long micros(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

static int read_slowly(const char *path, char *bytes, size_t size, off_t at, struct fuse_file_info *file) {
    long start = micros();
    if (counters->delay > 0) usleep(counters->delay);
    int count = CHECKED(pread(file->fh, bytes, size, at));
    counters->reading += micros() - start;
    return count;
}

static int write_file(const char *path, const char *bytes, size_t size, off_t at, struct fuse_file_info *file) {
    return CHECKED(pwrite(file->fh, bytes, size, at));
}

static int create_file(const char *path, mode_t mode, struct fuse_file_info *file) {
    int descriptor = CHECKED(open(local(path), file->flags & ~O_DIRECT, mode));
    file->fh = descriptor;
    file->keep_cache = 1;
    return descriptor < 0 ? descriptor : 0;
}

static int open_file(const char *path, struct fuse_file_info *file) { return create_file(path, 0, file); }
static int close_file(const char *path, struct fuse_file_info *file) { return CHECKED(close(file->fh)); }
static int sync_file(const char *path, int mode, struct fuse_file_info *file) { return CHECKED(fdatasync(file->fh)); }
static int remove_path(const char *path) { return CHECKED(remove(local(path))); }
static int make_directory(const char *path, mode_t mode) { return CHECKED(mkdir(local(path), mode)); }
static int get_space(const char *path, struct statvfs *space) { return CHECKED(statvfs(".", space)); }
static int move(const char *from, const char *to, unsigned flags) { return CHECKED(rename(local(from), local(to))); }
static int set_mode(const char *path, mode_t mode, struct fuse_file_info *file) { return CHECKED(chmod(local(path), mode)); }

static int get_attributes(const char *path, struct stat *attributes, struct fuse_file_info *file) {
    return CHECKED(file ? fstat(file->fh, attributes) : stat(local(path), attributes));
}

static int set_size(const char *path, off_t size, struct fuse_file_info *file) {
    return CHECKED(file ? ftruncate(file->fh, size) : truncate(local(path), size));
}

static int set_times(const char *path, const struct timespec times[2], struct fuse_file_info *file) {
    return CHECKED(utimensat(AT_FDCWD, local(path), times, 0));
}

static int list(const char *path, void *names, fuse_fill_dir_t add, off_t at, struct fuse_file_info *file,
                enum fuse_readdir_flags flags) {
    DIR *directory = opendir(local(path));
    if (!directory) return -errno;
    struct dirent *entry;
    while ((entry = readdir(directory))) add(names, entry->d_name, NULL, 0, 0);
    return CHECKED(closedir(directory));
}

static void *configure(struct fuse_conn_info *connection, struct fuse_config *settings) {
    // Otherwise a write would empty the page cache, and only twelve reads could run ahead.
    connection->want &= ~FUSE_CAP_AUTO_INVAL_DATA;
    connection->max_background = connection->congestion_threshold = 256;
    settings->use_ino = 1;
    return NULL;
}

int main(int count, char **arguments) {
    if (count != 4) return 2;
    counters = mmap(NULL, sizeof *counters, PROT_READ | PROT_WRITE, MAP_SHARED, open(arguments[2], O_RDWR), 0);
    int directory = open(arguments[1], O_DIRECTORY);
    if (counters == MAP_FAILED || directory < 0) {
        perror("slow-disk");
        return 1;
    }
    struct fuse_operations operations = {
        .read = read_slowly, .write = write_file, .create = create_file, .open = open_file, .release = close_file,
        .fsync = sync_file, .unlink = remove_path, .rmdir = remove_path, .mkdir = make_directory,
        .statfs = get_space, .rename = move, .chmod = set_mode, .getattr = get_attributes, .truncate = set_size,
        .utimens = set_times, .readdir = list, .init = configure};
    char *options[] = {arguments[0], "-o", "auto_unmount"};
    struct fuse_args parsed = FUSE_ARGS_INIT(3, options);
    struct fuse *fuse = fuse_new(&parsed, &operations, sizeof operations, NULL);
    if (!fuse || fuse_mount(fuse, arguments[3]) != 0 || fchdir(directory) != 0) return 1;
    fuse_set_signal_handlers(fuse_get_session(fuse));
    puts("mounted");
    fflush(stdout);
    struct fuse_loop_config *threads = fuse_loop_cfg_create();
    fuse_loop_cfg_set_max_threads(threads, 256);
    fuse_loop_mt(fuse, threads);
    fuse_unmount(fuse);
    return 0;
}
