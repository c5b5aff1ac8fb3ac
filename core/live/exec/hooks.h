/* Hooks are the administrator's programs in HOOKS/EVENT.d. They run in the order of their names.
 *
 *   hooks.c         runs the hooks of an event (live_kind_hook)
 *   hooks_find.c    lists the events, scans hook directories, and looks up the hook user */
#pragma once

#include "base/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define HOOKS_MAX        64   /* maximum number of hook programs per event */
#define HOOKS_FILES_MAX  1024 /* maximum files of any kind in an event's directory */
#define HOOKS_FACTS_MAX  32   /* maximum fields (BATON_* variables) per hook event */
#define HOOKS_GROUPS_MAX 64   /* maximum supplementary groups of the hook user */
#define HOOKS_WHY_MAX    512
#define HOOKS_OUTPUT_MAX 8192 /* bytes kept of a hook's stdout, and of its stderr */

/* Other hooks may ignore BATON_TEST and really act, so Baton never tests them on its own. */
#define HOOKS_TEST_LINE "# baton: supports BATON_TEST"
/* A hook in fence-status.d would know if a virtual machine ran on another host. */
#define HOOKS_FOLLOWS_LINE "# baton: follows the machine"

/* ---- Events ---- */

enum hook_role {      /* meaning of the exit codes of an event's hooks */
    HOOKS_NOTIFY = 0, /* a non-zero exit code is only reported */
    HOOKS_VETO,       /* a non-zero exit code vetoes the move */
    HOOKS_CONFIRM,    /* hooks must confirm an action by exit code 0; fails without hooks */
};

struct hooks_event {
    const char *name;
    const char *when; /* when the hook event occurs: "a failover begins" */
    enum hook_role role;
};

/* The built-in events, in the order of the manual. A policy can add events with hook "NAME". */
extern const struct hooks_event hooks_events[];
extern const size_t hooks_n_events;

/* Returns the role of an event's hooks; HOOKS_CONFIRM for an event that a policy defines. */
enum hook_role hooks_event_kind(const char *event);

/* ---- The user that runs hooks ---- */

struct hooks_user {
    bool other; /* true if the hook user differs from the daemon's user */
    char name[64], home[256];
    uid_t uid;
    gid_t gid;
    int n_groups;
    gid_t group[HOOKS_GROUPS_MAX];
    char problem[256]; /* reason why no hook can be run; empty if hooks can run */
};

/* Looks up the hook user `name` (NULL: HOOKS_USER if usable, else the daemon's user). Blocks, so it
 * is only for start and reload. Returns BATON_INVALID and sets `problem` if the user is missing or
 * can't be used: switching users needs root or a runner. */
enum baton_err hooks_find_user(
    const char *name, bool has_runner, struct hooks_user *user, struct baton_error *error);

/* ---- Scanning a hook directory ---- */

enum hooks_state {
    HOOKS_ON = 0,
    HOOKS_OFF,     /* no file, or disabled by its name: "10-mail.disabled", "10-mail~" */
    HOOKS_NOT_RUN, /* the file is not executable */
    HOOKS_REFUSED, /* hook writable by an untrusted user, or a broken symlink */
    HOOKS_BROKEN,  /* a script that the interpreter in its #! line can't run */
};

struct hooks_file {
    char *name;
    enum hooks_state state;
    char why[HOOKS_WHY_MAX]; /* why the file is not run, unless it is HOOKS_ON */
};

struct hooks_folder {
    int n;
    struct hooks_file *file;     /* the directory's files, in execution order */
    char refused[HOOKS_WHY_MAX]; /* reason why no hook in the directory is run, or "" */
    int error;                   /* errno from opendir, or 0; ENOENT: no such directory */
};

/* Lists the files of a hook directory. The caller must always call hooks_folder_fini. */
void hooks_scan_directory(const char *path, struct hooks_folder *folder);
void hooks_folder_fini(struct hooks_folder *folder);

/* Returns true if the hook has this whole line in its first 4 KiB, below the first line. */
bool hooks_has_line(const char *directory, const char *name, const char *line);

/* Continues `hash` over a hook, so that an edit changes the result. Copies of a script on several
 * controllers give the same result, unless the script is very long or can't be read. */
uint64_t hooks_hash(uint64_t hash, const char *directory, const char *name);
