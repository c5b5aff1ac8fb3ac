/* Hashes all state that determines the world's future. Times are relative to the current time. */
#include "base/text.h"
#include "sim/world/internal.h"

#include <string.h>

uint64_t digest_mix(uint64_t hash, uint64_t value)
{
    hash ^= value;
    hash *= 0xff51afd7ed558ccdu;
    hash ^= hash >> 32;
    hash *= 0xc4ceb9fe1a85ec53u;
    return hash ^ (hash >> 29);
}

uint64_t digest_mix_text(uint64_t hash, const char *text)
{
    return digest_mix(text_hash(hash, text), 1);
}

static uint64_t digest_mix_double(uint64_t hash, double value)
{
    uint64_t bits;

    memcpy(&bits, &value, sizeof bits);
    return digest_mix(hash, bits);
}

static uint64_t hash_clock(uint64_t hash, const struct sim *sim, int node, double drift_ppm)
{
    int64_t ahead_ms = model_wall_ms(sim, node) - sim->wall_ms - sim->now_ms;

    return digest_mix_double(digest_mix(hash, (uint64_t)ahead_ms), drift_ppm);
}

/* Hashes why the node serves, because that decides the blame for a later split brain. */
static uint64_t hash_serving_cause(uint64_t hash, const struct sim *sim, int node)
{
    const struct sim_inside *inside = sim->inside;
    int64_t ago_ms = availability_unnoticed_ms(sim, node);

    hash = digest_mix(
        hash, ago_ms >= 0 ? (uint64_t)ago_ms << 2 | 2 : inside->cause[node] == SERVE_BY_COMMAND);
    for (int i = 0; i < node; i++) {
        if (inside->blamed[node][i] && inside->had_resources[node] && inside->had_resources[i]) {
            hash = digest_mix(hash, (uint64_t)i + 1);
        }
    }
    return hash;
}

static uint64_t hash_lifecycle(
    uint64_t hash, const struct sim *sim, const struct sim_resource *resource)
{
    hash = digest_mix(
        hash, (uint64_t)resource->job << 8 | (uint64_t)resource->manual << 16 |
                  (uint64_t)resource->auto_restart << 19 | (uint64_t)resource->was_up << 20 |
                  (uint64_t)resource->copy << 24 |
                  (uint64_t)(resource->orphaned | resource->outside << 1 |
                             resource->survives_stop << 2 | resource->survives_kill << 3 |
                             resource->loops << 4 | resource->status_hangs << 5 |
                             resource->uninstalled << 6 | resource->status_is_blind << 7));
    if (resource->restarted_ms > sim->now_ms) {
        hash = digest_mix(hash, (uint64_t)(resource->restarted_ms - sim->now_ms));
    }
    if (resource->job != SIM_JOB_NONE) {
        hash = digest_mix(hash, resource->restarted_ms != 0);
        hash = digest_mix(hash, (uint64_t)(resource->job_ms - sim->now_ms));
    }
    if ((resource->start_ms | resource->stop_ms | resource->queue_ms) != 0) {
        hash = digest_mix(hash, (uint64_t)resource->start_ms << 32 | (uint64_t)resource->stop_ms);
        hash = digest_mix(hash, (uint64_t)resource->queue_ms);
    }
    return hash;
}

/* An ending that no report shows must not tell two states apart. */
static uint64_t hash_ending(const struct sim *sim, int node, const struct sim_resource *resource)
{
    bool is_shown =
        sim_is_service_resource(resource->name) && report_shows_ending(sim, node, resource);

    return is_shown || resource->ending == SIM_ENDING_UNNOTICED ? resource->ending : 0;
}

