/* Defers a client's response until a move has ended or a command is in the journal. */
#include "api/client.h"

#include "base/text.h"

#include <event2/event.h>
#include <stdio.h>
#include <string.h>

/* The notice that a move has ended normally arrives in the same event loop iteration. If none
 * arrives within this timeout, the move's result is derived from the active node's state. */
static const struct timeval final_notice_timeout = {0, 200000};
/* The end of a status check causes no record. */
static const struct timeval pause_poll_interval = {0, 20000};

void control_wait_reset(struct control_client *client)
{
    if (client->wait.timer != NULL) {
        event_free(client->wait.timer);
    }
    json_decref(client->wait.answer);
    memset(&client->wait, 0, sizeof client->wait);
}

void control_wait_finish(struct control_client *client, bool completed, const char *text)
{
    const struct control_wait *wait = &client->wait;
    const struct group *group = controller_group(wait->controller);
    struct world *world = client->control->setup.world;
    json_t *line = json_object();

    json_object_set_new(line, "ok", json_boolean(completed));
    if (wait->drill) {
        json_object_set_new(line, "drill", status_json_drill(wait->controller, world));
    } else {
        json_object_set_new(line, "move_id", json_integer((json_int_t)wait->move_id));
    }
    json_object_set_new(line, "active_node", status_json_node(group, group->owner));
    json_object_set_new(line, "epoch", json_integer((json_int_t)group->epoch));
    json_object_set_new(
        line, "took_ms", json_integer((json_int_t)(world_now_ms(world) - wait->began_ms)));
    if (completed) {
        json_object_set_new(line, "changed", json_true());
        json_object_set_new(line, "text", text_to_json(text));
    } else {
        json_object_set_new(
            line, "error",
            json_pack(
                "{s:s,s:o}", "code", wait->has_run ? "failed" : baton_err_name(BATON_REFUSED),
                "text", text_to_json(text)));
    }
    control_wait_reset(client);
    control_send_response(client, line);
}

static void on_notice_timeout(evutil_socket_t fd, short what, void *arg)
{
    struct control_client *client = arg;
    const struct group *group = controller_group(client->wait.controller);
    bool serves = group->owner != GROUP_NOBODY && group->node[group->owner].fsm.state == FSM_ACTIVE;

    (void)fd;
    (void)what;
    control_wait_finish(
        client, serves,
        serves ? "the move has ended, and the node that owns the group is Active"
               : "the move has ended, but no node is Active; see `baton status`");
}

void control_wait_for_move(struct control_client *client, const struct controller *controller)
{
    struct control_wait *wait = &client->wait;
    const struct group *group = controller_group(controller);
    const struct group_move *move = &group->move;

    wait->controller = controller;
    wait->began_ms = world_now_ms(client->control->setup.world);
    wait->move_id = move->id;
    wait->timer = evtimer_new(client->control->setup.base, on_notice_timeout, client);
    if (move->kind == GROUP_MOVE_NONE) {
        evtimer_add(wait->timer, &final_notice_timeout);
        return;
    }
    control_send_progress(
        client, status_json_move_start(controller, client->control->setup.world, move));
}

void control_wait_for_drill(struct control_client *client, const struct controller *controller)
{
    client->wait.controller = controller;
    client->wait.drill = true;
    client->wait.began_ms = world_now_ms(client->control->setup.world);
}

/* ---- Commands that take effect without a move --------------------------------------------- */

/* Returns true if a move is in progress, and describes it in `text`. */
static bool describe_running_move(const struct group *group, char *text, size_t size)
{

    if (group->move.kind != GROUP_MOVE_NONE) {
        snprintf(
            text, size, "a %s %s %s", group_move_kind_name(group->move.kind),
            group_move_changes_owner(group->move.kind) ? "to" : "on",
            group_node_name(group, group->move.target));
        return true;
    }
    if (group_is_pause_pending(group)) {
        snprintf(text, size, "the last phase of a service move");
        return true;
    }
    return false;
}

/* Returns true while the status check that disarms a node's self-fencing has not ended. */
static bool awaits_status(const struct control_client *client, const struct group *group)
{
    int64_t since_ms = client->wait.began_ms;

    for (int i = 0; i < group->n_nodes; i++) {
        if (group->node[i].status.running != GROUP_UNSURE &&
            group->node[i].status.evidence_ms < since_ms) {
            return true;
        }
    }
    return false;
}

/* Sends the deferred response once the command is in the journal and, for a pause, no move is
 * running and self-fencing is disarmed. If `why_not` has a journal error, responds at once with a
 * warning. */
static void try_respond(struct control_client *client, const char *why_not)
{
    struct control_wait *wait = &client->wait;
    const struct group *group = controller_group(wait->controller);
    char words[GROUP_TEXT_MAX];
    json_t *answer;

    if (why_not == NULL &&
        (group->recorded_seq < wait->record_seq ||
         (wait->awaits_idle &&
          (describe_running_move(group, words, sizeof words) || awaits_status(client, group))))) {
        return;
    }
    answer = json_incref(wait->answer);
    if (why_not != NULL) {
        json_object_set_new(
            answer, "warning",
            json_sprintf(
                "the command is in effect, but not in the journal yet, so a restart of batond "
                "would lose it: %s",
                why_not));
    }
    control_wait_reset(client);
    control_send_ok(client, answer);
}

