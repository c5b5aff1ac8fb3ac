/* From step to step. Each is looked at first, in every run, and written down before and after. */
#include "setup.h"

#include <event2/event.h>
#include <stdlib.h>
#include <string.h>

#define LOOK_MIN_MS 60000 /* a look has at least so long, however short its step is */

enum next { /* what becomes of the run after a step */
    GO_ON,
    STOP_HERE,
};

/* ---- One task ---------------------------------------------------------------------------- */

static void on_end(void *arg, const struct policy_result *result)
{
    struct setup_end *end = arg;

    end->ended = true;
    end->outcome = result->outcome;
    end->broken = result->broken;
    end->shadowed = result->shadowed;
    end->detail = strdup(result->detail);
    end->more = result->more != NULL ? strdup(result->more) : NULL;
}

static void fail_start(struct setup_end *end, const struct baton_error *error)
{
    end->ended = true;
    end->outcome = GROUP_UNKNOWN;
    end->detail = strdup(error->text);
}

void setup_task(
    struct setup *setup, struct setup_unit *unit, enum policy_entry entry, struct setup_end *end)
{
    int64_t span_ms = unit->step->deadline_ms > LOOK_MIN_MS ? unit->step->deadline_ms : LOOK_MIN_MS;
    struct baton_error error = {0};
    struct policy_task *task;

    if (entry == POLICY_STEP_RUN || entry == POLICY_STEP_UNDO) {
        span_ms = unit->step->deadline_ms;
    }
    *end = (struct setup_end){0};
    setup->now = unit;
    task = policy_run(
        setup->policy, entry, unit->index, unit->node, world_now_ms(setup->world) + span_ms, on_end,
        end, &error);
    if (task == NULL) {
        fail_start(end, &error);
    }
    while (!end->ended && !setup->stopped) {
        event_base_loop(setup->base, EVLOOP_ONCE);
    }
    if (!end->ended) {
        policy_cancel(task);
        end->stopped = true;
        end->detail = strdup("stopped");
    }
    setup->now = NULL;
}

void setup_end_fini(struct setup_end *end)
{
    free(end->detail);
    free(end->more);
    *end = (struct setup_end){0};
}

/* ---- What is written down ---------------------------------------------------------------- */

/* False: it could not be, and that is said. */
static bool setup_run_put(
    struct setup *setup, struct setup_unit *unit, enum record_state state, const char *memo,
    const char *detail)
{
    struct baton_error error = {0};

    if (record_put(setup->record, unit->step->name, unit->on, state, memo, detail, &error) ==
        BATON_OK) {
        return true;
    }
    setup_output_end(setup, unit, "failed", error.text, NULL);
    return false;
}

static enum next setup_run_failed(
    struct setup *setup, struct setup_unit *unit, enum record_state state,
    const struct setup_end *end, const char *outcome)
{
    if (setup_run_put(setup, unit, state, end->more, end->detail)) {
        setup_output_end(setup, unit, end->stopped ? "stopped" : outcome, end->detail, NULL);
    }
    return STOP_HERE;
}

bool setup_remember(struct setup *setup, struct setup_unit *unit, struct baton_error *error)
{
    const char *memo = record_memo(setup->record, unit->step->name, unit->on);

    return policy_remember(
               setup->policy, unit->index, unit->node,
               memo != NULL && memo[0] != '\0' ? memo : NULL, error) == BATON_OK;
}

static bool is_over(enum record_state state)
{
    return state == RECORD_DONE || state == RECORD_ALREADY || state == RECORD_SKIPPED;
}

/* It was done in an earlier run, or left out. */
static enum next done_before(
    struct setup *setup, const struct setup_unit *unit, enum record_state state)
{
    setup->already++;
    setup_output_end(
        setup, unit, state == RECORD_SKIPPED ? "skipped" : "before",
        record_time(setup->record, unit->step->name, unit->on), NULL);
    return GO_ON;
}

/* ---- What a person does ------------------------------------------------------------------ */

/* Told that it is done: is it so? Where nobody can look it is taken as told. */
static bool seen(struct setup *setup, struct setup_unit *unit, bool answered, struct setup_end *end)
{
    *end = (struct setup_end){0};
    if (!unit->step->has_status || (answered && unit->step->question)) {
        end->detail = strdup("confirmed by you");
        return true;
    }
    setup_task(setup, unit, POLICY_STEP_STATUS, end);
    return end->outcome == GROUP_OK;
}