/* Hashes a node. The result does not depend on the order in which its resources were created. */
static uint64_t hash_node(uint64_t hash, const struct sim *sim, int at)
{
    const struct sim_node *node = &sim->node[at];
    uint64_t resources = 0;

    hash = digest_mix(
        hash,
        (uint64_t)(node->on | node->hung << 1 | node->disk_hangs << 8 | node->locked << 9 |
                   node->disk_full << 10 | node->delays_writes << 11 | node->dirty << 12 |
                   node->excused << 13 | node->stopped_at_shutdown << 14 | node->reboots << 15 |
                   node->share_cut << 16 | node->arp_reply_lost << 17 | node->hides_ports << 18 |
                   node->ports_occupied << 19 | node->has_permit << 20 |
                   (node->noted_boot > node->boots) << 21 | node->packages_locked << 22 |
                   node->reloaded << 23 | node->lacks_files << 24 | node->blocks_login << 25 |
                   node->lacks_carrier << 26 | node->unmounted << 27 | node->ports_exhausted << 28 |
                   node->loses_events << 29) |
            (uint64_t)node->share << 2 |
            (uint64_t)(node->is_firewalled | node->lacks_resolver << 1 | node->lacks_tables << 2 |
                       node->lacks_mailbox << 3 | node->bans_baton << 4 | node->filters_baton << 5)
                << 40);
    if (node->disk_write_ms != 0 || node->share_write_ms != 0) {
        hash =
            digest_mix(hash, (uint64_t)node->disk_write_ms << 32 | (uint64_t)node->share_write_ms);
    }
    if (node->mail.blocked != 0 || node->mail.deferred != 0) {
        hash = digest_mix(
            hash, (uint64_t)node->mail.blocked << 32 | (uint64_t)node->mail.deferred << 1 |
                      node->mail.is_failing);
    }
    if (node->fence.is_misdirected || node->fence.delay_ms != 0) {
        hash = digest_mix(hash, (uint64_t)node->fence.other_off_ms);
        hash = digest_mix(hash, (uint64_t)node->fence.delay_ms << 1 | node->fence.is_misdirected);
    }
    if (node->fence.has_migrated) {
        hash = digest_mix(hash, (uint64_t)node->resumes_ms << 1 | node->fence.is_at_old_host);
    }
    if (node->shuts_down || node->reboots) {
        hash = digest_mix(
            hash, node->off_ms == GROUP_NEVER_MS ? 1 : (uint64_t)(node->off_ms - sim->now_ms) << 1);
    }
    if (node->upgrade_ms > sim->now_ms) {
        hash = digest_mix(hash, (uint64_t)(node->upgrade_ms - sim->now_ms));
    }
    if (node->old.exists) {
        hash = digest_mix(hash, 2 | (uint64_t)node->old.serves);
    }
    hash = hash_clock(hash, sim, at, node->drift_ppm);
    hash = watcher_hash(hash_serving_cause(hash, sim, at), sim, at);
    for (int i = 0; i < node->n_resources; i++) {
        const struct sim_resource *resource = &node->resource[i];
        uint64_t need =
            resource->needed > 0 ? (uint64_t)(resource->need << 8 | resource->needed) : 0;

        resources += digest_mix(
            hash_lifecycle(
                digest_mix_text(2 + (uint64_t)resource->version + (need << 32), resource->name),
                sim, resource),
            (uint64_t)(resource->up | resource->hung << 1 | resource->crashed << 2 |
                       resource->keeps_up << 3 | resource->keeps_down << 4 | resource->slow << 5 |
                       resource->broken << 6 | resource->jammed << 7 |
                       resource->lacks_backend << 8 | resource->missed_backend << 9 |
                       resource->refuses_mail << 10 | resource->greylists << 11) |
                hash_ending(sim, at, resource) << 12);
    }
    return digest_mix(hash, resources);
}

static uint64_t hash_links(uint64_t hash, const struct sim *sim, bool *lossy)
{
    for (int from = 0; from < SIM_NODE + sim->n_nodes; from++) {
        for (int to = 0; to < SIM_NODE + sim->n_nodes; to++) {
            const struct sim_link *link = &sim->link[from][to];

            if (link->cut || link->loss > 0 || link->delay_ms != 0) {
                hash = digest_mix(hash, (uint64_t)(from * SIM_PLACES + to) << 1 | link->cut);
                hash = digest_mix(digest_mix_double(hash, link->loss), (uint64_t)link->delay_ms);
                *lossy = *lossy || (link->loss > 0 && link->loss < 1);
            }
        }
    }
    return hash;
}

static uint64_t hash_faults(uint64_t hash, const struct sim *sim)
{
    for (int i = 0; i < sim->n_injected; i++) {
        const struct sim_injected_fault *injected = &sim->injected_faults[i];

        hash = digest_mix(digest_mix_text(hash, injected->effect), (uint64_t)injected->kind);
        hash = digest_mix(hash, (uint64_t)(injected->node + 1) << 32 | (uint64_t)injected->times);
        hash = digest_mix(hash, (uint64_t)injected->ms);
    }
    return hash;
}

/* Hashes a response without the numbers of "started=N", which only count past events. */
static uint64_t hash_output(uint64_t hash, const char *out)
{
    static const char counter[] = "started=";
    const char *found;

    while ((found = strstr(out, counter)) != NULL) {
        for (; out < found; out++) {
            hash = digest_mix(hash, (unsigned char)*out);
        }
        out += sizeof counter - 1;
        out += strspn(out, "0123456789");
    }
    return digest_mix_text(hash, out);
}

