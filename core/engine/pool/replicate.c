/* Writes records to this controller's journal, and the resulting group state to etcd for the next
 * controller. A write completes only when both have succeeded. */
#include "internal.h"

#include "base/memory.h"

#include <utlist.h>

#define SAVE_TIMEOUT_MS 2000
#define SAVE_RETRY_MS   100

static void save_state(struct pool_group *group);

static bool is_replicating(const struct pool_group *group)
{
    return group->memory != NULL;
}

/* Runs the callbacks of finished journal writes, in order. A callback may submit new records. */
static void complete_writes(struct pool_group *group)
{
    struct pool_job *job;

    while ((job = group->jobs) != NULL && (job->refused || job->written)) {
        struct pool_job ended = *job;
        bool waits = job->written && job->seq > group->seq;

        if (waits && is_replicating(group)) {
            return;
        }
        if (waits) {
            ended.refused = true;
            baton_set_error(
                &ended.error, BATON_REFUSED, "group %s now belongs to another controller",
                pool_group_site(group)->group);
        }
        DL_DELETE(group->jobs, job);
        memory_free(job);
        ended.done(ended.arg, ended.seq, ended.refused ? &ended.error : NULL);
    }
}

static void on_retry_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool_group *group = arg;

    (void)request;
    (void)result;
    group->save_request = 0;
    save_state(group);
}

static void on_save_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool_group *group = arg;

    (void)request;
    group->save_request = 0;
    if (result->outcome == WORLD_FAIL) {
        pool_drop_group(group, result->detail);
        return;
    }
    if (result->outcome == WORLD_UNKNOWN) { /* the write may have succeeded: resend it unchanged */
        group->save_request = pool_start_timer(group->pool, SAVE_RETRY_MS, on_retry_timer, group);
        return;
    }
    group->revision = result->value;
    group->seq = group->text_seq;
    memory_free(group->text);
    group->text = NULL;
    complete_writes(group);
    save_state(group);
    if (replicate_is_saved(group)) {
        pool_resume_release(group);
    }
}

static void save_state(struct pool_group *group)
{
    if (!is_replicating(group) || group->save_request != 0 || replicate_is_saved(group)) {
        return;
    }
    if (group->text == NULL) {
        group->text = saved_state_format(group->memory, pool_group_site(group));
        group->text_seq = group->memory->seq_max;
    }
    group->save_request = pool_send_request(
        group->pool, WORLD_POOL_SAVE, group, group->text, SAVE_TIMEOUT_MS, on_save_reply, group);
}

bool replicate_is_saved(const struct pool_group *group)
{
    return !is_replicating(group) || (group->text == NULL && group->memory->seq_max <= group->seq);
}

void replicate_merge_counters(struct group_memory *memory, const struct group_memory *own)
{
    memory->seq_max = own->seq_max > memory->seq_max ? own->seq_max : memory->seq_max;
    memory->move_id_max =
        own->move_id_max > memory->move_id_max ? own->move_id_max : memory->move_id_max;
}

void replicate_start(struct pool_group *group, const char *text, int64_t revision)
{
    const struct pool_setup *setup = &group->pool->setup;
    bool known = text[0] != '\0';

    group->memory = memory_calloc(1, sizeof *group->memory);
    group_memory_init(group->memory);
    if (known) {
        saved_state_parse(text, pool_group_site(group), group->memory);
    }
    group->revision = revision;
    group->seq = -1;
    setup->on_acquired(setup->arg, group->index, known, group->memory);
    save_state(group);
}

void replicate_stop(struct pool_group *group)
{
    world_cancel_pending(pool_inner_world(group->pool), &group->save_request);
    memory_free(group->text);
    group->text = NULL;
    if (group->memory != NULL) {
        memory_free(group->memory->start_record);
    }
    memory_free(group->memory);
    group->memory = NULL;
    complete_writes(group);
}

static void on_journal_written(void *arg, int64_t seq, const struct baton_error *failed)
{
    struct pool_job *job = arg;

    (void)seq;
    job->written = failed == NULL;
    job->refused = failed != NULL;
    if (failed != NULL) {
        job->error = *failed;
    }
    complete_writes(job->group);
}

void replicate_write(
    struct world *world, const char *name, const struct group *names,
    const struct group_record *records, int count, world_recorded_fn *done, void *arg)
{
    struct pool *pool = (struct pool *)world;
    struct world *behind = pool_inner_world(pool);
    struct pool_group *group = pool_find_group(pool, name);
    struct pool_job *job;
    int64_t wall_ms = behind->ops->wall_ms(behind);

    if (group == NULL || !is_replicating(group) || count == 0) {
        behind->ops->record(behind, name, names, records, count, done, arg);
        return;
    }
    job = memory_calloc(1, sizeof *job);
    for (int i = 0; i < count; i++) {
        group_memory_replay(group->memory, &records[i], wall_ms);
        memory_replace_string(&group->memory->start_record, records[i].start_record);
    }
    *job =
        (struct pool_job){.group = group, .seq = records[count - 1].seq, .done = done, .arg = arg};
    DL_APPEND(group->jobs, job);
    behind->ops->record(behind, name, names, records, count, on_journal_written, job);
    save_state(group);
}
