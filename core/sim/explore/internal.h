/* What the explorer's files share. */
#ifndef BATON_SIM_EXPLORE_INTERNAL_H
#define BATON_SIM_EXPLORE_INTERNAL_H

#include "sim/explore/explore.h"

#include <stdatomic.h>
#include <stdio.h>
#include <sys/types.h>

/* ---- visited.c: pages ---------------------------------------------------------------------------
 */

/* `shared` also with children. */
void *pages_new(size_t size, bool shared);
void pages_free(void *pages, size_t size); /* NULL is fine */

/* ---- time_limit.c: when all of it ends
 * ----------------------------------------------------------- */

struct limit {               /* in memory that all processes of a search share */
    int64_t at_ms;           /* monotonic; 0: never */
    atomic_bool interrupted; /* to end now */
    atomic_int blame;
    char text[GROUP_TEXT_MAX];
};

struct limit *time_limit_new(const struct explore_setup *setup); /* the time begins now */
void time_limit_free(struct limit *limit);
/* In the parent, a few times a second: was it told to end? The children are told by it, too. */
bool time_limit_interrupted(struct limit *limit, const struct explore_setup *setup);
bool time_limit_is_over(const struct limit *limit); /* no other run begins. NULL: never */
/* Is this the end of a run, too? One that began when time_limit_used_ms was `began_ms` may still
 * take a moment, of this process's own time: on a busy machine as well the first runs are made. */
bool time_limit_cuts(const struct limit *limit, int64_t began_ms);
int64_t time_limit_used_ms(void);
void time_limit_extend(struct limit *limit, int64_t by_ms);
/* Why the run that was cut would have gone on for ever. The first one to say it is heard. */
void time_limit_blame(struct limit *limit, const char *text);
const char *time_limit_blamed(const struct limit *limit); /* "": nobody said anything */

/* ---- fault_list.c: the actions that are worth trying ------------------------------------------
 */

#define MENU_MAX         4096
#define MENU_EFFECTS_MAX 32

struct menu_item {
    struct scenario_action action;
    bool lifts; /* tried only where what it lifts was done before */
    int lift;   /* item that lifts this one, or -1 */
};

struct menu {
    int n;
    struct menu_item item[MENU_MAX];
};

/* Each kind of fault with the sizes that are tried. */
struct menu_portion {
    enum sim_fault_kind kind;
    double size; /* seconds, parts per million or share lost; 0 where it has none */
};
void fault_list_add(struct menu *menu, const struct scenario_action *action, bool lifts);
struct scenario_action *fault_list_blank(
    struct scenario_action *action, enum scenario_action_kind kind);
void fault_list_add_link(
    struct menu *menu, const struct menu_portion *portion, int place, int other, bool one_way);

/* fault_list_peers.c: what there is instead among peers. */
/* A Baton and its guardian are not both out of action: who kills both leaves nothing that could
 * stop the service in time, but a watchdog. And a store is not set back to before what nobody has
 * heard of yet. */
bool fault_list_peers_sensible(const struct run *run, const struct scenario_action *action);
const struct menu_portion *fault_list_peer_portions(int *n);
void fault_list_add_peer_links(
    struct menu *menu, const struct sim *sim, const struct site *site,
    const struct menu_portion *portion);

struct player;
/* For the group of this player: what there is, and what its policy is seen to do. */
enum baton_err fault_list_fill(struct menu *menu, struct player *player, struct baton_error *error);
/* The action that ends what `action` began; false where it ends by itself. */
bool fault_list_lift(const struct scenario_action *action, struct scenario_action *lift);
bool fault_list_same(const struct scenario_action *a, const struct scenario_action *b);
/* Same action, another size: for random runs. `draw` is uniform from 0 to 1. */
void fault_list_vary(struct scenario_action *action, double draw);
/* May it be done now? What nobody would do, and no one could survive, may not. */
bool fault_list_sensible(
    const struct explore_setup *setup, const struct run *run, const struct scenario_action *action);

/* ---- sequence.c: what happens in one run -------------------------------------------------- */

enum sequence_start {
    SEQUENCE_ONE = 0, /* the first node serves */
    SEQUENCE_NONE,
    SEQUENCE_TWO,
};
#define SEQUENCE_STARTS      3
#define SEQUENCE_ACTIONS_MAX 40

