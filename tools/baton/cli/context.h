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

#define CONTEXT_CONFIG "/etc/baton/baton.xml"

struct context_group {
    const struct config_group *config;
    struct site site;
    struct policy *policy;
    struct group *state; /* the policy wants one to look at: nothing is known in it */
    int self;            /* among peers: the one node that can be entered; else GROUP_NOBODY */
};

struct context {
    struct config *config;
    char *state; /* the configured state directory */
    char folder[64];
    struct event_base *base;
    struct event *signals[2], *tick;
    struct world_proxy front; /* a command may put itself in front of the live world */
    struct world *world;
    bool stopped; /* by a signal */
    int n_groups;
    struct context_group *group;
};

/* `name` NULL: all groups that are enabled, and among peers ours. `context` is for context_close
 * also where it fails. */
enum baton_err context_open(
    struct context *context, const char *file, const char *name, struct baton_error *error);
/* The same without any group, for requests to the nodes. */
enum baton_err context_open_world(
    struct context *context, const char *file, struct baton_error *error);
void context_close(struct context *context);

/* Who batond is, for root who acts in its place: its ssh keys and known hosts are those that count.
 * Where the configuration names no user it is the owner of the state directory. */
void context_name_user(struct config *config);

/* Wait for something to happen; not for ever, so that progress can be drawn. */
void context_turn(struct context *context);

/* What batond answers to "status", where it runs; else NULL, and nothing is printed. `uid`: NULL,
 * or whose process it is. */
json_t *context_status(const struct args *args, const struct config *config, uid_t *uid);

#endif
