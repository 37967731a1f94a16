// Runs a command whose disk syncs can be made to lag, hang or fail: sick-disk DIRECTORY COMMAND...
// The fault lasts while the link DIRECTORY/PID points to SLOW, HUNG or FAILING.
//
// A seccomp filter hands the command's syncs to a child process. Unlike LD_PRELOAD, this reaches Go programs,
// which bypass libc. Unlike FUSE, it needs no mount, and leaves nothing behind after kill -9.
#define _GNU_SOURCE
#include <errno.h>
#include <limits.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define INTERCEPT(call) BPF_JUMP(BPF_JMP | BPF_JEQ, call, 0, 1), BPF_STMT(BPF_RET, SECCOMP_RET_USER_NOTIF)

enum { SLOW_SYNC_MICROS = 400000, POLL_MICROS = 10000 };
enum { HEALTHY = 0, SLOW = 'S', HUNG = 'H', FAILING = 'F' };

static char control[PATH_MAX];
static int listener;

static char fault(void) {
    char initial;
    return readlink(control, &initial, 1) == 1 ? initial : HEALTHY;
}

static void *respond(void *argument) {
    struct seccomp_notif *call = argument;
    struct seccomp_notif_resp response = {.id = call->id};
    if (fault() == SLOW) usleep(SLOW_SYNC_MICROS);
    while (fault() == HUNG) usleep(POLL_MICROS);
    if (fault() == FAILING) response.error = -EIO;
    else response.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
    ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &response);
    free(call);
    return NULL;
}

// Each delayed call has a thread, so there are at most as many as the command has.
static void supervise(pid_t command) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    while (getppid() == command) {
        struct seccomp_notif *call = calloc(1, sizeof *call);
        pthread_t thread;
        if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, call) != 0) free(call);
        else if (fault() != HEALTHY && pthread_create(&thread, NULL, respond, call) == 0) pthread_detach(thread);
        else respond(call);
    }
    _exit(0);
}

static int require(int result, const char *step) {
    if (result < 0) perror(step), exit(1);
    return result;
}

int main(int argc, char **argv) {
    if (argc < 3) return fputs("usage: sick-disk DIRECTORY COMMAND...\n", stderr), 2;
    pid_t command = getpid();
    snprintf(control, sizeof control, "%s/%d", argv[1], command);
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        INTERCEPT(SYS_fsync), INTERCEPT(SYS_fdatasync), INTERCEPT(SYS_msync),
        BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW)};
    struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
    require(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), "prctl");
    // As with a real disk, only a fatal signal interrupts a call that waits.
    int flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
    listener = require(syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter), "seccomp");
    if (require(fork(), "fork") == 0) supervise(command);
    return require(execvp(argv[2], argv + 2), argv[2]);
}
