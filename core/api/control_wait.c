/* Following one handover to its end, for a client that waits for it. */
#include "api/client.h"

#include "base/text.h"

#include <event2/event.h>
#include <stdio.h>
#include <string.h>

/* A plan that has left its slot has its last word (a notice) in the same turn of the
 * loop; if none comes within this time, the group's owner says how it ended. */
static const struct timeval last_word = {0, 200000};

static const struct group_move *find_plan(const struct control_wait *wait)
{
    const struct group *group = controller_group(wait->controller);

    return group->move.kind != GROUP_MOVE_NONE && group->move.id == wait->move_id ? &group->move
                                                                                  : NULL;
}

void control_wait_end(struct control_client *client)
{
    if (client->wait.gone != NULL) {
        event_free(client->wait.gone);
    }
    json_decref(client->wait.answer);
    memset(&client->wait, 0, sizeof client->wait);
}

void control_wait_verdict(struct control_client *client, bool completed, const char *text)
{
    const struct control_wait *wait = &client->wait;
    const struct group *group = controller_group(wait->controller);
    struct world *world = client->control->setup.world;
    json_t *line = json_object();

    json_object_set_new(line, "ok", json_boolean(completed));
    if (wait->drill) {
        json_object_set_new(line, "drill", control_json_drill(wait->controller, world));
    }
    if (!wait->passed_on && !wait->drill) {
        json_object_set_new(line, "plan", json_integer((json_int_t)wait->move_id));
    }
    json_object_set_new(
        line, "active_node",
        group->owner < 0 ? json_null() : text_json(group_node_name(group, group->owner)));
    json_object_set_new(line, "epoch", json_integer((json_int_t)group->epoch));
    json_object_set_new(
        line, "took_ms", json_integer((json_int_t)(world_now_ms(world) - wait->began_ms)));
    if (completed) {
        json_object_set_new(line, "text", text_json(text));
    } else {
        json_object_set_new(
            line, "error",
            json_pack("{s:s,s:o}", "code", baton_err_name(BATON_REFUSED), "text", text_json(text)));
    }
    control_wait_end(client);
    control_answer(client, line);
}

static void on_gone(evutil_socket_t fd, short what, void *arg)
{
    struct control_client *client = arg;
    const struct group *group = controller_group(client->wait.controller);
    bool serves = group->owner != GROUP_NOBODY && group->node[group->owner].state == FSM_ACTIVE;

    (void)fd;
    (void)what;
    if (!serves && control_peers_took_over(client)) {
        return;
    }
    control_wait_verdict(
        client, serves,
        serves ? "the handover has ended; the active node is active"
               : "the handover has ended without an active active node; see `baton status`");
}

void control_wait_note(
    struct control_client *client, const struct controller *controller, int wanted)
{
    struct control_wait *wait = &client->wait;
    const struct group *group = controller_group(controller);

    wait->controller = controller;
    wait->wanted = wanted;
    wait->from = group->owner;
    wait->epoch = group->epoch;
    wait->began_ms = world_now_ms(client->control->setup.world);
}

void control_wait_begin(struct control_client *client, const struct controller *controller)
{
    struct control_wait *wait = &client->wait;
    const struct group *group = controller_group(controller);
    const struct group_move *plan = &group->move;

    control_wait_note(client, controller, plan->target);
    wait->move_id = plan->id;
    wait->gone = evtimer_new(client->control->setup.base, on_gone, client);
    if (plan->kind == GROUP_MOVE_NONE) {
        evtimer_add(wait->gone, &last_word);
        return;
    }
    control_send(client, control_json_plan_event(controller, client->control->setup.world, plan));
}

void control_wait_drill(struct control_client *client, const struct controller *controller)
{
    client->wait.controller = controller;
    client->wait.drill = true;
    client->wait.began_ms = world_now_ms(client->control->setup.world);
}

/* ---- What is done already ------------------------------------------------------------------ */

/* What is under way, in words; false: nothing is. Among peers another node's Baton may be at it. */
static bool is_under_way(const struct group *group, char *text, size_t size)
{
    int i;

    if (group->move.kind != GROUP_MOVE_NONE) {
        snprintf(
            text, size, "a %s %s %s", group_move_name(group->move.kind),
            group_is_handover(group->move.kind) ? "to" : "on",
            group_node_name(group, group->move.target));
        return true;
    }
    if (group->paused && group->now_ms < group->pause_at_ms) {
        snprintf(text, size, "the end of a move");
        return true;
    }
    for (i = 0; i < group->n_nodes; i++) {
        if (group->node[i].state == FSM_FAILING_OVER || group->node[i].state == FSM_FAILING_BACK) {
            snprintf(text, size, "a move to %s", group->node[i].name);
            return true;
        }
    }
    return false;
}

