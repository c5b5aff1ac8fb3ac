/* The inside of control: one client, and what its requests become.
 *
 * api/ takes a request and sends its answer. command.c reads its keys, queries.c and actions.c
 * answer it, control_wait.c follows a move for those who wait for its end, control_json.c says what
 * groups, moves and policies look like in JSON. control_peers.c has what all of this is where there
 * is a Baton on every node.
 */
#ifndef BATON_API_CLIENT_H
#define BATON_API_CLIENT_H

#include "api/control.h"
#include "api/metrics/metrics.h"
#include "api/status/node_view.h"
#include "base/text_json.h"
#include "engine/controller/readiness.h"

#include <stdbool.h>

struct event;
struct control_client;
struct evhttp_request;

/* What a client waits for: a move, or a record. */
struct control_wait {
    const struct controller *controller; /* NULL: none */
    int64_t move_id;
    int64_t began_ms;
    int next_step;      /* steps before this one have been told */
    struct event *gone; /* armed when the plan has left its slot without a last word */
    /* Made by another node's Baton: `gone` looks now and then. */
    bool drill; /* two moves; its own notice is the last word */
    bool passed_on, answered;
    int wanted, from; /* nodes, or GROUP_NOBODY */
    int64_t epoch;    /* when it was asked for */
    int64_t until_ms; /* and no longer */
    bool in_store;    /* a pause or resume that is being put into the store, for all */
    /* No move, but an order that is done already: */
    json_t *answer; /* for when the journal has the record `record_seq` */
    int64_t record_seq;
    bool quiet; /* a pause: nor before what was under way has ended */
    bool tells; /* that is told at once */
};

/* A question to the journal, or a reload, under way. It can outlive control: then
 * its `client` is NULL and the answer is thrown away. */
struct control_question {
    struct control_client *client;
    const struct control_setup *setup;    /* valid only if a reload succeeded: then control lives */
    char by[256], reason[GROUP_TEXT_MAX]; /* of a reload: who wants it, and why */
};

/* One request, until it is answered. */
struct control_client {
    struct control *control;
    struct evhttp_request *request; /* NULL: it is answered */
    bool streams;                   /* lines have been sent before the answer */
    struct event *answered;         /* frees the client, from the loop: it is in use until then */
    bool may_act;
    char who[64]; /* "root", "uid 1000", the name of a token */
    char via[96]; /* "socket", "API from 10.0.0.5" */
    struct control_wait wait;
    struct control_question *question;
    struct control_client *prev, *next;
};

struct control {
    struct control_setup setup;
    struct api *api;
    struct health *health; /* NULL: there is no health address. */
    struct tokens *tokens;
    struct control_client *clients;
    struct metrics *metrics;
};

/* ---- control.c ------------------------------------------------------------------------ */

void control_say(struct control *control, enum world_level level, const char *text);

/* The group of that name; NULL with an error that names those that there are. */
struct controller *control_find(
    const struct control *control, const char *name, struct baton_error *error);

/* Also true of one that another controller watches now: this one may have watched it before. */
bool control_has_history(
    const struct control *control, const char *name, struct baton_error *error);

/* The answer, in one of its forms. `line` is taken; NULL: there is nothing more to say. */
void control_send_ok(struct control_client *client, json_t *line);
void control_send_error(struct control_client *client, const char *code, const char *text);
void control_send_failed(struct control_client *client, const struct baton_error *error);

/* The answer comes later. */
struct control_question *control_question_begin(struct control_client *client);
/* Frees the question. Returns who asked, or NULL if control has ended since. */
struct control_client *control_question_end(struct control_question *question);

/* ---- api/call.c ----------------------------------------------------------------------- */

/* A line before the answer, and the answer. Both take the reference. */
void control_send(struct control_client *client, json_t *line);
void control_answer(struct control_client *client, json_t *answer);
const char *api_header(struct evhttp_request *request, const char *name); /* NULL: it has none */

/* ---- control_alert.c ------------------------------------------------------------------ */

/* What monitoring systems have said: {"down":"nothing|failover","clear":"nothing|failback",
 * "standing":[{"node":NODE|null,"name","by","for_ms"}],"wanted":null|"failover|failback",
 * "last":null|{"text","result","for_ms"}}. */