void control_wait_for_journal(
    struct control_client *client, const struct controller *controller, json_t *answer)
{
    const struct group *group = controller_group(controller);

    if (group->recorded_seq >= group->seq) {
        control_send_ok(client, answer);
        return;
    }
    client->wait.controller = controller;
    client->wait.record_seq = group->seq;
    client->wait.answer = answer != NULL ? answer : json_object();
}

static void on_pause_timer(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    try_respond(arg, NULL);
}

void control_wait_for_pause(
    struct control_client *client, const struct controller *controller, json_t *answer,
    bool reports_move)
{
    const struct group *group = controller_group(controller);
    char words[GROUP_TEXT_MAX];

    if (reports_move && describe_running_move(group, words, sizeof words)) {
        control_send_progress(
            client, json_pack(
                        "{s:s,s:s,s:o}", "event", "waiting", "group", group->name, "text",
                        json_sprintf(
                            "%s is under way: the pause begins when that has ended. Until then, "
                            "start and stop nothing by hand",
                            words)));
    }
    client->wait.controller = controller;
    client->wait.record_seq = group->seq;
    client->wait.answer = answer;
    client->wait.awaits_idle = true;
    client->wait.began_ms = group->now_ms;
    client->wait.timer =
        event_new(client->control->setup.base, -1, EV_PERSIST, on_pause_timer, client);
    evtimer_add(client->wait.timer, &pause_poll_interval);
}

void control_wait_on_write(
    struct control_client *client, const struct controller *controller, const char *why_not)
{
    if (client->wait.controller == controller && client->wait.answer != NULL) {
        try_respond(client, why_not);
    }
}

/* ---- Moves --------------------------------------------------------------------------------- */

/* Sends progress lines for the steps of a move that produce no event record: the grant of
 * ownership, and skipped steps. */
static void send_silent_steps(
    struct control_client *client, const struct group_record *record, const struct group_move *move)
{
    struct control_wait *wait = &client->wait;

    for (; wait->next_step < record->step && wait->next_step < move->n_steps; wait->next_step++) {
        struct group_record silent = *record;

        silent.step = wait->next_step;
        /* Pose as a step's start record, so that the progress line shows only the step's detail. */
        silent.kind = GROUP_REC_STEP_BEGIN;
        text_copy(silent.text, sizeof silent.text, move->steps[wait->next_step].detail);
        if (move->steps[wait->next_step].status >= GROUP_STEP_DONE) {
            control_send_progress(
                client, status_json_event(wait->controller, client->control->setup.world, &silent));
        }
    }
    wait->next_step = record->step + 1;
}

/* Makes a client that waits for a drill follow its next move (the failback has a new move ID). */
static void follow_drill(struct control_client *client, const struct group_record *record)
{
    struct control_wait *wait = &client->wait;
    const struct group_move *move = &controller_group(wait->controller)->move;

    if (wait->drill && group_record_is_step(record) && move->kind != GROUP_MOVE_NONE &&
        move->id != wait->move_id) {
        wait->move_id = move->id;
        wait->next_step = 0;
        control_send_progress(
            client, status_json_move_start(wait->controller, client->control->setup.world, move));
    }
}

static bool is_end_notice(const struct control_wait *wait, const struct group_record *record)
{
    if (wait->drill) {
        return group_record_is_notice(record) && (record->notice == GROUP_NOTICE_DRILLED ||
                                                  record->notice == GROUP_NOTICE_DRILL_FAILED);
    }
    return group_record_is_notice(record) &&
           (record->notice == GROUP_NOTICE_COMPLETED || record->notice == GROUP_NOTICE_CANCELLED ||
            record->notice == GROUP_NOTICE_FAILED);
}

void control_wait_on_event(
    struct control_client *client, const struct group_record *record, json_t *line)
{
    struct control_wait *wait = &client->wait;
    const struct group_move *move = &controller_group(wait->controller)->move;

    if (wait->answer != NULL) {
        try_respond(client, NULL);
        return;
    }
    wait->has_run |= record->kind == GROUP_REC_STEP_END && record->step_kind != GROUP_STEP_ASK;
    follow_drill(client, record);
    if (group_record_is_step(record) && record->move_id == wait->move_id) {
        send_silent_steps(client, record, move);
        control_send_progress(client, json_copy(line));
    } else if (group_record_is_notice(record)) {
        control_send_progress(client, json_copy(line));
    }
    if (is_end_notice(wait, record)) {
        control_wait_finish(
            client,
            record->notice == GROUP_NOTICE_COMPLETED || record->notice == GROUP_NOTICE_DRILLED,
            record->text);
    } else if (
        !wait->drill && (move->kind == GROUP_MOVE_NONE || move->id != wait->move_id) &&
        !evtimer_pending(wait->timer, NULL)) {
        evtimer_add(wait->timer, &final_notice_timeout);
    }
}