static enum next done_by_person(
    struct setup *setup, struct setup_unit *unit, enum record_state before,
    const struct setup_end *end)
{
    if (is_over(before)) {
        return done_before(setup, unit, before);
    }
    if (!setup_run_put(setup, unit, RECORD_DONE, NULL, end->detail)) {
        return STOP_HERE;
    }
    setup->done++;
    setup_output_end(setup, unit, "done", end->detail, NULL);
    return GO_ON;
}

/* `now`: how it is, where it could be looked at; else NULL. */
static void tell_person(struct setup *setup, struct setup_unit *unit, const char *now)
{
    char detail[512];

    snprintf(
        detail, sizeof detail, "this is for you to %s%s%s", unit->step->question ? "decide" : "do",
        now != NULL ? "; now: " : "", now != NULL ? now : "");
    setup_output_end(setup, unit, "waits", detail, unit->step->human);
}

static enum next ask_person(struct setup *setup, struct setup_unit *unit, const char *now)
{
    struct setup_end end;
    bool question = unit->step->question;
    char line[64];

    tell_person(setup, unit, now);
    for (;;) {
        if (!setup_ask(
                setup, question ? "        Go on? [y/N] " : "        Done? [y/N/skip] ", line,
                sizeof line) ||
            (strcasecmp(line, "y") != 0 && strcasecmp(line, "yes") != 0 &&
             (question || strcasecmp(line, "skip") != 0))) {
            return STOP_HERE;
        }
        unit->began_ms = setup_output_now_ms();
        if (strcasecmp(line, "skip") == 0) {
            if (!setup_run_put(setup, unit, RECORD_SKIPPED, NULL, "skipped by hand")) {
                return STOP_HERE;
            }
            setup_output_end(setup, unit, "skipped", "", NULL);
            return GO_ON;
        }
        if (seen(setup, unit, true, &end)) {
            enum next next = done_by_person(setup, unit, RECORD_WAITS, &end);

            setup_end_fini(&end);
            return next;
        }
        setup_output_print(setup, "        Not done yet: %s", end.detail);
        setup_end_fini(&end);
        if (setup->stopped) {
            return STOP_HERE;
        }
    }
}

/* What can be seen is looked at first; what can't is taken as done when the run is started again
 * after it stopped here, where there is nobody to ask. */
static enum next human(struct setup *setup, struct setup_unit *unit, enum record_state before)
{
    struct setup_end end = {0};
    enum next next = STOP_HERE;
    bool waited = before == RECORD_WAITS && !setup_can_ask(setup);

    if ((unit->step->has_status || waited) && seen(setup, unit, waited, &end)) {
        next = done_by_person(setup, unit, before, &end);
    } else if (setup->stopped || !setup_run_put(setup, unit, RECORD_WAITS, NULL, "")) {
        next = STOP_HERE;
    } else if (setup_can_ask(setup)) {
        next = ask_person(setup, unit, unit->step->has_status ? end.detail : NULL);
    } else {
        tell_person(setup, unit, unit->step->has_status ? end.detail : NULL);
    }
    setup_end_fini(&end);
    return next;
}

/* ---- What Baton does --------------------------------------------------------------------- */

/* The look found the step done. An earlier run that was stopped may have done it. */
static enum next found_done(
    struct setup *setup, struct setup_unit *unit, enum record_state before, struct setup_end *end)
{
    bool ours = before == RECORD_RUNNING || before == RECORD_FAILED;

    if (is_over(before)) {
        return done_before(setup, unit, before);
    }
    if (!setup_run_put(setup, unit, ours ? RECORD_DONE : RECORD_ALREADY, NULL, end->detail)) {
        return STOP_HERE;
    }
    setup->already++;
    setup_output_end(setup, unit, "already", end->detail, NULL);
    return GO_ON;
}

/* `memo`: what its undo must know already, should the run not come to its end. */
static enum next act(struct setup *setup, struct setup_unit *unit, const char *memo)
{
    struct baton_error error = {0};
    struct setup_end end;
    enum next next = STOP_HERE;

    if (setup_may_act(setup, &error) != BATON_OK) {
        setup_output_end(setup, unit, "failed", error.text, NULL);
        return STOP_HERE;
    }
    if (!setup_run_put(setup, unit, RECORD_RUNNING, memo, "")) {
        return STOP_HERE;
    }
    if (!setup_remember(setup, unit, &error)) {
        setup_output_end(setup, unit, "failed", error.text, NULL);
        return STOP_HERE;
    }
    setup_task(setup, unit, POLICY_STEP_RUN, &end);
    if (end.stopped) {
        next = setup_run_failed(setup, unit, RECORD_RUNNING, &end, "stopped");
    } else if (end.outcome != GROUP_OK) {
        next = setup_run_failed(setup, unit, RECORD_FAILED, &end, "failed");
    } else if (setup_run_put(
                   setup, unit, RECORD_DONE, end.more != NULL ? end.more : "", end.detail)) {
        setup->done++;
        setup_output_end(setup, unit, "done", end.detail, NULL);
        next = GO_ON;
    }
    setup_end_fini(&end);
    return next;
}

