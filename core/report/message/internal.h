/* The state of the open topics, and what the files of topic.h share. */
#pragma once

#include "base/memory.h"
#include "base/text.h"
#include "report/history/replay.h"
#include "report/message/topic.h"
#include "report/status/problem_internal.h"

#include <stdlib.h>
#include <utlist.h>

#define TOPIC_JOIN_MS  60000 /* later trouble of another group has another cause */
#define TOPIC_STALE_MS 5500  /* a status of this age has missed its regular update */
#define TOPIC_TEXT_MAX 1024

/* States of a service, besides "up", "stopped", "DOWN" and "may be DOWN". */
#define TOPIC_UNKNOWN "in an unknown state"
#define TOPIC_REMOVED "no longer monitored"

enum topic_kind {
    TOPIC_FAILURE,
    TOPIC_RISK,
    TOPIC_PLANNED,
    TOPIC_SUSPECTED, /* becomes a failure if it lasts, and otherwise ends without a message */
    TOPIC_NONE
};

/* What this controller has last seen of a group. It is not saved. */
struct sighting {
    int64_t wall_ms;
    char *headline;
    json_t *problems;
    bool is_served;
    const char *state;  /* of the service, for a subject: "up", "DOWN" */
    bool is_busy;       /* Baton is moving or repairing the service */
    int64_t history_id; /* of the topic that the entry has read last; 0: none */
    int64_t earlier_ms; /* the outages before that one, such as those under another controller */
};

/* One group's part of a topic. */
struct entry {
    char group[GROUP_NAME_MAX];
    char cause[TOPIC_TEXT_MAX];
    json_t *actions;    /* texts, oldest first */
    int64_t began_ms;   /* when the trouble was noticed */
    int64_t excused_ms; /* when it last had an excuse */
    char work[16];      /* what was planned, such as "failover" or "drill" */

    /* As the history has said, which the next controller can't ask: */
    int64_t down_ms;   /* when its topic began, or 0 */
    int64_t outage_ms; /* the sum of the outages that have ended */
    bool is_at_most, is_at_least, is_unknown;
    bool is_planned; /* its topic is no failure */
    char verdict[8];

    bool is_over; /* the next incident has begun; this one only waits for its last message */
    bool is_down;
    bool sent_down;               /* the last message has named an outage */
    bool sent_idle;               /* and has asked to check now, because Baton was idle */
    bool is_stalled;              /* the trouble lasts, and Baton waits for a person */
    bool is_blind;                /* see failure_update */
    char writers[GROUP_TEXT_MAX]; /* the servers that have run the service at once */
    bool has_share;               /* they have written to a share */
    bool has_postgres;            /* and that service is PostgreSQL */
    bool is_cancelled;            /* the last move has ended before the active node changed */
    struct sighting now;
    struct entry *next;
};

enum warning_rank : int64_t {
    WARNING_MINOR,
    WARNING_FAILOVER, /* a failover may not work */
    WARNING_URGENT,   /* clients feel it, or a standby is lost */
};

/* One of a risk's problems. Each is followed separately, so that none hides another. */
struct warning {
    char key[GROUP_TEXT_MAX]; /* its code and item */
    char item[GROUP_TEXT_MAX], cause[TOPIC_TEXT_MAX];
    int64_t began_ms, seen_ms; /* when it was first and last in a list, or could not be checked */
    int64_t sent_ms;           /* of the message that has announced it, and its companions */
    int64_t patience_ms;       /* it has flapped, and must stay away for this much longer */
    enum warning_rank rank;
    json_t *groups;    /* those that have listed it; false if only their outage holds up its end */
    bool is_due;       /* it has lasted long enough for a message */
    bool is_reported;  /* a message has named it */
    bool is_announced; /* that was no failure's message, so its end needs one too */
    struct warning *next;
};

struct topic {
    enum topic_kind kind;
    char server[GROUP_NAME_MAX]; /* what it is about; may be "" */
    int64_t began_ms, opened_ms; /* when the trouble began, and when it became this kind */
    int64_t active_ms;           /* when the trouble was last seen */
    bool is_announced;           /* a message about it was sent */
    struct entry *entries;

    /* Of a failure: */
    int64_t urgency, sent_urgency; /* 1: a person is needed; 2: and the service is down */
    bool is_worse;                 /* than the last message has said */
    bool is_unrepaired;            /* the server can't take over */

    /* Of a risk: */
    struct warning *warnings;
    json_t *ended; /* the causes of the announced warnings that have ended since the last message */
    bool owes_end; /* one of those was the last of its incident */
    char code[GROUP_NAME_MAX]; /* that names its warnings in a subject, or "" */

    struct topic *next;
};

#define EACH(item, first) for ((item) = (first); (item) != NULL; (item) = (item)->next)

/* Returns the time since `then_ms`. A clock that was set back must not hold up a message. */
static inline int64_t get_age_ms(int64_t then_ms, int64_t wall_ms)
{
    return llabs(wall_ms - then_ms);
}

