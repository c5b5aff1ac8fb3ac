#include "system/syscall_filter.h"

#include <errno.h>
#include <sched.h>
#include <seccomp.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* By name: a kernel or an architecture may not have them all. */
static const char *const for_all[] = {
#ifndef BATON_LEAK_CHECK /* it looks into its own threads */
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

static const char *const for_users[] = {
    "mount",         "umount",          "umount2",         "pivot_root",    "chroot",
    "move_mount",    "open_tree",       "fsopen",          "fsconfig",      "fsmount",
    "fspick",        "mount_setattr",   "setns",           "unshare",       "reboot",
    "settimeofday",  "clock_settime",   "clock_settime64", "stime",         "adjtimex",
    "clock_adjtime", "clock_adjtime64", "sethostname",     "setdomainname", "quotactl",
    "quotactl_fd",   "syslog",          "vhangup",
};

static int deny(scmp_filter_ctx filter, const char *const *names, size_t count)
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

/* In a user namespace of its own a program has every capability. The flags of clone3 are in memory,
 * where a filter can't look: without it libc takes clone. */
static int deny_namespaces(scmp_filter_ctx filter)
{
    static const uint64_t flags[] = {
        CLONE_NEWNS,   CLONE_NEWCGROUP, CLONE_NEWUTS, CLONE_NEWIPC,
        CLONE_NEWUSER, CLONE_NEWPID,    CLONE_NEWNET,
    };
    int failed = seccomp_rule_add(filter, SCMP_ACT_ERRNO(ENOSYS), SCMP_SYS(clone3), 0);

    for (size_t i = 0; i < sizeof flags / sizeof flags[0] && failed == 0; i++) {
#ifdef __s390__ /* the stack comes first there */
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
    int failed = deny(filter, for_all, sizeof for_all / sizeof for_all[0]);

    if (failed == 0 && !root) {
        failed = deny(filter, for_users, sizeof for_users / sizeof for_users[0]);
    }
    if (failed == 0 && !root) {
        failed = deny_namespaces(filter);
    }
    if (failed == 0) {
        /* Services that root's steps start are to have their setuid programs. */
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
