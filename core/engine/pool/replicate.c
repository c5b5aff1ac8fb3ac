/* Writes records to this controller's journal, and the resulting group state to etcd for the next
 * controller. A write completes only when both have succeeded. */
#include "internal.h"

#include "base/memory.h"

#include <string.h>
#include <utlist.h>

#define SAVE_TIMEOUT_MS 2000
#define SAVE_RETRY_MS   100

static void save_group_state_to_etcd(struct pool_member *member);

static bool is_replicating_group_state(const struct pool_member *member)
{
    return member->memory != NULL;
}

/* Runs the callbacks of finished journal writes, in order. A callback may submit new records. */
static void run_callbacks_of_finished_writes(struct pool_member *member)
{
    struct pool_job *job;

    while ((job = member->jobs) != NULL && (job->refused || job->written)) {
        struct pool_job ended = *job;
        bool waits = job->written && job->seq > member->seq;

        if (waits && is_replicating_group_state(member)) {
            return;
        }
        if (waits) {
            ended.refused = true;
            baton_fail(
                &ended.error, BATON_REFUSED, "group %s now belongs to another controller",
                pool_get_group_config(member)->group);
        }
        DL_DELETE(member->jobs, job);
        memory_free(job);
        ended.done(ended.arg, ended.seq, ended.refused ? &ended.error : NULL);
    }
}

static void on_state_save_retry_timer(
    void *arg, uint64_t request, const struct world_result *result)
{
    struct pool_member *member = arg;

    (void)request;
    (void)result;
    member->save_request = 0;
    save_group_state_to_etcd(member);
}

static void on_group_state_save_reply(
    void *arg, uint64_t request, const struct world_result *result)
{
    struct pool_member *member = arg;

    (void)request;
    member->save_request = 0;
    if (result->outcome == WORLD_FAIL) {
        pool_drop_group_after_refused_save(member, result->detail);
        return;
    }
    if (result->outcome == WORLD_UNKNOWN) { /* the write may have succeeded: resend it unchanged */
        member->save_request =
            pool_start_timer(member->pool, SAVE_RETRY_MS, on_state_save_retry_timer, member);
        return;
    }
    member->revision = result->value;
    member->seq = member->text_seq;
    memory_free(member->text);
    member->text = NULL;
    run_callbacks_of_finished_writes(member);
    save_group_state_to_etcd(member);
    if (is_group_state_saved_in_etcd(member)) {
        pool_resume_group_release_after_save(member);
    }
}

static void save_group_state_to_etcd(struct pool_member *member)
{
    if (!is_replicating_group_state(member) || member->save_request != 0 ||
        is_group_state_saved_in_etcd(member)) {
        return;
    }
    if (member->text == NULL) {
        member->text = saved_state_to_json_text(member->memory, pool_get_group_config(member));
        member->text_seq = member->memory->seq_max;
    }
    member->save_request = pool_send_etcd_request(
        member->pool, WORLD_POOL_SAVE, member, member->text, SAVE_TIMEOUT_MS,
        on_group_state_save_reply, member);
}

bool is_group_state_saved_in_etcd(const struct pool_member *member)
{
    return !is_replicating_group_state(member) ||
           (member->text == NULL && member->memory->seq_max <= member->seq);
}

void pool_keep_highest_record_and_move_id(
    struct group_memory *memory, const struct group_memory *own)
{
    memory->seq_max = own->seq_max > memory->seq_max ? own->seq_max : memory->seq_max;
    memory->move_id_max =
        own->move_id_max > memory->move_id_max ? own->move_id_max : memory->move_id_max;
}

void begin_group_state_replication(struct pool_member *member, const char *text, int64_t revision)
{
    const struct pool_setup *setup = &member->pool->setup;
    bool known = text[0] != '\0';

    member->memory = memory_calloc(1, sizeof *member->memory);
    group_memory_init_empty(member->memory);
    if (known) {
        saved_state_from_json_text(text, pool_get_group_config(member), member->memory);
    }
    member->revision = revision;
    member->seq = -1;
    setup->on_acquired(setup->arg, member->index, known, member->memory);
    save_group_state_to_etcd(member);
}

void end_group_state_replication(struct pool_member *member)
{
    pool_cancel_request(member->pool, &member->save_request);
    memory_free(member->text);
    member->text = NULL;
    if (member->memory != NULL) {
        memory_free(member->memory->start_record);
    }
    memory_free(member->memory);
    member->memory = NULL;
    run_callbacks_of_finished_writes(member);
}

static void on_journal_write_done(void *arg, int64_t seq, const struct baton_error *failed)
{
    struct pool_job *job = arg;

    (void)seq;
    job->written = failed == NULL;
    job->refused = failed != NULL;
    if (failed != NULL) {
        job->error = *failed;
    }
    run_callbacks_of_finished_writes(job->member);
}

void replicate_write_journal_and_etcd_state(
    struct world *world, const char *group, const struct group *names,
    const struct group_record *records, int count, world_recorded_fn *done, void *arg)
{
    struct pool *pool = (struct pool *)world;
    struct world *behind = pool_underlying_io_interface(pool);
    struct pool_member *member = pool_find_group_by_name(pool, group);
    struct pool_job *job;
    int64_t wall_ms = behind->ops->wall_ms(behind);
    int i;

    if (member == NULL || !is_replicating_group_state(member) || count == 0) {
        behind->ops->record(behind, group, names, records, count, done, arg);
        return;
    }
    job = memory_calloc(1, sizeof *job);
    for (i = 0; i < count; i++) {
        group_memory_replay_journal_record(member->memory, &records[i], wall_ms);
        memory_replace_string(&member->memory->start_record, records[i].start_record);
    }
    *job = (struct pool_job){
        .member = member, .seq = records[count - 1].seq, .done = done, .arg = arg};
    DL_APPEND(member->jobs, job);
    behind->ops->record(behind, group, names, records, count, on_journal_write_done, job);
    save_group_state_to_etcd(member);
}