struct sequence {
    enum sequence_start start;
    int n;
    struct {
        int64_t at_ms; /* rising; the world's own events of that moment come first */
        bool repair;   /* one of the repairs at the end */
        struct scenario_action action;
    } step[SEQUENCE_ACTIONS_MAX];
    int64_t repaired_ms; /* when all was repaired; -1: not yet */
    int64_t end_ms;      /* when it was found to fail */
};

/* The same for the systematic levels, small: a fault is an item of the menu. */
struct stem {
    enum sequence_start start;
    int n;
    struct {
        int32_t at_ms;
        int32_t item;
        int32_t repaired_ms; /* all was repaired then, before the next one; -1: not */
    } step[EXPLORE_FAULTS_MAX];
    int n_places;
    int32_t *place_ms; /* rising; owned */
};

/* Insert in order of time, behind those of the same moment. False: it is full. */
bool sequence_add(
    struct sequence *sequence, int64_t at_ms, const struct scenario_action *action, bool repair);
void sequence_remove(struct sequence *sequence, int index);
/* Random, by this seed. */
void sequence_random(const struct menu *menu, uint64_t seed, struct sequence *sequence);

/* ---- visited.c: states from which it has been gone on -------------------------------------- */

/* Lies in shared memory; only the parent writes, and only while no worker reads. */
struct seen;
struct seen *visited_new(void);
void visited_free(struct seen *seen);
/* Is it there, and how long did it take from there until it was served again? */
bool visited_find(const struct seen *seen, uint64_t key, int32_t *takes_ms);
/* The longer time stays. */
void visited_add(struct seen *seen, uint64_t key, int32_t takes_ms);
void visited_clear(struct seen *seen);
int64_t visited_count(const struct seen *seen);
struct seen_entry {
    uint64_t key;
    int32_t takes_ms;
};

/* ---- play.c: one run, from a copy of memory to its end ---------------------------------- */

#define PLAY_PLACES_MAX 512
#define PLAY_KEYS_MAX   1024

/* How a run has gone so far. A copy of memory has its own. */
struct course {
    int64_t points;      /* seen */
    int64_t place_ms;    /* of the last point or action */
    int64_t fault_ms;    /* of the last fault */
    int64_t repaired_ms; /* -1: not yet */
    int64_t epoch;       /* of the last grant */
    int64_t unserved_ms; /* nobody serves since; -1: somebody does */
    int faults, moves, moves_max, owner;
    bool served;     /* the owner has, since it is one */
    unsigned struck; /* set of nodes that a fault may have harmed, be it over or not */
    bool by_hand;    /* a server may have been started or replaced without Baton */
    bool filled;     /* the journal's disk was full at some time */
};

enum play_end {
    PLAY_OK = 0,
    PLAY_WAITS,   /* on hold for an operator */
    PLAY_SAME,    /* came to a state that was seen before */
    PLAY_NOTHING, /* the action changed nothing, or can't be done now */
    PLAY_CUT,     /* the time ended: nobody knows what would have come of it */
    PLAY_FAILED,
    PLAY_ERROR, /* could not be played: see the error */
};

struct verdict {
    enum play_end end;
    enum explore_failure_kind kind; /* FAILED */
    char text[GROUP_TEXT_MAX * 2];
};

static inline bool verdict_is_final(const struct verdict *verdict)
{
    return verdict->end == PLAY_FAILED || verdict->end == PLAY_ERROR || verdict->end == PLAY_CUT;
}

struct image { /* a copy of memory at one moment of a run */
    void *bytes;
    size_t used, room;
    uint64_t digest;
    struct course course;
};

