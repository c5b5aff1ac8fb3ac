/* The part of the digest that there is among peers only. Numbers of leases, revisions and tokens
 * rise or are drawn; what counts is which of them are the same. */
#include "internal.h"

static uint64_t mix_member(uint64_t hash, const struct group_member *member)
{
    int i;

    hash = digest_mix(
        hash, (uint64_t)member->state | (uint64_t)member->running << 8 |
                  (uint64_t)member->healthy << 16 | (uint64_t)member->rests << 24 |
                  (uint64_t)(member->request.id != 0) << 25 |
                  (uint64_t)(member->reply.id != 0) << 26 | (uint64_t)member->blocked << 32);
    hash = digest_mix(digest_mix_text(hash, member->health_why), member->policy);
    for (i = 0; i < GROUP_RESOURCES_MAX && member->resource[i] != GROUP_RESOURCE_UNKNOWN; i++) {
        hash = digest_mix(hash, member->resource[i]);
    }
    for (i = 0; i < member->n_probes; i++) {
        const struct group_member_probe *probe = &member->probe[i];

        hash = digest_mix(
            hash, (uint64_t)probe->status | (uint64_t)probe->last << 8 |
                      (uint64_t)probe->resting << 16 | (uint64_t)(unsigned)probe->run << 32);
        hash = digest_mix_double(hash, probe->value);
    }
    return hash;
}

/* Without what is drawn, rises for ever, or is only said to people. */
static uint64_t digest_of_value(struct kv_value *value)
{
    const struct kv_baton *baton = kv_as(value, KV_BATON);
    const struct kv_command *wanted = kv_as(value, KV_COMMAND);
    const struct lease_answer *answer = kv_as(value, KV_ANSWER);
    const struct kv_pause *pause = kv_as(value, KV_PAUSE);
    uint64_t hash;

    if (value == NULL || value->digest != 0) {
        return value != NULL ? value->digest : 0;
    }
    hash = digest_mix(6, value->kind);
    if (baton != NULL) {
        hash = digest_mix_text(hash, baton->owner);
        hash = digest_mix(hash, (uint64_t)baton->epoch << 16 | baton->how << 1 | baton->passed);
    } else if (wanted != NULL) {
        hash = digest_mix_text(hash, wanted->node);
        hash = digest_mix(hash, wanted->command.command << 1 | wanted->command.force);
    } else if (answer != NULL || pause != NULL) {
        hash = digest_mix(hash, answer != NULL ? answer->refused : pause->paused);
    } else if (value->kind == KV_MEMBER) {
        hash = mix_member(hash, kv_as(value, KV_MEMBER));
    } else {
        hash = digest_mix_text(hash, value->bytes);
    }
    return value->digest = hash;
}

/* Who made it, whether that one can take it up again, and how long it lasts. */
uint64_t sim_name_lease(const void *arg, int64_t id)
{
    const struct sim *sim = arg;
    const struct store_lease *lease = sim_store_lease(&sim->store->now, id);

    if (lease == NULL) {
        return id != 0;
    }
    return (uint64_t)(lease->until_ms > sim->now_ms ? lease->until_ms - sim->now_ms : 0) << 16 |
           (uint64_t)lease->instance << 8 | 2 |
           (lease->machine == sim_machine(sim, sim->instance[lease->instance].place));
}

/* Which keys have changed since. */
uint64_t sim_name_revision(const void *arg, int64_t revision)
{
    const struct store_content *now = &((const struct sim *)arg)->store->now;
    uint64_t name = 2;

    if (revision == 0 || revision > now->revision) {
        return revision != 0;
    }
    for (int i = 0; i < now->n_pairs; i++) {
        name = name * 2 + (now->pair[i]->revision > revision);
    }
    return name;
}

static uint64_t mix_pair(uint64_t hash, const struct sim *sim, const struct kv_pair *pair)
{
    hash = digest_mix(digest_mix_text(hash, pair->key), digest_of_value(pair->value));
    return digest_mix(hash, sim_name_lease(sim, pair->lease));
}

