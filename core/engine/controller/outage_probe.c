/* What a move costs the clients, seen as one of them would: connections to where they come, again
 * and again, and the longest time without an answer.
 *
 * One begins every 25 ms, whether those before it have ended or not: who waits for one that got
 * lost sees the service come back a second late. They count in the order in which they began. */
#include "internal.h"

#include <string.h>

#define METER_EACH_MS 25
#define METER_MS      1000 /* for one connection and its greeting */

static void meter_beat(void *arg, uint64_t request, const struct world_result *result);

/* The ones that began first, as far as they have ended. */
static void count_answers(struct outage_probe *m)
{
    while (m->n_asks > 0 && m->ask[m->first].over) {
        const struct meter_ask *ask = &m->ask[m->first];

        if (!ask->answered) {
            m->gap = true;
        } else {
            if (m->gap && ask->ended_ms - m->good_ms > m->longest_ms) {
                m->longest_ms = ask->ended_ms - m->good_ms;
            }
            m->gap = false;
            m->answered = true;
            m->good_ms = ask->ended_ms > m->good_ms ? ask->ended_ms : m->good_ms;
            m->good_began_ms = ask->began_ms;
        }
        m->first = (m->first + 1) % METER_ASKS;
        m->n_asks--;
    }
}

static void meter_ended(void *arg, uint64_t request, const struct world_result *result)
{
    struct meter_ask *ask = arg;
    struct controller *c = ask->controller;
    int64_t good_ms = c->drill.outage_probe.good_began_ms;

    (void)request;
    ask->request = 0;
    ask->over = true;
    ask->answered = result->outcome == WORLD_OK;
    ask->ended_ms = world_now_ms(c->world);
    count_answers(&c->drill.outage_probe);
    if (c->drill.outage_probe.good_began_ms != good_ms) {
        drill_answered(c);
    }
}

static void ask_as_client(struct controller *c)
{
    struct outage_probe *m = &c->drill.outage_probe;
    struct world_request request = {.kind = WORLD_TCP, .timeout_ms = METER_MS};
    struct meter_ask *next = &m->ask[(m->first + m->n_asks) % METER_ASKS];

    if (m->n_asks == METER_ASKS) {
        return;
    }
    m->n_asks++;
    *next = (struct meter_ask){.controller = c, .began_ms = world_now_ms(c->world)};
    request.group = c->group->name;
    request.u.tcp.host = m->front.host;
    request.u.tcp.port = m->front.port;
    request.u.tcp.expect = m->front.expect[0] != '\0' ? m->front.expect : NULL;
    next->request = world_start(c->world, &request, meter_ended, next);
}

static void meter_arm(struct controller *c)
{
    struct world_request wait = {.kind = WORLD_SLEEP, .timeout_ms = METER_EACH_MS};

    c->drill.outage_probe.timer = world_start(c->world, &wait, meter_beat, c);
}

static void meter_beat(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;

    (void)request;
    (void)result;
    meter_arm(c);
    ask_as_client(c);
}

void outage_probe_begin(struct controller *c)
{
    const struct policy_client_endpoint *front = policy_client_endpoint(c->policy);
    struct outage_probe *m = &c->drill.outage_probe;

    outage_probe_end(c);
    memset(m, 0, sizeof *m);
    m->good_ms = world_now_ms(c->world);
    if (front != NULL) {
        m->on = true;
        m->front = *front;
        meter_arm(c);
        ask_as_client(c);
    }
}

/* Those that are still under way began no later than the last that was counted, or nothing answers
 * any more. */
void outage_probe_end(struct controller *c)
{
    struct outage_probe *m = &c->drill.outage_probe;
    int i;

    if (!m->on) {
        return;
    }
    m->on = false;
    world_cancel(c->world, m->timer);
    for (i = 0; i < METER_ASKS; i++) {
        if (m->ask[i].request != 0) {
            world_cancel(c->world, m->ask[i].request);
        }
    }
    if (m->gap && world_now_ms(c->world) - m->good_ms > m->longest_ms) {
        m->longest_ms = world_now_ms(c->world) - m->good_ms;
    }
    m->n_asks = 0;
}
