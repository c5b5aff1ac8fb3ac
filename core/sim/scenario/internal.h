/* What the files of core/sim/scenario know of one another; nobody else includes it.
 *
 *   read.c              a scenario's file is read, with the words of language.lua
 *   run.c               life of a run: the world, the Batons, the scenario's clock
 *   instance.c          the Batons: started, killed, down with their machine
 *   sim_pool.c          two controllers that share the group
 *   build.c             the world of a run
 *   inject.c            actions done: faults, kills, commands; steps that are waited for
 *   edit.c              an edited configuration, and its reload
 *   second_group.c      a second group on the same nodes
 *   trace.c             what the world says: points, counts, lines of the timeline
 *   controller_trace.c  the same of what the controller says
 *   timeline.c          entries, spans and the pool of their texts
 *   request_trace.c     requests in the timeline
 *   command_text.c      a request as it would be typed
 *   expectation.c       what a scenario expects, watched while the run goes on
 *   stall.c             why nothing moves while nobody serves
 *   verdict.c           what was expected, said in words when it is over
 *   digest.c            a hash of all that decides how it goes on
 */
#ifndef BATON_SIM_SCENARIO_INTERNAL_H
#define BATON_SIM_SCENARIO_INTERNAL_H

#include "engine/group/memory.h"
#include "engine/pool/pool.h"
#include "engine/world_proxy.h"
#include "sim/scenario/run.h"

#define RUN_PENDING_MAX    64  /* actions that wait for their time: after a step, restarts */
#define RUN_ASKED_MAX      64  /* requests under way that the timeline tells of */
#define RUN_ANSWERS_MAX    128 /* questions whose last answer is remembered */
#define STALL_REPORTED_MAX 32  /* reasons why nothing moves, for one outage */
#define RUN_STRIP_MAX      480 /* bytes of a command in the timeline */

/* ---- What is seen of the group and the world at one moment -------------------------------- */

struct moment {
    int n_nodes;
    unsigned up; /* set of instances whose Baton runs; while it is down no node is in any state,
                    among peers its own */
    enum fsm_state state[GROUP_NODES_MAX];
    enum group_answer healthy[GROUP_NODES_MAX];
    int owner; /* by the controller, among peers by the lease store */
    int64_t epoch;
    enum group_blocked blocked; /* among peers the owner's, or of the first Baton that has one */
    int hold_instance;
    unsigned serves; /* set of nodes, in truth */
    bool client;
};

struct watch { /* of one expectation */
    bool broken, met;
    int64_t at_ms;        /* when it was broken first, or met; MOVES: the last */
    struct moment was;    /* then */
    int64_t gap_ms;       /* OUTAGE: the one under way began then; -1: none */
    int64_t longest_ms;   /* OUTAGE: the longest one */
    int64_t longest_from; /* OUTAGE: when the longest one began */
    int moves;
    size_t said; /* SAID: so much of its text, whole lines of it */
};

/* ---- Timeline -------------------------------------------------------------------------------- */

struct timeline_chunk {
    struct timeline_chunk *next;
    size_t used, size;
    char text[];
};

struct timeline {
    bool keep;
    struct run_entry *entry;
    int n_entries, size_entries;
    struct run_span *span;
    int n_spans, size_spans;
    int open_span[GROUP_NODES_MAX]; /* the one that still goes on; -1: none */
    struct timeline_chunk *chunk;   /* the newest */
};

void timeline_init(struct timeline *timeline, bool keep);
void timeline_free(struct timeline *timeline);
/* A line; `text` is copied. Returns its index, -1 where none is kept. */
int timeline_add(struct timeline *timeline, const struct run_entry *entry);
/* Another text for a line that is there already. */
void timeline_retell(struct timeline *timeline, int entry, const char *text);
void timeline_span(
    struct timeline *timeline, int64_t now_ms, const struct moment *moment, bool last);

/* ---- A run ----------------------------------------------------------------------------------- */

struct run_pending { /* an action whose time is known now */
    int64_t at_ms;
    int event; /* of the scenario; -1 - i: the Baton of instance i starts again */
};

struct run_asked { /* a request under way: where its end belongs */
    uint64_t request;
    int instance;       /* whose it is */
    enum run_kind kind; /* COMMAND, QUESTION, HOOK */
    int entry;          /* -1: none */
    int node;
    bool claims;                    /* COMMAND: it says that it changes something */
    uint64_t question;              /* QUESTION: hash of who is asked what */
    char effect[SIM_NAME_MAX + 32]; /* or what it asks */
    char *text;                     /* its line, owned */
    char *items;                    /* a status check: what it asks for, owned; else NULL */
};

