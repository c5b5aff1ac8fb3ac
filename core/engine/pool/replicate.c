/* Writes records to this controller's journal, and the resulting group state to etcd for the next
 * controller. A write completes only when both have succeeded. */
#include "internal.h"

#include "base/memory.h"

#include <string.h>
#include <utlist.h>

#define SAVE_TIMEOUT_MS 2000
#define SAVE_RETRY_MS   100

static void save_state(struct pool_member *member);

static bool is_replicating(const struct pool_member *member)
{
    return member->memory != NULL;
}

/* Runs the callbacks of finished journal writes, in order. A callback may submit new records. */
static void complete_writes(struct pool_member *member)
{
    struct pool_job *job;

    while ((job = member->jobs) != NULL && (job->refused || job->written)) {
        struct pool_job ended = *job;
        bool waits = job->written && job->seq > member->seq;

        if (waits && is_replicating(member)) {
            return;
        }
        if (waits) {
            ended.refused = true;
            baton_fail(
                &ended.error, BATON_REFUSED, "group %s now belongs to another controller",
                pool_member_site(member)->group);
        }
        DL_DELETE(member->jobs, job);
        memory_free(job);
        ended.done(ended.arg, ended.seq, ended.refused ? &ended.error : NULL);
    }
}

static void on_retry_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool_member *member = arg;

    (void)request;
    (void)result;
    member->save_request = 0;
    save_state(member);
}

static void on_save_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool_member *member = arg;

    (void)request;
    member->save_request = 0;
    if (result->outcome == WORLD_FAIL) {
        pool_drop_group(member, result->detail);
        return;
    }
    if (result->outcome == WORLD_UNKNOWN) { /* the write may have succeeded: resend it unchanged */
        member->save_request =
            pool_start_timer(member->pool, SAVE_RETRY_MS, on_retry_timer, member);
        return;
    }
    member->revision = result->value;
    member->seq = member->text_seq;
    memory_free(member->text);
    member->text = NULL;
    complete_writes(member);
    save_state(member);
    if (replicate_is_saved(member)) {
        pool_resume_release(member);
    }
}

static void save_state(struct pool_member *member)
{
    if (!is_replicating(member) || member->save_request != 0 || replicate_is_saved(member)) {
        return;
    }
    if (member->text == NULL) {
        member->text = saved_state_format(member->memory, pool_member_site(member));
        member->text_seq = member->memory->seq_max;
    }
    member->save_request = pool_send_request(
        member->pool, WORLD_POOL_SAVE, member, member->text, SAVE_TIMEOUT_MS, on_save_reply,
        member);
}

bool replicate_is_saved(const struct pool_member *member)
{
    return !is_replicating(member) ||
           (member->text == NULL && member->memory->seq_max <= member->seq);
}

void replicate_merge_counters(struct group_memory *memory, const struct group_memory *own)
{
    memory->seq_max = own->seq_max > memory->seq_max ? own->seq_max : memory->seq_max;
    memory->move_id_max =
        own->move_id_max > memory->move_id_max ? own->move_id_max : memory->move_id_max;
}

void replicate_start(struct pool_member *member, const char *text, int64_t revision)
{
    const struct pool_setup *setup = &member->pool->setup;
    bool known = text[0] != '\0';

    member->memory = memory_calloc(1, sizeof *member->memory);
    group_memory_init(member->memory);
    if (known) {
        saved_state_parse(text, pool_member_site(member), member->memory);
    }
    member->revision = revision;
    member->seq = -1;
    setup->on_acquired(setup->arg, member->index, known, member->memory);
    save_state(member);
}

void replicate_stop(struct pool_member *member)
{
    pool_cancel_request(member->pool, &member->save_request);
    memory_free(member->text);
    member->text = NULL;
    if (member->memory != NULL) {
        memory_free(member->memory->start_record);
    }
    memory_free(member->memory);
    member->memory = NULL;
    complete_writes(member);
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
    complete_writes(job->member);
}

void replicate_write(
    struct world *world, const char *group, const struct group *names,
    const struct group_record *records, int count, world_recorded_fn *done, void *arg)
{
    struct pool *pool = (struct pool *)world;
    struct world *behind = pool_inner_world(pool);
    struct pool_member *member = pool_find_group(pool, group);
    struct pool_job *job;
    int64_t wall_ms = behind->ops->wall_ms(behind);
    int i;

    if (member == NULL || !is_replicating(member) || count == 0) {
        behind->ops->record(behind, group, names, records, count, done, arg);
        return;
    }
    job = memory_calloc(1, sizeof *job);
    for (i = 0; i < count; i++) {
        group_memory_replay(member->memory, &records[i], wall_ms);
        memory_replace_string(&member->memory->start_record, records[i].start_record);
    }
    *job = (struct pool_job){
        .member = member, .seq = records[count - 1].seq, .done = done, .arg = arg};
    DL_APPEND(member->jobs, job);
    behind->ops->record(behind, group, names, records, count, on_journal_written, job);
    save_state(member);
}