struct player {
    const struct explore_setup *setup;
    struct limit *limit; /* NULL: none */
    int64_t began_ms;    /* the run, by time_limit_used_ms */
    int64_t bound_ms;
    void *region;
    size_t region_size;
    struct scenario scenario[SEQUENCE_STARTS];
    struct run *run; /* in the region */
    struct course course;
    struct image start[SEQUENCE_STARTS];
    struct run *start_run[SEQUENCE_STARTS];
    const struct seen *seen;      /* what all have seen; NULL: nobody prunes */
    struct seen *own;             /* what this unit has; NULL likewise */
    struct sequence *sequence;    /* being played: repairs are written into it */
    char (*effect)[SIM_NAME_MAX]; /* [MENU_EFFECTS_MAX] that were seen; NULL: not wanted */
    int n_effects;
    char wrong[GROUP_TEXT_MAX];      /* a command that hit the wrong node; "": none did */
    int failed;                      /* node to which a move just failed; or GROUP_NOBODY */
    char failed_why[GROUP_TEXT_MAX]; /* the step at which that move failed, in its own words */
    sim_trace_fn *on_trace;          /* of the run */
    void *on_trace_arg;
    int n_places, n_before; /* n_before: of them, those before the repairs */
    int32_t place_ms[PLAY_PLACES_MAX];
    int n_keys;
    struct {
        uint64_t key;
        int64_t at_ms;
        int32_t takes_ms;
    } key[PLAY_KEYS_MAX];
    int64_t points, runs;
};

/* Takes the region and makes the runs at time 0. */
enum baton_err player_init(
    struct player *player, const struct explore_setup *setup, int64_t bound_ms,
    struct baton_error *error);
void player_fini(struct player *player);
/* Back to time 0 of a run that starts like this. */
void player_begin(struct player *player, enum sequence_start start);
void image_keep(struct player *player, struct image *image);
void image_restore(struct player *player, const struct image *image);

/* All events up to this moment. */
void player_go(struct player *player, int64_t until_ms, struct verdict *verdict);
void player_do(
    struct player *player, const struct scenario_action *action, bool repair,
    struct verdict *verdict);
/* A place on the way. True where a run went on from the same state before. */
bool player_seen(struct player *player);
/* From after the last fault to the end. */
void player_finish(struct player *player, bool places, struct verdict *verdict);
/* A whole story from time 0. Its repairs are made when they are due in it, or by the rule
 * where it has none. */
void player_play(struct player *player, struct sequence *sequence, struct verdict *verdict);

/* ---- repair.c ----------------------------------------------------------------------------- */

/* End what the story began, switch on what is off. What that changed is in the story then. */
void player_repair(struct player *player, struct verdict *verdict);

/* The group of one simulated daemon; NULL while that daemon is down. */
static inline const struct group *group_at(const struct run *run, int instance)
{
    struct controller *controller = run_controller_at(run, instance);

    return controller == NULL ? NULL : controller_group(controller);
}

/* ---- liveness.c, rest.c ---- */

/* A node that could be started while the faults last. GROUP_NOBODY: none could, or a person has to
 * decide first. */
int liveness_find_node(const struct player *player);
/* Does a start of `ms` end in time on each resource? The simulated ones report no timeout. */
bool liveness_fits_timeouts(const struct player *player, int64_t ms);
/* True if no operation or job is under way, and all probes have settled. */
bool rest_is_reached(const struct player *player);

/* ---- invariants.c ---- */

/* True if an invariant is broken now. `verdict` then says which. */
bool invariants_now(struct player *player, struct verdict *verdict);
/* Fails the run, because the node `place` could have served and nobody did. */
void invariants_idle(struct player *player, struct verdict *verdict, int place);
/* The run is cut: say so where it made plan after plan, and would have gone on. */
void invariants_endless(const struct player *player);
/* At rest after the repairs: is it well, or does it wait as it should? False: neither yet. */
bool invariants_done(struct player *player, struct verdict *verdict);
/* So many moves more it may cause: there and back. A line that loses packets is a fault again
 * and again. */
int invariants_moves(const struct scenario_action *action);
/* Which nodes may this action harm? What concerns more than one node harms all. */
unsigned invariants_strikes(const struct player *player, const struct scenario_action *action);
/* After it, may a server run the service although it was confirmed stopped? */
bool invariants_is_by_hand(const struct scenario_action *action);
/* A move to this node was undone, and this is the notice of it: it ends with why. */
void invariants_failed(struct player *player, int node, const char *notice);
/* Sees every request go by, of the Baton at this place. */
void invariants_request(struct player *player, int place, const struct world_request *request);

/* ---- shrink.c, scenario_writer.c
 * -------------------------------------------------------------------- */

/* Make a story that fails shorter, as long as it fails in the same way. False where the time ended
 * before all was tried. */
