/* What this process may do, and what the programs may that it starts.
 *
 * Of root's powers Baton needs two: CAP_NET_ADMIN (floating addresses) and CAP_NET_RAW (their
 * announcement, pings). They stay with the process itself; what it starts has none of them, but
 * for the guardian, which has to take addresses away.
 */
#ifndef BATON_SYSTEM_PRIVILEGES_H
#define BATON_SYSTEM_PRIVILEGES_H

#include "base/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* From root to `user`, with its groups, the two capabilities and a HOME, and no way back: neither
 * we nor a child can get more. With `guarded` a guardian that we start can still lock its memory
 * and run in real time. Before any thread. Where we are `user` already only HOME is as it was. */
enum baton_err privileges_become(const char *user, bool guarded, struct baton_error *error);

/* Before the first secret is read: no core dump, nobody but root looks into our memory, and our
 * children get no capability. */
void privileges_settle(void);

/* For the start of one program, and then no more: it has the capabilities that we have. The
 * calling thread only. */
void privileges_lend(bool lend);

struct rights_user {
    uid_t uid;
    gid_t gid;
    int n_groups;
    const gid_t *group;
};

/* In a child between fork and exec: become `user` (NULL: stay who we are) and keep no capability,
 * nor a way to one but for ping's. Calls nothing but the kernel. */
bool privileges_renounce(const struct rights_user *user);

/* "runs as baton (user 998) with net_admin, net_raw, system calls are filtered" */
void privileges_format(char *text, size_t size);

#endif