struct run_answer {
    uint64_t question;
    enum world_outcome outcome;
    int code;
    uint64_t out; /* a status check: the hash of its output */
};

struct run_asking {
    int n_asked;
    struct run_asked asked[RUN_ASKED_MAX];
    int n_answers, next_answer;
    struct run_answer answer[RUN_ANSWERS_MAX];
};

struct run_point { /* the last one; in words when they are asked for */
    enum run_kind kind;
    int node;
    bool begins;
    char copy[GROUP_NAME_MAX * 2];
    char words[GROUP_NAME_MAX * 4];
};

struct livelock {    /* what the policy does without a new fault */
    int64_t from_ms; /* counted since then */
    int remediations;
    int64_t at_ms; /* it was too much then; -1: never */
    char text[GROUP_TEXT_MAX];
};

struct stall { /* nobody serves, and nothing is done about it */
    int64_t since_ms;
    int n_reported;
    uint64_t reported[STALL_REPORTED_MAX]; /* hashes of the reasons that stand in the timeline */
};

struct run_instance {         /* of a Baton: a controller, or among peers the one on a node */
    struct world_proxy front; /* first; behind `pool` */
    struct run *run;
    int place;                     /* of its world */
    int node;                      /* among peers; else GROUP_NOBODY */
    struct site site;              /* as it sees it */
    struct controller *controller; /* NULL: the daemon is down, or the group is not with it */
    struct pool *pool;             /* of a daemon that shares the group, while it runs */
    bool dies;                     /* it is being killed: nothing sets out any more */
    struct group_memory memory;    /* what its journal knows */
    bool home_down;                /* it is down because its machine is */
};

struct run {
    struct run_setup setup;
    const struct scenario *scenario;
    struct site site;
    struct world_pair *param;
    struct run_settings *settings; /* of the last edit; NULL: there was none */
    struct {
        struct run *run;  /* NULL: there is no second group */
        int64_t ahead_ms; /* of its clock */
        int copied;       /* entries of its timeline */
    } second;
    struct sim *sim;
    int n_instances;
    struct run_instance *instance; /* [n_instances] */
    int monitor;                   /* not among peers: the instance that took the group last */
    int speaker;                   /* node whose Baton says what is told now; or GROUP_NOBODY */
    bool staged;                   /* it is said what goes where the baton goes */
    bool texts;                    /* lines are made, if only to look for words in them */
    int next_at, n_at;             /* of the `at`s, in order of time */
    int *order;
    int n_steps; /* events that wait for a step */
    int *seen;   /* how often the step of each event came; as long as the scenario's events */
    int n_pending;
    struct run_pending pending[RUN_PENDING_MAX];
    struct run_asking *asking; /* NULL where no lines are made */
    struct timeline timeline;
    struct moment moment; /* as of the last event */
    int64_t moment_ms;    /* it is so since then */
    bool served_stale;    /* who serves is to be asked anew */
    bool served_once;     /* the client was, at some time */
    int64_t outage_from_ms;
    int64_t first_ms[SCENARIO_NEVERS]; /* when it happened first; -1: never */
    int last_owner;                    /* by the last grant */
    struct watch *watch;               /* [scenario->n_expects] */
    struct run_verdict *verdict;       /* made at the end */
    int n_verdicts;
    int64_t effect_ms; /* something was changed then, and has its line */
    int state_line;    /* the last line of a node's state, -1: none, and the reason in it */
    char state_why[GROUP_TEXT_MAX];
    int64_t frozen_ms, broken_ms; /* -1: never */
    int64_t fallen_ms;            /* the store's epoch fell; likewise */
    char frozen[GROUP_TEXT_MAX], broken[GROUP_TEXT_MAX];
    int64_t points;
    struct run_point *point;
    struct livelock livelock;
    struct stall stall;
    struct run_figures figures;
    struct baton_error failed; /* what went wrong where nothing can be returned */
};

static inline bool run_among_peers(const struct run *run)
{
    return run->setup.peers != NULL;
}

static inline bool instance_runs(const struct run_instance *instance)
{
    return instance->controller != NULL || instance->pool != NULL;
}

/* edit.c */
void edit_configuration(struct run *run, const struct scenario_action *action);
/* A daemon reads the configuration as it is now. */
void edit_read(const struct run *run, struct site *site);
/* `only`: an instance, or GROUP_NOBODY for all. A reload that is refused is BATON_OK. */
enum baton_err edit_reload(struct run *run, int only, struct baton_error *error);
/* Tells the world which resources a policy with edited settings has. */
void edit_declare(struct run *run, const struct policy_table *table);
void edit_free(struct run *run);

