/* What a monitoring system is told of groups in one word: ok, warning, critical or unknown, with
 * the reason and what to do, from the JSON that client.h describes. `baton check` and the API say
 * it.
 *
 *   critical  no node is Active; or the group holds: it will not move when it has to
 *   warning   it serves, but a move would not go well, or is not made: paused, a standby that is
 *             not fit or in maintenance, something not ready; or it is being moved by plan
 *   unknown   batond has just started and does not know yet, or can't be asked; or it is a peer
 *             that can't reach etcd, and another node held the baton last
 */
#ifndef BATON_CONTROL_VERDICT_H
#define BATON_CONTROL_VERDICT_H

#include <jansson.h>
#include <stdbool.h>

#define VERDICT_ADVICE_MAX 192

enum verdict_level { /* the exit codes of Nagios' plugins */
    VERDICT_OK = 0,
    VERDICT_WARNING,
    VERDICT_CRITICAL,
    VERDICT_UNKNOWN,
};

struct verdict {
    enum verdict_level level;
    char text[512];                  /* why */
    char advice[VERDICT_ADVICE_MAX]; /* what to do; "" where nothing is */
};

enum verdict_format {
    VERDICT_NAGIOS = 0, /* one line with performance data */
    VERDICT_PRTG,       /* JSON of PRTG's advanced sensors */
    VERDICT_JSON,       /* {"level","text","groups":[{"name","level","text","advice",
                           "maintenance":[NODE]}]} */
};

/* `group`: an object as client.h describes it. */
void verdict_judge(const json_t *group, struct verdict *verdict);

/* False where there is no such format: "nagios", "prtg", "json". */
bool verdict_format_of(const char *name, enum verdict_format *format);

/* `groups`: an array of groups, as in a "status"; borrowed. The text ends with a newline; free()
 * it. `*level` is the worst, which critical is, then warning, then unknown. */
char *verdict_text(const json_t *groups, enum verdict_format format, enum verdict_level *level);

/* The same of no group: why, and what to do. */
char *verdict_none(enum verdict_level level, const char *why, enum verdict_format format);

#endif
