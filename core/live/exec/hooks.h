/* Hooks: the administrator's own programs in HOOKS/EVENT.d, run in the order of their
 * names. See live_kind_hook in request.h.
 *
 *   hooks.c         the running of them
 *   hooks_find.c    the events, which hooks there are, and who runs them
 */
#ifndef BATON_LIVE_EXEC_HOOKS_H
#define BATON_LIVE_EXEC_HOOKS_H

#include "base/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#define HOOKS_MAX        64   /* programs for one event */
#define HOOKS_FILES_MAX  1024 /* in the folder of one event, hooks or not */
#define HOOKS_FACTS_MAX  32   /* facts of one event */
#define HOOKS_GROUPS_MAX 64   /* of their user */
#define HOOKS_WHY_MAX    512
#define HOOKS_OUTPUT_MAX 8192 /* bytes kept of each stream of one program */
#define HOOKS_NOT_MINE   199  /* exit code: "not for this group", neither yes nor no */

/* ---- The events ---------------------------------------------------------------------- */

enum hooks_role {     /* what the exit codes of an event's hooks mean */
    HOOKS_NOTIFY = 0, /* nothing: what is not 0 is logged */
    HOOKS_ASKED,      /* not 0 is a veto */
    HOOKS_PROVE,      /* 0 says that it is done, and without a hook it is not */
};

struct hooks_event {
    const char *name;
    const char *when; /* "a failover begins" */
    enum hooks_role word;
};

/* All that Baton has, in the order of the manual. A policy may have others by hook "NAME". */
extern const struct hooks_event hooks_events[];
extern const size_t hooks_n_events;

/* What the hooks of an event say: HOOKS_PROVE for one that is a policy's own. */
enum hooks_role hooks_role(const char *event);

/* ---- Who runs them ------------------------------------------------------------------- */

struct hooks_user {
    bool other; /* not the daemon's own user */
    char name[64], home[256];
    uid_t uid;
    gid_t gid;
    int n_groups;
    gid_t group[HOOKS_GROUPS_MAX];
    char problem[256]; /* not empty: why no hook can be run */
};

#define HOOKS_USER "baton-hooks" /* runs them by default, where there is such a user */

/* Look the user up (NULL: HOOKS_USER, else our own). Blocks: for start and reload only. Where the
 * user can't be had, that is said in `problem` and by BATON_INVALID. With a runner also who is not
 * root can run them as another user. */
enum baton_err hooks_user_find(
    const char *name, bool has_runner, struct hooks_user *user, struct baton_error *error);

/* ---- Which there are ----------------------------------------------------------------- */

enum hooks_state {
    HOOKS_ON = 0,
    HOOKS_OFF,     /* by its name: "10-mail.disabled", "10-mail~" */
    HOOKS_NOT_RUN, /* it is not executable */
    HOOKS_REFUSED, /* somebody else than root and the daemon's user could change it, or it leads
                      nowhere: it counts as one that could not say */
};

struct hooks_file {
    char *name;
    enum hooks_state state;
    char why[HOOKS_WHY_MAX]; /* of NOT_RUN and REFUSED, with what to do */
};

struct hooks_folder {
    int n;
    struct hooks_file *file;     /* in the order in which they are run */
    char refused[HOOKS_WHY_MAX]; /* not empty: why none of them is run */
    int error;                   /* errno where it could not be read; ENOENT: there is none */
};

/* What is in such a folder. For hooks_folder_fini in any case. */
void hooks_folder_read(const char *path, struct hooks_folder *folder);
void hooks_folder_fini(struct hooks_folder *folder);

/* Why a program that could not be run can't be: "its interpreter /bin/bsh is missing". "" where
 * nothing is seen. Reads the beginning of the file. */
const char *hooks_complaint(const char *path, char *text, size_t size);

/* Is a file of that name no hook but something left by an editor or a package manager? */
bool hooks_name_is_backup(const char *name);

#endif