/* second_group.c */
/* The first action for it starts the group, on the node that the action names. */
enum baton_err second_group_do(
    struct run *run, const struct scenario_action *action, struct baton_error *error);
/* After each action of the first group, and with NULL after each of its events. */
enum baton_err second_group_follow(
    struct run *run, const struct scenario_action *action, struct baton_error *error);
int64_t second_group_due_ms(const struct run *run);
/* Takes its next events, which are not due later than those of the first group. */
enum baton_err second_group_step(struct run *run, struct baton_error *error);

/* sim_pool.c */
void sim_pool_start(struct run_instance *instance);
void sim_pool_kill(struct run_instance *instance); /* after sim_kill; frees its controller, too */

/* instance.c */
enum baton_err instance_load_policy(
    struct run_instance *instance, struct world *world, struct policy **policy,
    struct baton_error *error);
/* Its policy is loaded, and its controller made. */
enum baton_err instance_watch(
    struct run_instance *instance, struct world *world, const struct group_memory *memory,
    struct baton_error *error);
void instance_init(struct run *run);
void instance_fini(struct run *run);
enum baton_err instance_start(struct run *run, int instance, struct baton_error *error);
void instance_kill(struct run *run, int instance, bool keep_records);
/* The one that an action or a command is for: of that node, or, where it names none, the first
 * whose Baton runs and answers; the first one where there is none. Of two controllers: that one, or
 * the one that took the group last. */
int instance_find(const struct run *run, int node);
/* Of a place of the world; told of what no Baton does: -1. */
int instance_at(const struct run *run, int place);
/* Its machine is off. */
bool instance_is_off(const struct run *run, int instance);
/* A machine went off, or is on again. */
enum baton_err instance_follow_machines(struct run *run, struct baton_error *error);
/* "the daemon", or "the Baton of server01". Returns `text`. */
const char *instance_words(const struct run *run, int instance, char *text, size_t size);

/* run.c */
const char *run_node_name(const struct run *run, int node);
/* Look at what an event changed. */
void run_look(struct run *run);

/* build.c */
enum baton_err build_world(struct run *run, struct baton_error *error);
/* What the policy says of the world, before anything is asked of it. */
void build_on_stage(struct run *run, const struct policy *policy);

/* inject.c */
int64_t inject_due_ms(const struct run *run); /* GROUP_NEVER_MS: nothing */
enum baton_err inject_next(struct run *run, struct baton_error *error);
void inject_step(struct run *run, const char *name, int node, bool begins);

/* trace.c */
void trace_world(void *arg, const struct sim_trace *trace);
/* A line of the timeline; its time is now. Returns its index, -1 where none is kept. */
int trace_line(struct run *run, const struct run_entry *entry, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* More is known of a line that is there. */
void trace_more(struct run *run, int line, enum group_outcome outcome, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* What changed from run->moment to this one. */
void trace_moment(struct run *run, const struct moment *now);

/* A decision was made or begun; `text` is copied, NULL where it needs none. */
void trace_point(struct run *run, enum run_kind kind, int node, bool begins, const char *text);
/* It happened, maybe for the first time. */
void trace_first(struct run *run, enum scenario_never what);

/* controller_trace.c; `arg` is the instance */
void controller_trace(
    void *arg, const struct controller *controller, const struct group_record *news);

/* request_trace.c */
bool request_trace_changes(const struct world_request *asked);
void request_trace_begins(struct run *run, const struct sim_trace *trace);
void request_trace_ends(struct run *run, const struct sim_trace *trace);
bool request_trace_changing(const struct run *run, int node, const char *thing);
void request_trace_forget(struct run *run, int instance);

/* command_text.c */
void command_text_print(const struct world_request *request, char *text, size_t size);
/* With all its words, however long they are; for memory_free. */
char *command_text_whole(const struct world_request *request);
uint64_t command_text_hash(const struct world_request *request, int node);

/* expectation.c */
void expectation_init(struct run *run);
/* All was as `run->moment` says from … until …; the end itself counts where `last`. */
void expectation_span(struct run *run, int64_t from_ms, int64_t to_ms, bool last);
void expectation_said(struct run *run, const char *text);
void expectation_rows(struct run *run); /* after each event */
void expectation_moved(struct run *run);

/* expectation.c: does the policy come to rest? */
void livelock_reset(struct run *run); /* the scenario did something */
void livelock_remediation(
    struct run *run, const struct group *group, const struct group_move *plan);

/* stall.c */
void stall_look(struct run *run);

/* verdict.c */
enum baton_err verdict_make(struct run *run, struct baton_error *error);

#endif