json_t *control_json_alerts(const struct group *group);

/* ---- control_wait.c ------------------------------------------------------------------- */

/* What is waited for: `wanted`, or GROUP_NOBODY for any other node, gets what its owner has. */
void control_wait_note(
    struct control_client *client, const struct controller *controller, int wanted);
/* Follow the handover that `controller` has just begun, to its end. */
void control_wait_begin(struct control_client *client, const struct controller *controller);
/* `line`: the news as JSON, borrowed. */
void control_wait_news(
    struct control_client *client, const struct controller *controller,
    const struct group_record *news, json_t *line);
/* The client waits for a drill, which is two moves. */
void control_wait_drill(struct control_client *client, const struct controller *controller);
void control_wait_end(struct control_client *client);
/* Answer {"ok":true} with the keys of `answer` (NULL: none; takes the reference) when the journal
 * has what the group has just been told: from then on it holds, whatever happens to this daemon.
 * Where the journal can't have it, "warning" says so. */
void control_wait_record(
    struct control_client *client, const struct controller *controller, json_t *answer);
/* The same for a pause, which begins when the move that is under way has ended: if `tells`, that
 * one is named at once, by a line of its own. */
void control_wait_pause(
    struct control_client *client, const struct controller *controller, json_t *answer, bool tells);
/* The journal has records of the group, or not: `why_not`, else NULL. */
void control_wait_recorded(
    struct control_client *client, const struct controller *controller, const char *why_not);
/* The answer. */
void control_wait_verdict(struct control_client *client, bool completed, const char *text);

/* ---- control_peers.c ------------------------------------------------------------------ */

/* Was a move that was accepted passed on, to be made by another node's Baton? Then it is answered:
 * {"passed_on":true,"decides":NODE|null}; or followed, if the client waits: until a node is
 * active under a new epoch, it is refused, or its time is over. `plan_before`: the id of the
 * group's plan 0 before the command; `to`: a node, NULL: any other. */
bool control_peers_move(
    struct control_client *client, const struct controller *controller, int64_t plan_before,
    const char *to, bool wait);
/* Has a move that this Baton began gone over to the target's own one, which makes the rest of it?
 * Then that one is followed. */
bool control_peers_took_over(struct control_client *client);
/* The same for a pause or a resume. */
bool control_peers_simple(
    struct control_client *client, const struct controller *controller, enum group_command what);
/* What came of it. */
void control_peers_put(struct control_client *client, const struct group_record *news);
void control_peers_news(
    struct control_client *client, const struct group_record *news, json_t *line);

/* null without peers, else
 * {"self","decides":NODE|null,"told":bool,"mine":bool,"stranger":bool,"alive":[NODE,…],
 * "promised_for_ms":N|null,"stale_ms":N|null,"blind":bool,
 * "lease":{"proven_for_ms":N|null,"renewals","failures","renewed_ago_ms":N|null,
 *          "store":TEXT|null,"error":TEXT|null,"refusal":TEXT|null},
 * "guardian":{"armed":bool,"stops_in_ms":N|null,"error":TEXT|null},
 * "failsafe":{"serves":bool,"asks":bool,"vouched_ago_ms":N|null,"error":TEXT|null,
 *             "active_node":NODE|null,"asked_ago_ms":N|null}}.
 * `stale_ms`, `blind`, and `owner` and `asked_ago_ms` of failsafe: see struct controller_sight.
 * `self`: whose Baton answers. `decides`: whose Baton moves it; null: it is free, each Baton
 * decides for its own node. `stranger`: it is held by a node that is not configured. `told`: the
 * store has said something since the start. `refusal`: why nothing can be written to the store. */
json_t *control_json_peers(const struct controller *controller, struct world *world);

/* ---- control_drill.c ------------------------------------------------------------------- */

/* Plan a drill for `at`, or with NULL take back the one that is planned; and answer. */
void control_plan_drill(
    struct control_client *client, struct controller *controller, const char *at, const char *by,
    const char *reason);
/* {"phase":"none|looks|there|stays|back","planned":null|{"at":TIME,"in_ms","why"},"last":null|{"time",
 * "for_ms","ok":bool,"there_ms":N|null,"back_ms":N|null,"text"}}. "phase": of the one under way:
 * the standby is looked at, it is moved there, stays for a while, is moved back. "there_ms" and
 * "back_ms": how long clients had no answer; null where that is not known. */
