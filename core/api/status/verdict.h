/* The headline of a group, from the JSON that client.h describes: one consequence, one cause, one
 * action. Status, why, check, the page and hooks all begin with it. Its level is for monitoring
 * systems:
 *
 *   critical  no node is Active, or clients get no answer; or the group is blocked
 *   warning   it serves, but a move would not go well, or is not made: paused, a standby that is
 *             unhealthy or in maintenance, something not ready; or it is being moved by plan;
 *             or a node is Active, but it is not proven that it serves
 *   unknown   batond has just started and does not know yet, or can't be asked; or it is a peer
 *             that can't reach etcd, and another node held the baton last
 */
#ifndef BATON_API_STATUS_VERDICT_H
#define BATON_API_STATUS_VERDICT_H

#include <jansson.h>
#include <stdbool.h>

enum verdict_level { /* the exit codes of Nagios' plugins */
    VERDICT_OK = 0,
    VERDICT_WARNING,
    VERDICT_CRITICAL,
    VERDICT_UNKNOWN,
};

/* What the headline has said already, so that the details below it need not. */
enum verdict_topic {
    VERDICT_OTHER = 0,
    VERDICT_PAUSE,
    VERDICT_MAINTENANCE,
    VERDICT_READINESS,
};

struct verdict {
    enum verdict_level level;
    enum verdict_topic topic;
    bool busy;        /* Baton is moving or repairing the service */
    char state[160];  /* the consequence, behind the group's name: "is DOWN for 10 s" */
    char text[1024];  /* the cause, in whole sentences */
    char advice[384]; /* the action, with its command last; "": nothing to do */
};

enum verdict_format {
    VERDICT_NAGIOS = 0, /* one line with performance data */
    VERDICT_PRTG,       /* JSON of PRTG's advanced sensors */
    VERDICT_JSON,       /* {"level","text","groups":[{"name","level","text","advice",
                           "maintenance":[NODE]}]} */
};

/* `group`: an object as client.h describes it. */
void verdict_judge(const json_t *group, struct verdict *verdict);

/* "mail is DOWN for 10 s. server01 does not answer. …" in one line; free() it. */
char *verdict_headline(const json_t *group, const struct verdict *verdict, bool with_advice);
/* The verdict on `group` as {"level","busy","state","text","advice"}. */
json_t *verdict_json(const json_t *group);

/* False where there is no such format: "nagios", "prtg", "json". */
bool verdict_format_of(const char *name, enum verdict_format *format);

/* `groups`: an array of groups, as in a "status"; borrowed. The text ends with a newline; free()
 * it. `*level` is the worst, which critical is, then warning, then unknown. */
char *verdict_text(const json_t *groups, enum verdict_format format, enum verdict_level *level);

/* The same of no group: why, and what to do. */
char *verdict_none(enum verdict_level level, const char *why, enum verdict_format format);

#endif
