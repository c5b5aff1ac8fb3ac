#include "live/live.h"

#include "live/address/announce.h"
#include "live/etcd/store.h"
#include "live/exec/runner_link.h"
#include "live/internal.h"
#include "live/node/session.h"
#include "live/peers/guardian_client.h"
#include "live/peers/peer.h"
#include "live/probe/ping.h"
#include "live/probe/smtp_quit.h"
#include "live/probe/tcp_client.h"
#include "live/windows/lockout.h"

#include <event2/dns.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <utlist.h>

#define LIVE_PATIENCE_MS 2000 /* for children to be reaped, for the log to be written */
#define RESOLV_CONF      "/etc/resolv.conf"

/* An acknowledgement of records where there is no journal. */
struct live_ack {
    world_recorded_fn *done;
    void *arg;
    int64_t seq;
    struct live_ack *prev, *next;
};

/* ---- Clocks, random ------------------------------------------------------------------ */

static int64_t clock_us(clockid_t id)
{
    struct timespec now;

    clock_gettime(id, &now);
    return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

int64_t live_now_us(void)
{
    return clock_us(CLOCK_BOOTTIME);
}

/* In some virtual machines each read of the clock is a slow system call. The reads that watch a
 * policy's time then take longer than the policy, so only its instructions are limited. */
static bool is_clock_slow(void)
{
    for (int attempt = 0; attempt < 5; attempt++) {
        int64_t began_us = live_now_us(), now_us = began_us;

        for (int i = 0; i < 100; i++) {
            now_us = live_now_us();
        }
        if (now_us - began_us < 200) {
            return false;
        }
    }
    return true;
}

static int64_t meter_ns(struct world *world)
{
    struct timespec now;

    if (live_of(world)->patient) {
        return 0;
    }
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

static int64_t live_world_now_ms(struct world *world)
{
    (void)world;
    return live_now_us() / 1000;
}

static int64_t live_world_wall_ms(struct world *world)
{
    (void)world;
    return clock_us(CLOCK_REALTIME) / 1000;
}

static uint64_t live_world_random_number(struct world *world)
{
    uint64_t number = 0;

    (void)world;
    if (getrandom(&number, sizeof number, GRND_NONBLOCK) != (ssize_t)sizeof number) {
        number = (uint64_t)live_now_us() * UINT64_C(0x9e3779b97f4a7c15);
    }
    return number;
}

/* ---- Journal and log ----------------------------------------------------------------- */

static void on_ack(evutil_socket_t fd, short what, void *arg)
{
    struct live *live = arg;
    struct live_ack *due = live->acks, *ack, *next;

    (void)fd;
    (void)what;
    live->acks = NULL;
    DL_FOREACH_SAFE(due, ack, next)
    {
        ack->done(ack->arg, ack->seq, NULL);
        free(ack);
    }
}

/* Without a journal (tests, shadow runs without a state) records count as written. */
static void acknowledge(struct live *live, int64_t seq, world_recorded_fn *done, void *arg)
{
    struct live_ack *ack = calloc(1, sizeof *ack);

    ack->done = done;
    ack->arg = arg;
    ack->seq = seq;
    DL_APPEND(live->acks, ack);
    event_add(live->ack_turn, &(struct timeval){0, 0});
}

/* Records that fail are the group's business; nobody else says the rest. */
static void tell_news(struct live *live)
{
    char text[GROUP_TEXT_MAX];

    if (journal_news(live->journal, text, sizeof text)) {
        log_write(
            live->log,
            &(struct world_log){.level = WORLD_WARNING, .event = "journal", .text = text});
    }
}

static void live_world_record(
    struct world *world, const char *group, const struct group *names,
    const struct group_record *records, int count, world_recorded_fn *done, void *arg)
{
    struct live *live = live_of(world);

    if (live->journal == NULL) {
        acknowledge(live, count > 0 ? records[count - 1].seq : 0, done, arg);
        return;
    }
    journal_record(
        live->journal, group, names, records, count, live_world_now_ms(world),
        live_world_wall_ms(world), done, arg);
}

static void live_world_observe(
    struct world *world, const char *group, const char *node, const char *probe,
    enum group_outcome outcome, int64_t latency_us, const char *detail)
{
    struct live *live = live_of(world);

    if (live->journal != NULL) {
        tell_news(live);
        journal_observe(
            live->journal, group, node, probe, outcome, latency_us, detail,
            live_world_now_ms(world), live_world_wall_ms(world));
    }
}

static void live_world_log_line(struct world *world, const struct world_log *line)
{
    log_write(live_of(world)->log, line);
}

/* ---- What the kinds ask for ---------------------------------------------------------- */

struct event_base *live_base(struct live *live)
{
    return live->base;
}

const struct config *live_config(struct live *live)
{
    return live->config;
}

struct live_curl *live_curl(struct live *live)
{
    return live->curl;
}

struct children *live_children(struct live *live)
{
    return live->children;
}

struct sessions *live_sessions(struct live *live)
{
    return live->sessions;
}

struct smtp_quits *live_smtp_quits(struct live *live)
{
    return live->smtp_quits;
}

struct lockout *live_lockout(struct live *live)
{
    return live->lockout;
}

int64_t live_wall_ms(struct live *live)
{
    return live->world.ops->wall_ms(&live->world);
}

struct announcer *live_announcer(struct live *live)
{
    return live->announcer;
}

const struct hooks_user *live_hooks_user(struct live *live)
{
    return &live->hooks_user;
}

struct runner_link *live_runner(struct live *live)
{
    return live->runner;
}

struct world *live_world(struct live *live)
{
    return &live->world;
}

/* When the files were written that the machine's names are in. */
static void look_at_names(struct live_names *names)
{
    static const char *const files[] = {"/etc/hosts", RESOLV_CONF};
    struct stat info;
    size_t i;

    memset(names, 0, sizeof *names);
    for (i = 0; i < sizeof files / sizeof files[0]; i++) {
        if (stat(files[i], &info) == 0) {
            names->file[i].inode = info.st_ino;
            names->file[i].size = info.st_size;
            names->file[i].changed = info.st_ctim;
        }
    }
}

/* libevent reads them once; over months a name server or an address is another one. */
static void read_names_anew(struct live *live)
{
    struct live_names now;

    look_at_names(&now);
    if (memcmp(&now, &live->names, sizeof now) == 0) {
        return;
    }
    live->names = now;
    evdns_base_clear_host_addresses(live->dns);
    evdns_base_clear_nameservers_and_suspend(live->dns);
    evdns_base_search_clear(live->dns);
    evdns_base_resolv_conf_parse(live->dns, DNS_OPTIONS_ALL, RESOLV_CONF);
    evdns_base_resume(live->dns);
}

/* Made when first needed: most configurations hold addresses only. NULL: no resolver. */
struct evdns_base *live_dns(struct live *live)
{
    if (live->dns != NULL) {
        read_names_anew(live);
        return live->dns;
    }
    look_at_names(&live->names);
    live->dns = evdns_base_new(
        live->base, EVDNS_BASE_INITIALIZE_NAMESERVERS | EVDNS_BASE_DISABLE_WHEN_INACTIVE);
    if (live->dns == NULL) {
        live->dns = evdns_base_new(live->base, EVDNS_BASE_DISABLE_WHEN_INACTIVE);
        if (live->dns != NULL) {
            evdns_base_load_hosts(live->dns, "/etc/hosts");
        }
    }
    return live->dns;
}

const struct config_node *live_node(struct live *live, const char *group, const char *name)
{
    return config_find_node(config_find_group(live->config, group), name);
}

/* ---- Birth and death ----------------------------------------------------------------- */

static const struct world_ops live_ops = {
    .now_ms = live_world_now_ms,
    .meter_ns = meter_ns,
    .wall_ms = live_world_wall_ms,
    .random = live_world_random_number,
    .start = request_start,
    .cancel = request_cancel,
    .record = live_world_record,
    .observe = live_world_observe,
    .log = live_world_log_line,
};

enum baton_err live_new(
    const struct live_setup *setup, struct world **out, struct baton_error *error)
{
    struct live *live = calloc(1, sizeof *live);
    const struct config *config = setup->config;
    enum baton_err err;

    live->world.ops = &live_ops;
    live->base = setup->base;
    live->journal = setup->journal;
    live->patient = setup->patient || is_clock_slow();
    live->config = config;
    live->ack_turn = event_new(live->base, -1, 0, on_ack, live);
    live->children = children_new(live->base);
    live->announcer = announcer_new(live->base);
    live->smtp_quits = smtp_quits_new(live->base);
    live->lockout = lockout_new(
        setup->state_directory != NULL ? setup->state_directory : config->state_directory);
    signal(SIGPIPE, SIG_IGN); /* a reader that has gone is an error of write, not our end */
    err = log_new(
        config->log_to, (enum world_level)config->log_level, STDERR_FILENO, &live->log, error);
    if (err != BATON_OK) {
        goto out;
    }
    /* Root can become whom it likes. */
    live->runner =
        runner_link_new(setup->runner, geteuid() != 0 ? getenv("BATON_RUNNER_SOCKET") : NULL);
    err = hooks_user_find(config->hooks_user, live->runner != NULL, &live->hooks_user, error);
    if (err != BATON_OK) {
        goto out;
    }
    err = live_curl_new(live->base, &live->curl, error);
    if (err != BATON_OK) {
        goto out;
    }
    live->sessions = sessions_new(live);
    *out = &live->world;
    return BATON_OK;
out:
    live_free(&live->world);
    return err;
}

void live_free(struct world *world)
{
    struct live *live = world != NULL ? live_of(world) : NULL;
    struct live_ack *ack, *ack_next;

    if (live == NULL) {
        return;
    }
    /* The oldest first: one that made others cancels them itself. */
    while (live->requests != NULL) {
        request_cancel(world, live->requests->id);
    }
    DL_FOREACH_SAFE(live->acks, ack, ack_next)
    {
        DL_DELETE(live->acks, ack);
        free(ack);
    }
    event_free(live->ack_turn);
    guardian_link_free(live->guard);
    peer_listener_free(live->listener);
    store_free(live->store);
    sessions_free(live->sessions);
    lockout_free(live->lockout);
    children_free(live->children, LIVE_PATIENCE_MS);
    announcer_free(live->announcer);
    smtp_quits_free(live->smtp_quits, LIVE_PATIENCE_MS);
    pinger_free(live->pinger);
    live_curl_free(live->curl);
    if (live->dns != NULL) {
        evdns_base_free(live->dns, 0);
    }
    runner_link_free(live->runner);
    log_free(live->log, LIVE_PATIENCE_MS);
    free(live);
}

bool live_can_run_hooks_as(struct world *world, const char *user)
{
    const struct live *live = live_of(world);
    struct hooks_user wanted;
    struct baton_error error;

    return hooks_user_find(user, live->runner != NULL, &wanted, &error) == BATON_OK &&
           (live->runner == NULL || wanted.uid == live->hooks_user.uid);
}

void live_set_config(struct world *world, const struct config *config)
{
    struct live *live = live_of(world);
    struct baton_error error = {0};

    live->config = config;
    log_set_level(live->log, (enum world_level)config->log_level);
    sessions_reload(live->sessions);
    if (live->guard != NULL && config->peers != NULL) {
        guardian_link_send(live->guard);
    }
    if (live->listener != NULL) {
        peer_listener_reload(live->listener);
    }
    if (hooks_user_find(config->hooks_user, live->runner != NULL, &live->hooks_user, &error) !=
        BATON_OK) {
        live_world_log_line(
            world,
            &(struct world_log){.level = WORLD_ALERT, .event = "config", .text = error.text});
    }
}
