/* Records on their way to the journal: in order, all of them, again where it failed. */
#include "base/memory.h"
#include "base/text.h"
#include "engine/group/memory.h"
#include "internal.h"

#include <string.h>

static void written(void *arg, int64_t seq, const struct baton_error *failed);

void record_queue_start(struct controller *c)
{
    c->ledger.ticket = memory_zeroed(1, sizeof *c->ledger.ticket);
    c->ledger.ticket->controller = c;
}

static bool is_start_record(const struct group_record *record)
{
    return record->kind == GROUP_REC_NOTE && strcmp(record->name, GROUP_NOTE_START_RECORD) == 0;
}

static void write_from(struct controller *c, int first)
{
    struct record_queue *ledger = &c->ledger;

    for (int i = first; i < ledger->count; i++) {
        ledger->record[i].start_record =
            is_start_record(&ledger->record[i]) ? c->start_record.data : NULL;
    }
    ledger->writing = ledger->count;
    ledger->ticket->under_way++;
    c->world->ops->record(
        c->world, c->group->name, c->group, ledger->record + first, ledger->count - first, written,
        ledger->ticket);
}

static void write_now(struct controller *c)
{
    if (c->ledger.writing == 0 && c->ledger.count > 0) {
        write_from(c, 0);
    }
}

static void time_has_come(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;

    (void)request;
    (void)result;
    c->ledger.timer = 0;
    write_now(c);
}

static void stop_timer(struct controller *c)
{
    if (c->ledger.timer != 0) {
        world_cancel(c->world, c->ledger.timer);
        c->ledger.timer = 0;
    }
}

static void write_in(struct controller *c, int64_t delay_ms)
{
    struct world_request wait = {.kind = WORLD_SLEEP, .timeout_ms = delay_ms};

    stop_timer(c);
    c->ledger.timer = world_start(c->world, &wait, time_has_come, c);
}

void record_queue_write(struct controller *c)
{
    struct record_queue *ledger = &c->ledger;

    if (ledger->failed && ledger->timer != 0) {
        return; /* until the next try */
    }
    if (group_awaits_journal(c->group)) {
        stop_timer(c);
        write_now(c);
    } else if (ledger->timer == 0 && ledger->count > ledger->writing) {
        write_in(c, CONTROLLER_LATER_MS);
    }
}

void record_queue_add(struct controller *c, const struct group_record *record)
{
    struct record_queue *ledger = &c->ledger;

    if (ledger->count == ledger->size) {
        int size = ledger->size == 0 ? 16 : ledger->size * 2;

        if (size > CONTROLLER_RECORDS_MAX && !is_start_record(record)) {
            controller_log(
                c, WORLD_ALERT, record->node, "journal",
                "a record is lost, %d wait already: %s: %s", ledger->count,
                group_record_name(record->kind), record->text);
            return;
        }
        ledger->record = memory_resize(ledger->record, (size_t)size * sizeof ledger->record[0]);
        ledger->size = size;
    }
    ledger->record[ledger->count++] = *record;
    if (is_start_record(record)) {
        c->start_record.seq = record->seq;
    }
}

static void ledger_tell(struct controller *c, const char *why)
{
    struct group_record news = {
        .kind = GROUP_REC_WRITTEN,
        .node = GROUP_NOBODY,
        .outcome = why == NULL ? GROUP_OK : GROUP_FAIL};

    text_copy(news.text, sizeof news.text, why != NULL ? why : "");
    controller_tell(c, &news);
}

static void not_written(struct controller *c, const struct baton_error *failed)
{
    struct group_event event = controller_event(c, GROUP_EV_UNRECORDED);

    if (!c->ledger.failed) {
        controller_log(c, WORLD_ALERT, GROUP_NOBODY, "journal", "%s", failed->text);
    }
    c->ledger.failed = true;
    c->ledger.writing = 0;
    write_in(c, CONTROLLER_REWRITE_MS);
    event.u.recorded.why = failed->text;
    controller_feed(c, &event, NULL);
    ledger_tell(c, failed->text);
}

static void written(void *arg, int64_t seq, const struct baton_error *failed)
{
    struct ledger_ticket *ticket = arg;
    struct controller *c = ticket->controller;
    struct record_queue *ledger;
    struct group_event event;

    ticket->under_way--;
    if (c == NULL) {
        if (ticket->under_way == 0) {
            memory_free(ticket);
        }
        return;
    }
    if (failed != NULL) {
        not_written(c, failed);
        return;
    }
    ledger = &c->ledger;
    ledger->failed = false;
    memmove(
        ledger->record, ledger->record + ledger->writing,
        (size_t)(ledger->count - ledger->writing) * sizeof ledger->record[0]);
    ledger->count -= ledger->writing;
    ledger->writing = 0;
    event = controller_event(c, GROUP_EV_RECORDED);
    event.u.recorded.seq = seq;
    controller_feed(c, &event, NULL);
    record_queue_write(c);
    ledger_tell(c, NULL);
}

/* What was not given to the journal yet is given now: it is written before it closes. */
void record_queue_stop(struct controller *c)
{
    struct record_queue *ledger = &c->ledger;

    stop_timer(c);
    if (ledger->ticket != NULL) {
        if (ledger->count > ledger->writing) {
            write_from(c, ledger->writing);
        }
        ledger->ticket->controller = NULL;
        if (ledger->ticket->under_way == 0) {
            memory_free(ledger->ticket);
        }
    }
    memory_free(ledger->record);
}