static uint64_t hash_event(const struct sim *sim, const struct event *event)
{
    uint64_t hash = digest_mix(
        3, event->kind | (uint64_t)event->phase << 8 | (uint64_t)event->op << 16 |
               (uint64_t)event->injected << 24);

    /* how long a probe's connection has been open does not affect the hash */
    if (event->phase == PHASE_WAIT && event->keeps_open) {
        return digest_mix(
            event->payload != NULL ? digest_mix_text(hash, event->payload->action) : hash,
            (uint64_t)event->value << 16 | (uint64_t)event->instance << 8 | (uint64_t)event->node);
    }
    hash = digest_mix(hash, (uint64_t)(event->at_ms - sim->now_ms));
    hash = digest_mix(hash, (uint64_t)event->instance << 48 | (uint64_t)(event->late_ms));
    hash = digest_mix(
        hash, (uint64_t)(event->node + 1) | (uint64_t)(event->to + 1) << 8 |
                  (uint64_t)event->effect << 16 | (uint64_t)event->deferred << 17 |
                  (uint64_t)event->parked << 18 | (uint64_t)event->lost << 19 |
                  (uint64_t)event->applied << 20 | (uint64_t)(event->u.done != NULL) << 21);
    if (event->kind != EVENT_SLEEP && event->kind != EVENT_RECORD) {
        hash = digest_mix(hash, (uint64_t)(event->deadline_ms - sim->now_ms));
    }
    if (expiry_is_outdated(sim, event)) {
        hash = digest_mix(hash, 1);
    }
    if (event->phase == PHASE_RESPOND || event->kind == EVENT_PROBE) {
        hash = digest_mix(hash, (uint64_t)event->end << 16 | (uint16_t)event->code);
    }
    if (event->kind >= EVENT_STORE) {
        hash = store_digest_mix_request(hash, sim, event);
    }
    if (event->payload != NULL && event->payload->out != NULL) {
        hash = hash_output(hash, event->payload->out);
    }
    return event->payload != NULL ? digest_mix_text(hash, event->payload->action) : hash;
}

/* For each floating address, the hash includes only the node that added it last, not the times. */
uint64_t sim_hash_state(const struct sim *sim)
{
    const struct sim_instance *controller = &sim->instance[0];
    uint64_t hash = 4, events = 0;
    bool lossy = false;

    for (int i = 0; i < sim->n_nodes; i++) {
        hash = hash_node(hash, sim, i);
    }
    hash = hash_links(hash, sim, &lossy);
    hash = hash_faults(hash, sim);
    hash = hash_clock(hash, sim, GROUP_NOBODY, sim->drift_ppm);
    for (int i = 0; i < sim->n_addresses; i++) {
        const struct sim_address *address = &sim->address[i];

        hash = digest_mix(
            hash, (uint64_t)(availability_address_holder(sim, address) + 1) |
                      (uint64_t)address->stolen << 8 | (uint64_t)address->will_miss << 9 |
                      (uint64_t)address->missed << 10);
    }
    hash = digest_mix(
        hash,
        (uint64_t)controller->hung << 8 | (uint64_t)controller->disk_full << 9 |
            (uint64_t)sim->veto << 10 | (uint64_t)controller->killed << 11 |
            (uint64_t)(sim->unsafe.at_ms >= 0) << 12 | (uint64_t)sim->fence_is_blind << 13 |
            (uint64_t)sim->data.is_local << 14 | (uint64_t)sim->data.was_shown << 15 |
            (uint64_t)sim->fence << 16 | (uint64_t)sim->sessions.are_open << 32 |
            (uint64_t)sim->sessions.are_too_many << 33 | (uint64_t)sim->sessions.are_idle << 34 |
            (uint64_t)sim->sessions.are_downloads << 35 | (uint64_t)sim->sessions.are_forked << 36 |
            (uint64_t)sim->sessions.are_refused << 37 | (uint64_t)sim->has_local_queue << 40);
    if (sim->shared) {
        const struct sim_instance *second = &sim->instance[SIM_CONTROLLER2];

        hash = digest_mix(
            hash, (uint64_t)sim->controller_place << 2 | second->hung << 1 | second->killed);
    }
    hash = store_digest_mix_state(hash, sim);
    if (lossy) {
        hash = digest_mix(hash, sim->inside->loss_state);
    }
    for (int i = 0; i < sim->queue->n_events; i++) {
        if (sim->queue->event[i].phase != PHASE_FREE) {
            events += hash_event(sim, &sim->queue->event[i]);
        }
    }
    return digest_mix(hash, events);
}