/* The answer, as soon as all is so that it stands for. */
static void answer_if_due(struct control_client *client, const char *why_not)
{
    struct control_wait *wait = &client->wait;
    const struct group *group = controller_group(wait->controller);
    char words[GROUP_TEXT_MAX];
    json_t *answer;

    if (why_not == NULL && (group->recorded_seq < wait->record_seq ||
                            (wait->quiet && is_under_way(group, words, sizeof words)))) {
        return;
    }
    answer = json_incref(wait->answer);
    if (why_not != NULL) {
        json_object_set_new(
            answer, "warning",
            json_sprintf(
                "the order is in effect, but not in the journal yet, so a restart of batond would "
                "lose it: %s",
                why_not));
    }
    control_wait_end(client);
    control_send_ok(client, answer);
}

void control_wait_record(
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

void control_wait_pause(
    struct control_client *client, const struct controller *controller, json_t *answer, bool tells)
{
    const struct group *group = controller_group(controller);
    char words[GROUP_TEXT_MAX];

    if (!is_under_way(group, words, sizeof words)) {
        control_wait_record(client, controller, answer);
        return;
    }
    if (tells) {
        control_send(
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
    client->wait.quiet = true;
}

void control_wait_recorded(
    struct control_client *client, const struct controller *controller, const char *why_not)
{
    if (client->wait.controller == controller && client->wait.answer != NULL) {
        answer_if_due(client, why_not);
    }
}

/* ---- A move -------------------------------------------------------------------------------- */

/* A grant, and a step that was not needed, end without news of their own. */
static void tell_silent_steps(
    struct control_client *client, const struct group_record *news, const struct group_move *plan)
{
    struct control_wait *wait = &client->wait;

    for (; wait->next_step < news->step && wait->next_step < plan->n_steps; wait->next_step++) {
        struct group_record silent = *news;

        silent.step = wait->next_step;
        silent.kind = GROUP_REC_STEP_BEGIN; /* whose sentence is its text alone */
        text_copy(silent.text, sizeof silent.text, plan->steps[wait->next_step].detail);
        if (plan->steps[wait->next_step].status >= GROUP_STEP_DONE) {
            control_send(
                client, control_json_news(wait->controller, client->control->setup.world, &silent));
        }
    }
    wait->next_step = news->step + 1;
}

/* The way back is another plan. */
static void follow_plan(struct control_client *client, const struct group_record *news)
{
    struct control_wait *wait = &client->wait;
    const struct group_move *plan = &controller_group(wait->controller)->move;

    if (wait->drill && group_record_is_step(news) && plan->kind != GROUP_MOVE_NONE &&
        plan->id != wait->move_id) {
        wait->move_id = plan->id;
        wait->next_step = 0;
        control_send(
            client, control_json_plan_event(wait->controller, client->control->setup.world, plan));
    }
}

static bool is_last_word(const struct control_wait *wait, const struct group_record *news)
{
    if (wait->drill) {
        return group_record_is_notice(news) &&
               (news->notice == GROUP_NOTICE_DRILLED || news->notice == GROUP_NOTICE_DRILL_FAILED);
    }
    return group_record_is_notice(news) &&
           (news->notice == GROUP_NOTICE_COMPLETED || news->notice == GROUP_NOTICE_CANCELLED ||
            news->notice == GROUP_NOTICE_FAILED);
}

void control_wait_news(
    struct control_client *client, const struct controller *controller,
    const struct group_record *news, json_t *line)
{
    struct control_wait *wait = &client->wait;
    const struct group *group;

    if (wait->answer != NULL) {
        answer_if_due(client, NULL);
        return;
    }
    if (wait->in_store) {
        control_peers_put(client, news);
        return;
    }
    if (wait->passed_on) {
        control_peers_news(client, news, line);
        return;
    }
    follow_plan(client, news);
    group = controller_group(controller);
    if (group_record_is_step(news) && news->move_id == wait->move_id) {
        tell_silent_steps(client, news, &group->move);
        control_send(client, json_copy(line));
    } else if (group_record_is_notice(news)) {
        control_send(client, json_copy(line));
    }
    if (is_last_word(wait, news)) {
        control_wait_verdict(
            client, news->notice == GROUP_NOTICE_COMPLETED || news->notice == GROUP_NOTICE_DRILLED,
            news->text);
    } else if (!wait->drill && find_plan(wait) == NULL && !evtimer_pending(wait->gone, NULL)) {
        evtimer_add(wait->gone, &last_word);
    }
}