static enum next automatic(struct setup *setup, struct setup_unit *unit, enum record_state before)
{
    struct baton_error error = {0};
    struct setup_end end = {0};
    enum next next = GO_ON;

    setup_output_begin(setup, unit);
    if (!unit->step->has_status) {
        return act(setup, unit, NULL);
    }
    if (!setup_remember(setup, unit, &error)) {
        setup_output_end(setup, unit, "failed", error.text, NULL);
        return STOP_HERE;
    }
    setup_task(setup, unit, POLICY_STEP_STATUS, &end);
    if (end.stopped) {
        setup_output_end(setup, unit, "stopped", "before it began", NULL);
        next = STOP_HERE;
    } else if (end.outcome == GROUP_OK) {
        next = found_done(setup, unit, before, &end);
    } else if (end.outcome == GROUP_UNKNOWN) { /* nothing is done to what can't be seen */
        setup_output_end(setup, unit, "unknown", end.detail, NULL);
        next = STOP_HERE;
    } else {
        next = act(setup, unit, end.more);
    }
    setup_end_fini(&end);
    return next;
}

/* ---- All of them ------------------------------------------------------------------------- */

static enum record_state state_before(const struct setup *setup, const struct setup_unit *unit)
{
    return record_state(setup->record, unit->step->name, unit->on);
}

/* Has a step begun that comes after it, or goes on from where it began, and changes what its look
 * sees? */
static bool is_overtaken(const struct setup *setup, const struct setup_unit *unit)
{
    for (int i = 0; i < setup->n_units; i++) {
        const struct setup_unit *later = &setup->unit[i];
        enum record_state state = state_before(setup, later);

        if (later->step->after >= 0 && state != RECORD_NONE && state != RECORD_UNDONE &&
            (POLICY_STEP_INDEX(setup->which, later->step->after) == unit->index ||
             (later > unit && later->step->after == unit->step->after))) {
            return true;
        }
    }
    return false;
}

/* The step that it goes on from found all as it was to be: there is nothing to go on with. */
static bool has_no_beginning(const struct setup *setup, const struct setup_unit *unit)
{
    int first = unit->step->after >= 0 ? POLICY_STEP_INDEX(setup->which, unit->step->after) : -1;
    bool already = false;

    for (int i = 0; i < setup->n_units; i++) {
        if (setup->unit[i].index == first) {
            already = state_before(setup, &setup->unit[i]) == RECORD_ALREADY;
        }
    }
    return already && unit->step->human == NULL;
}

/* Nobody can see whether it is still so, or has to. */
static bool is_settled(
    const struct setup *setup, const struct setup_unit *unit, enum record_state state)
{
    return state == RECORD_SKIPPED ||
           (is_over(state) &&
            (!unit->step->has_status || unit->step->question || is_overtaken(setup, unit)));
}

static bool has_ended(const struct setup *setup, const char *step)
{
    for (int i = 0; i < setup->n_units; i++) {
        if (strcmp(setup->unit[i].step->name, step) == 0 &&
            !is_over(state_before(setup, &setup->unit[i]))) {
            return false;
        }
    }
    return true;
}

/* The run ends here, for whatever reason. What was to be so only until a later step, as a service
 * is stopped, is taken back at once, also after Ctrl-C. The next run does it again. */
static void take_back_passing(struct setup *setup)
{
    bool stopped = setup->stopped;

    setup->stopped = false;
    setup->finishes = true; /* who presses Ctrl-C again would leave nobody who serves */
    for (int i = setup->n_units - 1; i >= 0; i--) {
        struct setup_unit *unit = &setup->unit[i];
        enum record_state state = state_before(setup, unit);

        if (unit->step->undo_until != NULL && !has_ended(setup, unit->step->undo_until) &&
            (state == RECORD_DONE || state == RECORD_RUNNING || state == RECORD_FAILED)) {
            setup_take_back(setup, unit);
        }
    }
    setup->finishes = false;
    setup->stopped = stopped;
}

static enum next run_unit(struct setup *setup, struct setup_unit *unit)
{
    enum record_state before = state_before(setup, unit);

