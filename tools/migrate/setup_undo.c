/* The way back: what was done, in reverse order. */
#include "setup.h"

#include <stdlib.h>
#include <string.h>

struct name { /* of an entry of the record */
    char step[GROUP_NAME_MAX], node[GROUP_NAME_MAX];
};

static struct setup_unit *find_unit(const struct setup *setup, const char *step, const char *node)
{
    int i;

    for (i = 0; i < setup->n_units; i++) {
        if (strcmp(setup->unit[i].step->name, step) == 0 && strcmp(setup->unit[i].on, node) == 0) {
            return &setup->unit[i];
        }
    }
    return NULL;
}

/* It was to be so only until a later step, and that one has been made. */
static bool has_passed(const struct setup *setup, const struct setup_unit *unit)
{
    for (int i = 0; unit->step->undo_until != NULL && i < setup->n_units; i++) {
        const struct setup_unit *later = &setup->unit[i];
        enum record_state state = record_state(setup->record, later->step->name, later->on);

        if (strcmp(later->step->name, unit->step->undo_until) == 0) {
            return state != RECORD_NONE && state != RECORD_FAILED;
        }
    }
    return false;
}

/* Nothing of it can, or need, be taken back. */
static const char *why_it_stays(
    const struct setup *setup, const struct setup_unit *unit, enum record_state state)
{
    if (state == RECORD_ALREADY) {
        return "Baton did not change it";
    } else if (state == RECORD_SKIPPED || state == RECORD_WAITS) {
        return "it was not done";
    } else if (unit->step->human != NULL) {
        return "done by hand: undo it by hand, if you want that";
    } else if (!unit->step->has_undo) {
        return "this step has no undo";
    } else if (has_passed(setup, unit)) {
        return "its effect was temporary";
    }
    return NULL;
}

static bool put_undone(struct setup *setup, struct setup_unit *unit, const char *detail)
{
    struct baton_error error = {0};

    if (record_put(
            setup->record, unit->step->name, unit->on, RECORD_UNDONE, NULL, detail, &error) !=
        BATON_OK) {
        setup_output_end(setup, unit, "failed", error.text, NULL);
        return false;
    }
    return true;
}

bool setup_take_back(struct setup *setup, struct setup_unit *unit)
{
    struct baton_error error = {0};
    struct setup_end end;
    bool ok = false;

    unit->began_ms = setup_output_now_ms();
    unit->copied[0] = '\0';
    setup_output_begin(setup, unit);
    if (!setup_remember(setup, unit, &error) || setup_may_act(setup, &error) != BATON_OK) {
        setup_output_end(setup, unit, "failed", error.text, NULL);
        return false;
    }
    setup_task(setup, unit, POLICY_STEP_UNDO, &end);
    if (end.outcome == GROUP_OK) {
        ok = put_undone(setup, unit, end.detail);
    }
    if (end.outcome != GROUP_OK || ok) {
        setup_output_end(
            setup, unit,
            ok            ? "undone"
            : end.stopped ? "stopped"
                          : "failed",
            end.detail, NULL);
    }
    setup->done += ok;
    setup_end_fini(&end);
    return ok;
}

/* False: it ends here. */
static bool take_back(struct setup *setup, const char *step, const char *node)
{
    struct setup_unit *unit = find_unit(setup, step, node);
    enum record_state state = record_state(setup->record, step, node);
    const char *why;

    if (state == RECORD_UNDONE) {
        return true;
    }
    if (unit == NULL) {
        setup_output_print(
            setup, "  the policy has no step %s%s%s any more: it stays", step,
            node[0] != '\0' ? " on " : "", node);
        return true;
    }
    unit->began_ms = setup_output_now_ms();
    why = why_it_stays(setup, unit, state);
    if (why != NULL) {
        setup_output_end(setup, unit, "stays", why, NULL);
        return setup->args->dry_run || put_undone(setup, unit, why);
    }
    if (setup->args->dry_run) {
        setup_output_end(setup, unit, "plan", "would be undone", NULL);
        return true;
    }
    return setup_take_back(setup, unit);
}

static bool was_done(enum record_state state)
{
    return state == RECORD_RUNNING || state == RECORD_DONE || state == RECORD_FAILED;
}

/* What was done on one server can be taken back only there. After a change of names or priorities
 * the step is another server's: all would seem taken back, and the data would stay behind. */