static inline const char *get_server(const struct group *g, int node)
{
    return node >= 0 ? g->node[node].name : "";
}

static inline bool is_failure_incident(const json_t *history)
{
    return member_equals(history, "kind", "failure");
}

/* ---- topic.c ---- */

struct topic *topic_add(struct topics *open, enum topic_kind kind);
/* Returns the newest topic of this kind for the group and server; NULL matches any. A group
 * whose part of a topic is over does not match. */
struct topic *topic_find(
    const struct topics *open, enum topic_kind kind, const char *group, const char *server);
/* Adds the group to the topic about the server, which is opened if need be, and returns that. */
struct topic *topic_join(
    struct topics *open, enum topic_kind kind, const char *server, const char *group,
    const char *cause, int64_t wall_ms);

struct entry *topic_add_entry(struct topic *topic, const char *group);
/* These two accept NULL for the topic. */
struct entry *topic_get_entry(const struct topic *topic, const char *group);
void topic_drop_entry(struct topic *topic, const char *group);

/* Returns the first problem with this code and subject, or NULL. NULL matches any subject. */
const json_t *topic_find_problem(const json_t *problems, const char *code, const char *subject);
/* Returns the name of the server on which Baton repairs something other than a failed service, such
 * as an added resource, or NULL. Such repairs may repeat for ever, so messages don't wait for them.
 */
const char *topic_find_side_repair(const struct group *g);

/* ---- failure.c ---- */

/* The failure continues the group's suspected one, and the planned work that has led to it. Other
 * work keeps its own message. */
struct topic *failure_open(
    struct topics *open, const char *group, const struct recent *recent, const char *server,
    const char *cause, int64_t wall_ms);
/* Returns the group's entry in a suspected failure, which is opened if need be. */
struct entry *failure_suspect(
    struct topics *open, const char *group, const char *server, const char *cause, int64_t wall_ms);
/* Notes the servers in the group's entry, if several of them run the service now. */
void failure_note_writers(struct topic *topic, const struct group *g);
/* Returns true for a problem of the service itself, as opposed to one of its next failover. */
bool failure_includes(const json_t *problem);
/* Marks the group's failure as over, if the history has begun an incident that is no part of it. */
void failure_note_successor(
    struct topics *open, const struct controller *controller, const struct recent *recent);
/* Copies the kind, cause and outage of the group's incident from the history. */
void failure_read_history(
    struct topic *topic, const struct controller *controller, const struct recent *recent);
/* Opens or continues the group's failure, from the problems in its status. `is_blind`: this member
 * of a pool reaches no other server, and will try to hand the group over. */
void failure_update(
    struct topics *open, const struct group *g, const struct recent *recent, const json_t *status,
    bool is_blind, int64_t wall_ms);
/* Returns the phase of the message that is due before the failure's end, or NULL. Notes it as sent.
 */
const char *failure_take_phase(struct topic *topic, int64_t wall_ms);

/* ---- risk.c ---- */

/* Returns the risk's warning with this key, which is added if need be. */
struct warning *risk_get_warning(struct topic *risk, const char *key, int64_t wall_ms);
void risk_drop_warning(struct topic *risk, struct warning *warning);
/* Returns true if the risk reminds of a state that somebody has asked for. */
bool risk_is_reminder(const struct topic *risk);
/* Opens or continues the group's risks, from the problems in its status. */
void risk_update(
    struct topics *open, const struct controller *controller, const json_t *status,
    int64_t wall_ms);

/* ---- warnings.c ---- */

/* Notes that the warning is listed now. One that has returned must stay away for longer. */
void warnings_note_seen(
    struct topics *open, const struct topic *risk, struct warning *warning, int64_t wall_ms);
/* Removes the warnings that have ended, and leaves their causes for a message. */
void warnings_remove_ended(struct topics *open, int64_t wall_ms);
/* Like failure_take_phase, for a risk. */
const char *warnings_take_phase(struct topics *open, struct topic *risk, int64_t wall_ms);
/* Notes that a message about the topic, which is no risk, has listed the problems of its groups. */
void warnings_mark_listed(struct topics *open, const struct topic *topic, int64_t wall_ms);

/* ---- message.c ---- */

/* Returns the message about a topic in one of its phases. */
json_t *message_describe(const struct topic *topic, const char *phase, int64_t wall_ms);

/* ---- subject.c ---- */

/* Returns a new string: the groups, their state, the topic, and whether to act. */
char *subject_format(const struct topic *topic, const char *phase);
/* Returns true if a subject says that a problem with this code endangers a failover. */
bool subject_is_about_failover(const char *code);
/* Returns true if the group's service is down, and Baton is working on it and needs nobody. */
bool subject_advises_waiting(const struct topic *topic, const struct entry *entry);
/* Shortens the longest names in the subject until it fits. Returns false if that is not enough. */
bool subject_shorten(char *subject);