    unit->began_ms = setup_output_now_ms();
    unit->copied[0] = '\0';
    if (is_settled(setup, unit, before)) {
        return done_before(setup, unit, before);
    }
    if (!is_over(before) && has_no_beginning(setup, unit)) {
        struct setup_end end = {.detail = strdup("nothing was begun, so there is nothing to end")};
        enum next next = found_done(setup, unit, before, &end);

        setup_end_fini(&end);
        return next;
    }
    return unit->step->human != NULL ? human(setup, unit, before) : automatic(setup, unit, before);
}

/* Told to stop between a stop and the start that belongs to it, it would leave nobody who serves.
 * Returns how many units have ended then. */
static int go_through(struct setup *setup, int at)
{
    bool begun = at > 0 && setup->unit[at - 1].step->unbroken;

    while (setup->stopped && at < setup->n_units && setup->unit[at].step->unbroken &&
           (begun || state_before(setup, &setup->unit[at]) == RECORD_RUNNING)) {
        setup->stopped = false;
        setup->finishes = true;
        begun = run_unit(setup, &setup->unit[at]) == GO_ON;
        setup->finishes = false;
        setup->stopped = true;
        if (!begun) {
            break;
        }
        at++;
    }
    return at;
}

int setup_run(struct setup *setup)
{
    enum next next = GO_ON;
    int i;

    for (i = 0; i < setup->n_units && next == GO_ON; i++) {
        next = run_unit(setup, &setup->unit[i]);
    }
    if (next != GO_ON) {
        i = go_through(setup, i - 1) + 1;
    }
    if (next != GO_ON && i <= setup->n_units) {
        take_back_passing(setup);
        return setup_output_last(
            setup, BATON_NO, setup->stopped ? "stopped" : "refused",
            "stopped at step %d of %d. To go on: baton %s %s; to take back what was done: "
            "baton %s %s --undo",
            i, setup->n_units, setup->name, setup->group->name, setup->name, setup->group->name);
    }
    if (setup->which == POLICY_CLEAN) {
        return setup_output_last(setup, BATON_DONE, "", "All of it is removed.");
    }
    return setup_output_last(
        setup, BATON_DONE, "",
        "%s. Now let batond guard %s: systemctl enable --now batond, or baton reload if it runs.",
        setup->done == 0 ? "There is nothing left to do" : "All is done", setup->group->name);
}

/* ---- What would be done ------------------------------------------------------------------ */

/* Would one run before it that changes what its look sees? */
static bool is_outdated(const struct setup *setup, const struct setup_unit *unit)
{
    const struct setup_unit *other;

    for (other = setup->unit; other < unit; other++) {
        if (unit->step->after >= 0 && other->planned &&
            POLICY_STEP_INDEX(setup->which, unit->step->after) == other->index) {
            return true;
        }
    }
    return false;
}

static bool plan(struct setup *setup, struct setup_unit *unit, enum record_state before)
{
    struct setup_end end = {0};
    bool ok = true;

    if (unit->step->has_status && !is_outdated(setup, unit)) {
        setup_task(setup, unit, POLICY_STEP_STATUS, &end);
        if (end.outcome == GROUP_OK && is_over(before)) {
            done_before(setup, unit, before);
            goto out;
        } else if (end.outcome == GROUP_OK) {
            setup->already++;
            setup_output_end(setup, unit, "already", end.detail, NULL);
            goto out;
        }
        setup_end_fini(&end);
    }
    unit->planned = true;
    if (unit->step->human != NULL) {
        setup_output_end(setup, unit, "waits", "this will be for you to do", unit->step->human);
        goto out;
    }
    setup_task(setup, unit, POLICY_STEP_PLAN, &end);
    ok = end.outcome == GROUP_OK && !end.shadowed;
    setup_output_end(setup, unit, ok ? "plan" : "unknown", ok ? "" : end.detail, end.more);
out:
    setup_end_fini(&end);
    return ok;
}

int setup_dry_run(struct setup *setup)
{
    int failures = 0, i;

    for (i = 0; i < setup->n_units && !setup->stopped; i++) {
        struct setup_unit *unit = &setup->unit[i];
        enum record_state before = state_before(setup, unit);

        unit->began_ms = setup_output_now_ms();
        if (is_settled(setup, unit, before)) {
            done_before(setup, unit, before);
        } else {
            setup_output_begin(setup, unit);
            failures += !plan(setup, unit, before);
        }
    }
    if (setup->stopped) {
        return setup_output_last(setup, BATON_NO, "stopped", "stopped; nothing was changed");
    }
    if (failures > 0) {
        return setup_output_last(
            setup, BATON_NO, "unknown", "%d step%s can't be planned; nothing was changed", failures,
            failures == 1 ? "" : "s");
    }
    return setup_output_last(
        setup, BATON_DONE, "", "Nothing was changed. To do it: baton %s %s", setup->name,
        setup->group->name);
}