static bool has_moved(const struct setup *setup, const struct name *name)
{
    bool elsewhere = false;
    int i;

    for (i = 0; i < setup->n_units; i++) {
        if (strcmp(setup->unit[i].step->name, name->step) == 0) {
            if (strcmp(setup->unit[i].on, name->node) == 0) {
                return false;
            }
            elsewhere = true;
        }
    }
    return elsewhere && was_done(record_state(setup->record, name->step, name->node));
}

/* All was so before, as this monitor's record says: another one has the record of who did it. */
static bool is_of_another(const struct setup *setup, const struct name *names, int count)
{
    bool already = false;
    int i;

    for (i = 0; i < count; i++) {
        const struct setup_unit *unit = find_unit(setup, names[i].step, names[i].node);
        enum record_state state = record_state(setup->record, names[i].step, names[i].node);

        if ((was_done(state) || state == RECORD_UNDONE) && (unit == NULL || unit->step->has_undo)) {
            return false;
        }
        already = already || (state == RECORD_ALREADY && unit != NULL && unit->step->has_undo);
    }
    return already;
}

/* Cut off, or refused half-way, an undo may leave nobody who serves: what a stop was to hold until
 * is done again. */
static void serve_on(struct setup *setup)
{
    struct setup_unit *starts = NULL;
    struct baton_error error = {0};
    struct setup_end end;

    for (int i = 0; i < setup->n_units; i++) {
        const char *until = setup->unit[i].step->undo_until;

        for (int j = 0; until != NULL && j < setup->n_units; j++) {
            starts = strcmp(setup->unit[j].step->name, until) == 0 ? &setup->unit[j] : starts;
        }
    }
    if (starts == NULL || setup->args->dry_run || setup_may_act(setup, &error) != BATON_OK ||
        record_state(setup->record, starts->step->name, starts->on) == RECORD_NONE ||
        !setup_remember(setup, starts, &error)) {
        return;
    }
    setup->stopped = false;
    setup->finishes = true;
    starts->began_ms = setup_output_now_ms();
    setup_task(setup, starts, POLICY_STEP_RUN, &end);
    setup_output_end(setup, starts, end.outcome == GROUP_OK ? "done" : "failed", end.detail, NULL);
    setup_end_fini(&end);
    setup->finishes = false;
}

int setup_undo(struct setup *setup)
{
    int count = record_count(setup->record), i;
    struct name *names = calloc((size_t)count + 1, sizeof *names);
    struct baton_error error = {0};
    bool ok = true;

    for (i = 0; i < count; i++) { /* the order is taken now: the record may change it */
        const char *step, *node;

        record_at(setup->record, i, &step, &node);
        snprintf(names[i].step, sizeof names[i].step, "%s", step);
        snprintf(names[i].node, sizeof names[i].node, "%s", node);
    }
    for (i = 0; i < count; i++) {
        if (has_moved(setup, &names[i])) {
            char on[GROUP_NAME_MAX];

            snprintf(on, sizeof on, "%s", names[i].node);
            free(names);
            return setup_output_last(
                setup, BATON_NO, "refused",
                "nothing is taken back: this was done on %s, and by the configuration other "
                "servers have its place now. Set names and priorities as they were then, take it "
                "back, and change them after",
                on);
        }
    }
    if (is_of_another(setup, names, count)) {
        free(names);
        return setup_output_last(
            setup, BATON_NO, "refused",
            "nothing is taken back: every step was already done when this monitor began, so it has "
            "no record of what was done. The data stay where they are");
    }
    for (i = count - 1; i >= 0 && ok && !setup->stopped; i--) {
        ok = take_back(setup, names[i].step, names[i].node);
    }
    free(names);
    if (!ok || setup->stopped) {
        serve_on(setup);
        return setup_output_last(
            setup, BATON_NO, "refused", "not all is taken back. To go on: baton %s %s --undo",
            setup->name, setup->group->name);
    }
    if (setup->args->dry_run) {
        return setup_output_last(setup, BATON_DONE, "", "Nothing was changed.");
    }
    if (record_retire(setup->record, "undone", &error) != BATON_OK) {
        return setup_output_last(setup, BATON_NO, baton_err_name(error.code), "%s", error.text);
    }
    return setup_output_last(
        setup, BATON_DONE, "",
        "Everything that can be undone is undone; data that was copied stays where "
        "it is.");
}