/* What members said in the backup is left out: each says it anew within seconds. */
static uint64_t mix_store(uint64_t hash, const struct sim *sim)
{
    const struct sim_store *store = sim->store;
    uint64_t leases = (uint64_t)store->struck << 1 | store->lost;

    for (int i = 0; i < store->now.n_pairs; i++) {
        if (store->now.pair[i]->value != NULL) {
            hash = mix_pair(hash, sim, store->now.pair[i]);
        }
    }
    for (int i = 0; i < store->backup.n_pairs; i++) {
        const struct kv_pair *pair = store->backup.pair[i];

        if (pair->value != NULL && pair->value->kind != KV_MEMBER) {
            hash = mix_pair(hash, sim, pair);
        }
    }
    for (int i = 0; i < store->now.n_leases; i++) {
        leases += digest_mix(5, sim_name_lease(sim, store->now.lease[i].id));
    }
    return digest_mix(hash, leases);
}

static uint64_t mix_call(uint64_t hash, const struct sim *sim, const struct event_more *more)
{
    const struct kv_answer *answer = &more->answer;

    hash = digest_mix(hash, sim_name_lease(sim, more->call->lease) << 1 | more->call->keys_only);
    for (int i = 0; i < more->call->n_steps; i++) {
        const struct kv_step *step = &more->call->step[i];
        bool of_lease = step->op == KV_IF_LEASE || step->op == KV_PUT || step->op == KV_REBIND;

        hash =
            digest_mix(digest_mix_text(hash, step->key), digest_of_value(step->value) + step->op);
        hash = digest_mix(hash, (of_lease ? sim_name_lease : sim_name_revision)(sim, step->number));
    }
    hash = digest_mix(hash, sim_name_revision(sim, answer->revision));
    hash = digest_mix(
        hash, (uint64_t)answer->ttl_s << 3 | (answer->term == sim->store->term) << 2 |
                  answer->done << 1 | answer->no_lease);
    for (int i = 0; i < answer->n_pairs; i++) {
        hash = mix_pair(hash, sim, answer->pair[i]);
    }
    return hash;
}

static uint64_t mix_fencing_token(
    uint64_t hash, const struct sim *sim, const struct world_fencing_token *fencing_token)
{
    int i = 0;

    while (i < sim->n_nodes && (sim->node[i].fencing_token.epoch != fencing_token->epoch ||
                                sim->node[i].fencing_token.token != fencing_token->token)) {
        i++;
    }
    return fencing_token->epoch == 0
               ? hash
               : digest_mix(hash, (uint64_t)fencing_token->epoch << 8 | (uint64_t)i);
}

uint64_t peers_digest_mix(uint64_t hash, const struct sim *sim)
{
    int i;

    for (i = 0; i < sim->n_nodes; i++) {
        hash = mix_fencing_token(hash, sim, &sim->node[i].fencing_token);
    }
    for (i = 0; sim->peers && i < sim->n_nodes; i++) {
        const struct sim_instance *instance = &sim->instance[1 + i];
        const struct sim_guard *guard = &sim->inside->guard[i];

        hash = digest_mix(
            hash, instance->hung | (uint64_t)instance->stopped << 1 |
                      (uint64_t)instance->killed << 2 | (uint64_t)instance->disk_full << 3 |
                      (uint64_t)guard->there << 4 | (uint64_t)guard->armed << 5 |
                      (uint64_t)guard->firing << 6 | (uint64_t)guard->woken << 7 |
                      (uint64_t)guard->killed << 8 | (uint64_t)guard->kills << 9 |
                      (uint64_t)guard->failed << 10);
    }
    return mix_store(hash, sim);
}

uint64_t peers_digest_mix_event(uint64_t hash, const struct sim *sim, const struct event *event)
{
    const struct event_more *more = event->more;

    if (event->kind == EVENT_EXPIRE) {
        return digest_mix(hash, sim_name_lease(sim, event->value));
    }
    if (event->kind == EVENT_GUARD) {
        hash = digest_mix(
            hash, (uint64_t)(event->value - model_clock_ms(sim, event->instance - 1, sim->now_ms)));
    }
    if (more == NULL) {
        return hash;
    }
    hash = mix_fencing_token(hash, sim, &more->fencing_token);
    if (more->call != NULL) {
        hash = mix_call(hash, sim, more);
    }
    if (more->talk != NULL) {
        hash = digest_mix_text(hash, more->talk->owner);
        hash = digest_mix(hash, (uint64_t)more->talk->epoch << 1 | more->talk->asked);
        hash = digest_mix(hash, (uint64_t)more->talk->consent_ms);
    }
    return hash;
}
