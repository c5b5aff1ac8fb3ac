/* Entry point of batond: parses options, sets process limits, and runs the daemon or a check. */
#include "programs/batond/check.h"
#include "programs/batond/internal.h"

#include <errno.h>
#include <getopt.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    DONE = 0,
    REFUSED = 1,
    USAGE = 2
};

#define DESCRIPTORS_MIN 4096

static const char usage[] =
    "usage: batond --config FILE [--node NAME] [--shadow] [--check] [--release]\n\n"
    "Keeps a service running on exactly one of several servers.\n\n"
    "  -c, --config FILE   the configuration file\n"
    "      --node NAME     with <controllers>: the name of this machine,\n"
    "                      instead of the file's \"self\" or the host name\n"
    "      --shadow        only monitor, and log the actions that batond would take\n"
    "      --check         load the configuration and its policies, report\n"
    "                      problems, and exit\n"
    "      --release       take Baton's files off all nodes, and exit\n"
    "  -V, --version       print the version and exit\n"
    "  -h, --help          print this help and exit\n\n"
    "batond runs in the foreground and exits on SIGTERM; the service keeps running.\n"
    "SIGHUP reloads the configuration and its policies. See batond(8), baton(1).\n";

static void prepare_process(void)
{
    struct rlimit limit;

    umask(077);
    signal(SIGPIPE, SIG_IGN);
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < DESCRIPTORS_MIN) {
        limit.rlim_cur = limit.rlim_max < DESCRIPTORS_MIN ? limit.rlim_max : DESCRIPTORS_MIN;
        setrlimit(RLIMIT_NOFILE, &limit);
    }
}

static int report_error(const struct baton_error *error)
{
    fprintf(stderr, "batond: %s\n", error->text);
    return REFUSED;
}

static void on_sigterm(int number)
{
    (void)number;
    kill(0, SIGKILL); /* kill the whole process group, including the simulation's workers */
}

/* Makes the check process and its workers exit when the daemon that started the check dies. */
static void exit_with_parent(pid_t daemon)
{
    if (getpgrp() == getpid()) {
        signal(SIGTERM, on_sigterm);
        prctl(PR_SET_PDEATHSIG, SIGTERM);
        if (getppid() != daemon) { /* the daemon died before prctl() */
            raise(SIGTERM);
        }
    }
}

static int run_check(const struct daemon_setup *setup, pid_t daemon, const char *running)
{
    struct baton_error error = {0};

    if (daemon > 0) {
        /* Fix the program name: a reload starts this check process as /proc/self/fd/0. */
        program_invocation_short_name = (char *)"batond";
        exit_with_parent(daemon);
    }
    if (check_configuration(setup->config_file, setup->node, running, NULL, &error) != BATON_OK) {
        return report_error(&error);
    }
    if (daemon == 0) {
        printf("%s: good\n", setup->config_file);
    }
    return DONE;
}

static int run_daemon(const struct daemon_setup *setup)
{
    struct baton_error error = {0};

    return daemon_run(setup, &error) == BATON_OK ? DONE : report_error(&error);
}

int main(int argc, char **argv)
{
    static const struct option options[] = {
        {"config", required_argument, NULL, 'c'},
        {"node", required_argument, NULL, 'n'},
        {"shadow", no_argument, NULL, 's'},
        {"check", no_argument, NULL, 'k'},
        {"release", no_argument, NULL, 'e'},
        {"for-reload", required_argument, NULL, 'r'},
        {"version", no_argument, NULL, 'V'},
        {"help", no_argument, NULL, 'h'},
        {NULL, 0, NULL, 0},
    };
    struct daemon_setup setup = {0};
    bool only_check = false;
    pid_t daemon = 0;     /* PID of the daemon that started this check; 0: none */
    char *running = NULL; /* the digests of that daemon's groups */
    int option;

    while ((option = getopt_long(argc, argv, "c:Vh", options, NULL)) != -1) {
        switch (option) {
        case 'c':
            setup.config_file = optarg;
            break;
        case 'n':
            setup.node = optarg;
            break;
        case 's':
            setup.shadow = true;
            break;
        case 'e':
            setup.release = true;
            break;
        case 'k':
            only_check = true;
            break;
        case 'r': /* internal option: this is a configuration check for a daemon's reload */
            daemon = (pid_t)strtol(optarg, &running, 10);
            break;
        case 'V':
            printf("batond %s\n", BATON_VERSION);
            return DONE;
        case 'h':
            fputs(usage, stdout);
            return DONE;
        default:
            fputs("Try `batond --help`.\n", stderr);
            return USAGE;
        }
    }
    if (setup.config_file == NULL || optind != argc) {
        fputs(
            setup.config_file == NULL ? "batond: no configuration file given; use --config FILE\n"
                                      : "batond: only options are allowed, no other arguments\n",
            stderr);
        fputs("Try `batond --help`.\n", stderr);
        return USAGE;
    }
    prepare_process();
    return only_check ? run_check(&setup, daemon, running) : run_daemon(&setup);
}
