/* What live.c and request.c share. */
#ifndef BATON_LIVE_INTERNAL_H
#define BATON_LIVE_INTERNAL_H

#include "live/exec/child.h"
#include "live/exec/hooks.h"
#include "live/log.h"
#include "live/request.h"

#include <sys/types.h>
#include <time.h>

struct live_ack;
struct guardian_link;
struct peer_listener;
struct pinger;
struct store;
struct lockout;

struct live_names { /* /etc/hosts and /etc/resolv.conf, as they were read; compared as bytes */
    struct {
        ino_t inode;
        off_t size;
        struct timespec changed;
    } file[2];
};

struct live {
    struct world world; /* first: a struct world * is a struct live * */
    struct event_base *base;
    struct journal *journal;
    const struct config *config;
    bool patient;
    struct live_request *requests;
    uint64_t last_id;
    struct live_curl *curl;
    struct evdns_base *dns;
    struct live_names names;
    struct children *children;
    struct sessions *sessions;
    struct lockout *lockout;
    struct announcer *announcer;
    struct smtp_quits *smtp_quits;
    struct pinger *pinger; /* NULL: not needed yet */
    struct log *log;
    struct hooks_user hooks_user;
    struct runner_link *runner;     /* NULL: there is none */
    struct guardian_link *guard;    /* NULL: not needed yet */
    struct peer_listener *listener; /* likewise */
    struct store *store;            /* likewise */
    struct live_ack *acks;
    struct event *ack_turn;
};

static inline struct live *live_of(struct world *world)
{
    return (struct live *)world;
}

/* request.c: world_ops.start and .cancel. */
uint64_t request_start(
    struct world *world, const struct world_request *wanted, world_done_fn *done, void *arg);
void request_cancel(struct world *world, uint64_t id);

#endif
