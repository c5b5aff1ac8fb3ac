/* Windows locks an account after five or ten wrong passwords. So one password of one account is
 * tried at most LOCKOUT_TRIES times in LOCKOUT_WINDOW_MS, by batond and baton together: they share
 * a file in the state directory, which is there only while a try is under way or was refused.
 *
 * No server can keep Baton out of another: each gets at most two of the tries, and one that took
 * the password last time is tried in any case. A login that succeeds does not count. */
#ifndef BATON_LIVE_WINDOWS_LOCKOUT_H
#define BATON_LIVE_WINDOWS_LOCKOUT_H

#include <stdbool.h>
#include <stdint.h>

#define LOCKOUT_FILE      "refused-logins"
#define LOCKOUT_TRIES     3
#define LOCKOUT_WINDOW_MS 1800000
#define LOCKOUT_AGAIN_MS  120000 /* from a refusal to the next try at that server */
#define LOCKOUT_ANSWER_MS 5000   /* a try that has no answer by then holds up no other */

struct lockout;

struct lockout_try {
    uint32_t account, server; /* hashes; the first one of user and password */
    int64_t at_ms;            /* wall time */
};

/* Each is counted apart. The later ones are only reached with a password that was right before. */
enum lockout_stage {
    LOCKOUT_LOGIN = 0,
    LOCKOUT_AFTER_KDC, /* NTLM at a server, which may have an account of its own by that name */
    LOCKOUT_SHARE,
};

enum lockout_verdict {
    LOCKOUT_GO = 0,
    LOCKOUT_WAIT, /* another try is under way: ask again in a moment */
    LOCKOUT_NO,
};

enum lockout_answer {
    LOCKOUT_UNANSWERED = 0,
    LOCKOUT_ACCEPTED,
    LOCKOUT_REFUSED,
};

/* If `directory` can't be written, the tries of this process are counted alone. */
struct lockout *lockout_new(const char *directory);
void lockout_free(struct lockout *lockout);

struct lockout_try lockout_try(
    enum lockout_stage stage, const char *user, const char *password, const char *server,
    int64_t wall_ms);
/* After LOCKOUT_GO, lockout_end is due. */
enum lockout_verdict lockout_begin(struct lockout *lockout, const struct lockout_try *try);
void lockout_end(
    struct lockout *lockout, const struct lockout_try *try, enum lockout_answer answer);
/* What a person is told after a refusal; `remembered`: it was LOCKOUT_NO, and nothing was tried. */
const char *lockout_advice(const struct lockout *lockout, bool remembered);

#endif
