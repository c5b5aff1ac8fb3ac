/* Records on their way to two places: the journal of this controller, and the store, where the next
 * one finds what they say. Done is what both have. */
#include "internal.h"

#include "base/memory.h"

#include <string.h>
#include <utlist.h>

#define KEEP_TIMEOUT_MS 2000
#define KEEP_AGAIN_MS   100

static void keep_member_memory(struct pool_member *member);

static bool keep_is_open(const struct pool_member *member)
{
    return member->memory != NULL;
}

/* ---- Both have it -------------------------------------------------------------------------- */

/* In the order of the calls. What is told may bring new records. */
static void settle(struct pool_member *member)
{
    struct pool_job *job;

    while ((job = member->jobs) != NULL && (job->refused || job->written)) {
        struct pool_job ended = *job;
        bool waits = job->written && job->seq > member->seq;

        if (waits && keep_is_open(member)) {
            return;
        }
        if (waits) {
            ended.refused = true;
            baton_fail(
                &ended.error, BATON_REFUSED, "group %s is another controller's now",
                pool_group_of(member)->group);
        }
        DL_DELETE(member->jobs, job);
        memory_free(job);
        ended.done(ended.arg, ended.seq, ended.refused ? &ended.error : NULL);
    }
}

/* ---- The store ----------------------------------------------------------------------------- */

static void try_again(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool_member *member = arg;

    (void)request;
    (void)result;
    member->keeping = 0;
    keep_member_memory(member);
}

static void kept(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool_member *member = arg;

    (void)request;
    member->keeping = 0;
    if (result->outcome == WORLD_FAIL) {
        pool_not_kept(member, result->detail);
        return;
    }
    if (result->outcome == WORLD_UNKNOWN) { /* it may be there all the same: the same text again */
        member->keeping = pool_sleep(member->pool, KEEP_AGAIN_MS, try_again, member);
        return;
    }
    member->revision = result->value;
    member->seq = member->text_seq;
    memory_free(member->text);
    member->text = NULL;
    settle(member);
    keep_member_memory(member);
    if (replicate_is_done(member)) {
        pool_kept(member);
    }
}

static void keep_member_memory(struct pool_member *member)
{
    if (!keep_is_open(member) || member->keeping != 0 || replicate_is_done(member)) {
        return;
    }
    if (member->text == NULL) {
        member->text = saved_state_write(member->memory, pool_group_of(member));
        member->text_seq = member->memory->seq_max;
    }
    member->keeping = pool_ask(
        member->pool, WORLD_POOL_KEEP, member, member->text, KEEP_TIMEOUT_MS, kept, member);
}

bool replicate_is_done(const struct pool_member *member)
{
    return !keep_is_open(member) ||
           (member->text == NULL && member->memory->seq_max <= member->seq);
}

void pool_go_on_from(struct group_memory *memory, const struct group_memory *own)
{
    memory->seq_max = own->seq_max > memory->seq_max ? own->seq_max : memory->seq_max;
    memory->move_id_max =
        own->move_id_max > memory->move_id_max ? own->move_id_max : memory->move_id_max;
}

void replicate_begin(struct pool_member *member, const char *text, int64_t revision)
{
    const struct pool_setup *setup = &member->pool->setup;
    bool known = text[0] != '\0';

    member->memory = memory_zeroed(1, sizeof *member->memory);
    group_memory_init(member->memory);
    if (known) {
        saved_state_read(text, pool_group_of(member), member->memory);
    }
    member->revision = revision;
    member->seq = -1;
    setup->took(setup->arg, member->index, known, member->memory);
    keep_member_memory(member);
}

void replicate_end(struct pool_member *member)
{
    pool_stop(member->pool, &member->keeping);
    memory_free(member->text);
    member->text = NULL;
    if (member->memory != NULL) {
        memory_free(member->memory->start_record);
    }
    memory_free(member->memory);
    member->memory = NULL;
    settle(member);
}

/* ---- The journal --------------------------------------------------------------------------- */

static void written(void *arg, int64_t seq, const struct baton_error *failed)
{
    struct pool_job *job = arg;

    (void)seq;
    job->written = failed == NULL;
    job->refused = failed != NULL;
    if (failed != NULL) {
        job->error = *failed;
    }
    settle(job->member);
}

static struct pool_member *find_pool_member(struct pool *pool, const char *group)
{
    int i;

    for (i = 0; i < pool->setup.n_groups; i++) {
        if (strcmp(pool->setup.group[i].group, group) == 0) {
            return pool->member[i];
        }
    }
    return NULL;
}

void replicate_record(
    struct world *world, const char *group, const struct group *names,
    const struct group_record *records, int count, world_recorded_fn *done, void *arg)
{
    struct pool *pool = (struct pool *)world;
    struct world *behind = pool_behind(pool);
    struct pool_member *member = find_pool_member(pool, group);
    struct pool_job *job;
    int64_t wall_ms = behind->ops->wall_ms(behind);
    int i;

    if (member == NULL || !keep_is_open(member) || count == 0) {
        behind->ops->record(behind, group, names, records, count, done, arg);
        return;
    }
    job = memory_zeroed(1, sizeof *job);
    for (i = 0; i < count; i++) {
        group_memory_take(member->memory, &records[i], wall_ms);
        memory_set_text(&member->memory->start_record, records[i].start_record);
    }
    *job = (struct pool_job){
        .member = member, .seq = records[count - 1].seq, .done = done, .arg = arg};
    DL_APPEND(member->jobs, job);
    behind->ops->record(behind, group, names, records, count, written, job);
    keep_member_memory(member);
}
