/* The groups of a configuration with their policies and a live world, for commands that look at
 * the nodes themselves, without a daemon: `baton preflight`, `cluster` and `support`.
 *
 * Nothing is written to the state directory: what a transport keeps for itself goes to a folder of
 * this run alone, which goes with it.
 */
#ifndef BATON_CLI_CONTEXT_H
#define BATON_CLI_CONTEXT_H

#include "baton.h"

#include "config/config.h"
#include "engine/policy/policy.h"
#include "engine/world_proxy.h"

#include <sys/types.h>

struct event;
struct event_base;

#define GROUND_CONFIG "/etc/baton/baton.xml"

struct ground_group {
    const struct config_group *config;
    struct site site;
    struct policy *policy;
    struct group *state; /* the policy wants one to look at: nothing is known in it */
    int self;            /* among peers: the one node that can be entered; else GROUP_NOBODY */
};

struct ground {
    struct config *config;
    char *state; /* the configured state directory */
    char folder[64];
    struct event_base *base;
    struct event *signals[2], *tick;
    struct world_front front; /* a command may put itself in front of the live world */
    struct world *world;
    bool stopped; /* by a signal */
    int n_groups;
    struct ground_group *group;
};

/* `name` NULL: all groups that are enabled, and among peers ours. `ground` is for ground_close also
 * where it fails. */
enum baton_err ground_open(
    struct ground *ground, const char *file, const char *name, struct baton_error *error);
void ground_close(struct ground *ground);

/* Who batond is, for root who acts in its place: its ssh keys and known hosts are those that count.
 * Where the configuration names no user it is the owner of the state directory. */
void ground_name_user(struct config *config);

/* Wait for something to happen; not for ever, so that progress can be drawn. */
void ground_turn(struct ground *ground);

/* What batond answers to "status", where it runs; else NULL, and nothing is printed. `uid`: NULL,
 * or whose process it is. */
json_t *ground_status(const struct args *args, const struct config *config, uid_t *uid);

#endif
