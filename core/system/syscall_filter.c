#include "system/syscall_filter.h"

#include <errno.h>
#include <sched.h>
#include <seccomp.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* System calls are listed by name, because a kernel or an architecture may lack some of them. */
static const char *const denied_for_all[] = {
#ifndef BATON_LEAK_CHECK /* LeakSanitizer uses ptrace on the process's own threads */
    "ptrace",
#endif
    "process_vm_readv",
    "process_vm_writev",
    "kcmp",
    "pidfd_getfd",
    "bpf",
    "perf_event_open",
    "userfaultfd",
    "keyctl",
    "add_key",
    "request_key",
    "kexec_load",
    "kexec_file_load",
    "init_module",
    "finit_module",
    "create_module",
    "delete_module",
    "iopl",
    "ioperm",
    "open_by_handle_at",
    "swapon",
    "swapoff",
    "acct",
    "lookup_dcookie",
    "nfsservctl",
    "io_uring_setup",
    "modify_ldt",
    "vm86",
    "vm86old",
    "uselib",
};

static const char *const denied_for_non_root[] = {
    "mount",         "umount",          "umount2",         "pivot_root",    "chroot",
    "move_mount",    "open_tree",       "fsopen",          "fsconfig",      "fsmount",
    "fspick",        "mount_setattr",   "setns",           "unshare",       "reboot",
    "settimeofday",  "clock_settime",   "clock_settime64", "stime",         "adjtimex",
    "clock_adjtime", "clock_adjtime64", "sethostname",     "setdomainname", "quotactl",
    "quotactl_fd",   "syslog",          "vhangup",
};

static int deny_syscalls(scmp_filter_ctx filter, const char *const *names, size_t count)
{
    int failed = 0;

    for (size_t i = 0; i < count && failed == 0; i++) {
        int number = seccomp_syscall_resolve_name(names[i]);

        if (number != __NR_SCMP_ERROR) {
            failed = seccomp_rule_add(filter, SCMP_ACT_ERRNO(EPERM), number, 0);
        }
    }
    return failed;
}

/* Denies new namespaces, because a program has all capabilities in its own user namespace. seccomp
 * can't inspect the flags of clone3, so clone3 fails with ENOSYS and libc falls back to clone. */
static int deny_namespaces(scmp_filter_ctx filter)
{
    static const uint64_t flags[] = {
        CLONE_NEWNS,   CLONE_NEWCGROUP, CLONE_NEWUTS, CLONE_NEWIPC,
        CLONE_NEWUSER, CLONE_NEWPID,    CLONE_NEWNET,
    };
    int failed = seccomp_rule_add(filter, SCMP_ACT_ERRNO(ENOSYS), SCMP_SYS(clone3), 0);

    for (size_t i = 0; i < sizeof flags / sizeof flags[0] && failed == 0; i++) {
#ifdef __s390__ /* on s390, the flags are the second argument of clone */
        struct scmp_arg_cmp has = SCMP_A1(SCMP_CMP_MASKED_EQ, flags[i], flags[i]);
#else
        struct scmp_arg_cmp has = SCMP_A0(SCMP_CMP_MASKED_EQ, flags[i], flags[i]);
#endif

        failed = seccomp_rule_add(filter, SCMP_ACT_ERRNO(EPERM), SCMP_SYS(clone), 1, has);
    }
    return failed;
}

bool syscall_filter_load(char *why, size_t size)
{
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ALLOW);
    bool root = geteuid() == 0;
    int failed =
        deny_syscalls(filter, denied_for_all, sizeof denied_for_all / sizeof denied_for_all[0]);

    if (failed == 0 && !root) {
        failed = deny_syscalls(
            filter, denied_for_non_root,
            sizeof denied_for_non_root / sizeof denied_for_non_root[0]);
    }
    if (failed == 0 && !root) {
        failed = deny_namespaces(filter);
    }
    if (failed == 0) {
        /* Root omits no_new_privs, because services that it starts may need setuid programs. */
        failed = seccomp_attr_set(filter, SCMP_FLTATR_CTL_NNP, !root);
    }
    if (failed == 0) {
        failed = seccomp_attr_set(filter, SCMP_FLTATR_CTL_TSYNC, 1);
    }
    if (failed == 0) {
        failed = seccomp_load(filter);
    }
    seccomp_release(filter);
    if (failed != 0) {
        snprintf(
            why, size,
            "can't load Baton's own system call filter: %s; the kernel and the unit's "
            "SystemCallFilter= must allow seccomp(2)",
            strerror(-failed));
    }
    return failed == 0;
}