json_t *control_json_drill(const struct controller *controller, struct world *world);

/* ---- control_json.c -------------------------------------------------------------------------- */

/* The checks, and what they said: {"ok":bool,"at":TIME|null,"checks":[{"name","title",
 * "node":NODE|null,"outcome":"ok|fail|unknown","detail","advice":TEXT|null,"since":TIME|null,
 * ["for_ms"],["age_ms"]}]}.
 * "ok": each of them was asked, and is ok. "at": when one was asked last. "since": since when its
 * outcome is what it is; null: it was not asked yet. `baton preflight --json` has it too. */
json_t *control_json_readiness(
    const struct readiness *readiness, const struct group *group, struct world *world);

/* Each returns a new reference. Times are RFC 3339 in UTC; keys that end in _ms are durations in
 * milliseconds. Text that is no UTF-8 gets question marks. These names are stable.
 *
 * A group: {"name","addresses":["10.9.0.100/24",…],"phase":"settling|running",
 * "active_node":NODE|null,"epoch","shadow":bool,
 * ["would":null|{"kind","from","target","time","for_ms","why","text","ended"}],"paused":bool,
 * ["paused_why"],"blocked":null|{"name","why",["node"],"since","for_ms"},
 * "moves":{"count","kept_ms"},"alerts":{…},"peers":null|{…},"nodes":[…],"move":null|{…},"policy":{…},
 * "readiness":null|{…},"drill":{…},"why":[…]}. "peers": see control_json_peers; "readiness":
 * control_json_readiness, null where no checks are made; "drill": control_json_drill.
 * A node: {"name","address","priority","state","since","for_ms","state_why","owns_group":bool,
 * "is_controller":bool,
 * "healthy":"yes|no|unsure","health_for_ms","health_why","maintenance":WHY|null,"status":"running|stopped|unknown","status_why",
 * ["status_age_ms"],["status_for_ms"],"clear":bool,["alive":bool],["blocked"],"probes":[…]}. Among
 * peers: does its own Baton say something, and the hold that this one is in, if any. What stands of
 * it is then what it said last. A probe:
 * {"name","status":"ok|fail|unknown","last","resting":bool,["for_ms"],"detail"}, and unless it is
 * another peer's: "run",["age_ms"],"latency_us","value".
 * A node also has "resources":[{"name","kind","state","detail",["for_ms"]}], which keep their last
 * state while its "status" is unknown; "start_failure":null|{"step","error","time","age_ms"};
 * "stop_error":null|TEXT; and
 * "listener":null|TEXT, a process of no resource on a resource's port. A group also has
 * "waiting":null|{"what","node","for_ms",["due_in_ms"],"detail"}: see node_view_wait.
 * "serves":"yes|no|unsure","served_by":NODE|null,"serves_why",["down_for_ms"]: node_view_service.
 * A node in maintenance also has "maintenance_since","maintenance_for_ms",
 * "maintenance_until":TIME|null,["maintenance_left_ms"],"maintenance_forgotten":bool.
 * A move: {"id","kind","from":NODE|null,"target":NODE|null,"epoch",
 * "granted":bool,"by_operator":bool,"for_ms","why","steps":[…]}; the last step is the current one.
 * A step: {"what","status","node","action","attempt","attempts",["took_ms"],["due_in_ms"],
 * "detail"}.
 * A policy: {"file","memory","memory_max","entries","instructions","tasks"}.
 * A why: {"node","from","to","wants":"yes|no|unsure","reason",["again_in_ms"],["illegal"]}. */
json_t *control_json_group(const struct controller *controller, struct world *world);
json_t *control_json_why(const struct controller *controller);
json_t *control_json_plan_event(
    const struct controller *controller, struct world *world, const struct group_move *plan);
json_t *control_json_news(
    const struct controller *controller, struct world *world, const struct group_record *news);
json_t *control_json_lines(const char *text); /* an array, a string for each line */
/* RFC 3339 in UTC with milliseconds. */
json_t *control_json_time(int64_t wall_ms);

#endif