bool shrink(struct player *player, struct sequence *sequence, struct verdict *verdict);

/* Lua text for it, to be freed with free(). */
char *scenario_writer_write(
    struct player *player, const struct sequence *sequence, const struct verdict *verdict,
    uint64_t seed);
/* Does `baton simulate` fail by this text as it should? False with BATON_TIMEOUT in the error: the
 * time ended before that was seen. */
bool scenario_writer_replays(
    struct player *player, const char *text, const struct verdict *verdict,
    struct baton_error *error);

/* The place of the daemon that an action names by `at`. */
const char *scenario_writer_daemon_name(const struct sim *sim, int at);

/* ---- summary.c ---------------------------------------------------------------------------- */

/* Two sentences on two lines: what happens in the story, and what comes of it. */
void summary_write(
    const struct sim *sim, const struct sequence *sequence, const struct verdict *verdict,
    char *text, size_t size);

/* ---- work_unit.c: a piece of work that is done in one go ------------------------------------- */

#define UNIT_SEEDS 8 /* random runs in one unit */

struct leaf {
    int32_t at_ms, item; /* the stem's next step; item -1: none */
    int32_t repaired_ms; /* the places are after that; -1: before the repairs */
    int n_places;
    int32_t *place_ms;
};
struct unit_result {
    int n_leaves, n_keys;
    struct leaf *leaf; /* those that have places for the next level */
    struct seen_entry *key;
    int64_t runs, pruned, points, waits;
    bool failed, stopped, broken; /* broken: a run could not be played, `verdict` says why */
    uint64_t seed;
    struct verdict verdict;   /* of the first failure */
    struct sequence sequence; /* what was played until the first failure */
};

struct work {
    const struct explore_setup *setup;
    int64_t bound_ms;
    const struct menu *menu; /* in shared memory: child_scout */
    const struct seen *seen;
    const struct stem *stem; /* NULL: units are seeds */
    int64_t n_units;
    bool bare;   /* play the stems as they are, with no further fault */
    bool places; /* of leaves are wanted, for the next level */
    int jobs;
    struct limit *limit;
};

struct unit_trial { /* what a worker tries now, for the parent to see should it die of it */
    atomic_llong seed;
    atomic_int at_ms, item;
};

struct unit_place { /* where a worker's runs begin */
    struct player player;
    struct image image[PLAY_PLACES_MAX];
    struct sequence *sequence; /* of the run that is made */
    const struct work *work;
    atomic_llong *runs; /* made so far, for all to see */
    struct unit_trial *trial;
};
/* `result` is all zero before. */
void work_unit_run(struct unit_place *place, int64_t unit, struct unit_result *result);
void work_unit_result_fini(struct unit_result *result);

/* ---- worker.c: processes ------------------------------------------------------------------ */

#define TICK_MS 200 /* so often the parent looks at what it is told */

struct worker_pool;
/* Fork the workers for these units. */
enum baton_err worker_pool_new(
    const struct work *work, struct worker_pool **out, struct baton_error *error);
/* Do units from `first` to before `last`; `results` has one for each, all zero. `tick` is
 * called a few times a second with what was done so far; false ends it, with BATON_REFUSED. */
typedef bool worker_pool_tick_fn(void *arg, int64_t runs, int64_t units);
enum baton_err worker_pool_do(
    struct worker_pool *worker_pool, int64_t first, int64_t last, struct unit_result *results,
    worker_pool_tick_fn *tick, void *arg, struct baton_error *error);
void worker_pool_free(struct worker_pool *worker_pool); /* also kills them */
int64_t worker_pool_now_ms(void);

/* ---- child.c -------------------------------------------------------------------------------- */

/* Of every child, first of all: end with the parent. */
void child_begin(pid_t parent);

/* Fill the menu and compute the bound. */
enum baton_err child_scout(
    const struct explore_setup *setup, struct limit *limit, struct menu **menu, int64_t *bound_ms,
    struct baton_error *error);
void child_forget(struct menu *menu);

/* Shorten the story, write it, and see that it replays, as far as there is time: the limit's, and
 * a moment more. */
enum baton_err child_report(
    const struct work *work, struct unit_result *found, struct explore_failure *failure,
    struct baton_error *error);

#endif
