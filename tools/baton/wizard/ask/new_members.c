/* The units that belong to the service besides the named ones: which they are, which are optional,
 * their order, and the table that shows them. */
#include "baton/wizard/new.h"

#include "base/names.h"
#include "base/text.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* ---- The questions ---- */

bool new_set_optional(struct wizard *wizard, const char *answer)
{
    char *copy = strdup(text_equals(answer, NEW_NONE) ? "" : answer), *rest;
    bool ok = true;

    for (int i = 0; i < wizard->n_units; i++) {
        wizard->units[i].is_optional = false;
    }
    for (const char *name = strtok_r(copy, ", ", &rest); ok && name != nullptr;
         name = strtok_r(nullptr, ", ", &rest)) {
        struct new_unit *unit = new_find_unit(wizard, name);

        if (unit == nullptr) {
            ok = new_fail(wizard, BATON_INVALID, "%s is not one of %s", name, wizard->unit);
        } else if (wizard->shape == NEW_PROXY) {
            ok = new_fail(
                wizard, BATON_INVALID, "%s runs on all servers, so it can't be optional", name);
        } else {
            unit->is_optional = true;
        }
    }
    free(copy);
    return ok;
}

static bool set_optional(struct wizard *wizard, const char *answer)
{
    return new_set_optional(wizard, answer) &&
           (!wizard->units->is_optional ||
            new_fail(
                wizard, BATON_INVALID, "%s is the service itself, so it can't be optional",
                wizard->units->name));
}

/* --with names units that the service needs. */
static bool prompt_optional(struct wizard *wizard, const json_t *site)
{
    char proposal[sizeof wizard->unit] = "";
    struct question question = {
        "Which units are optional, so that their failure moves nothing (or none)?",
        "--optional",
        wizard->args->optional,
        proposal,
        proposal,
        set_optional,
        true};

    for (int i = wizard->n_named; i < wizard->n_units; i++) {
        struct new_unit *unit = &wizard->units[i];
        const json_t *entry = json_object_get(site, unit->name);

        text_copy(unit->reason, sizeof unit->reason, json_text_at(entry, "reason"));
        if (json_bool_at(entry, "optional") && wizard->args->with == nullptr) {
            names_append(proposal, sizeof proposal, unit->name);
        }
    }
    if (question.given == nullptr && proposal[0] == '\0') {
        if (wizard->takes_proposals || wizard->n_taken == 0 || wizard->n_units == 1 ||
            wizard->shape == NEW_PROXY) {
            return true;
        }
        text_copy(proposal, sizeof proposal, NEW_NONE);
    }
    return new_get_answer(wizard, &question);
}

/* Without a person, one server's word must not start a unit on the others. */
static bool check_confirmed(struct wizard *wizard, json_t *site, const char *proposal)
{
    const char *name;
    json_t *entry;

    json_object_foreach(site, name, entry)
    {
        if (!json_bool_at(entry, "confirmed")) {
            return new_fail(
                wizard, BATON_REFUSED,
                "%s seems to belong to the service (%s), but not all servers have enabled or "
                "configured it. Answer with --with, which may be " NEW_NONE " or: %s",
                name, json_text_at(entry, "reason"), proposal);
        }
    }
    return true;
}

static bool prompt_units(struct wizard *wizard, json_t *site)
{
    char proposal[sizeof wizard->unit];
    struct question question = {
        "Which other units belong to the service (or none)?",
        "--with",
        wizard->args->with,
        proposal,
        proposal,
        new_set_companions,
        true};
    bool is_correcting = wizard->n_taken > 0 && !wizard->takes_proposals;

    if (new_join_facts(json_incref(site), proposal, sizeof proposal) == 0) {
        if (question.given == nullptr && !is_correcting) {
            return true;
        }
        text_copy(proposal, sizeof proposal, NEW_NONE);
    }
    if (question.given == nullptr && !check_confirmed(wizard, site, proposal)) {
        if (!new_can_prompt(wizard)) {
            return false;
        }
        question.fallback = nullptr;
    }
    return new_get_answer(wizard, &question);
}

bool new_prompt_companions(struct wizard *wizard)
{
    json_t *site = new_find_site(wizard);
    bool ok = site != nullptr && prompt_units(wizard, site) && prompt_optional(wizard, site);

    json_decref(site);
    new_link_units(wizard);
    return ok;
}

/* ---- The order ---- */

/* The mail policy starts its own units after the other required ones. */
static int get_stage(const struct wizard *wizard, const struct new_unit *unit)
{
    if (unit->is_optional) {
        return 2;
    }
    return new_is_in_mail_policy(wizard, unit) ? 1 : 0;
}

static bool is_after(const struct wizard *wizard, int later, int earlier)
{
    return new_rate_fact(wizard, wizard->units[later].name, "after", wizard->units[earlier].name) ==
           NEW_AGREED;
}

/* The named units keep the order in which they were given. Units that use each other get no order
 * from that. */
static bool follows(const struct wizard *wizard, int later, int earlier, bool heeds_use)
{
    const struct new_unit *one = &wizard->units[later], *other = &wizard->units[earlier];

    if (get_stage(wizard, one) != get_stage(wizard, other)) {
        return get_stage(wizard, one) > get_stage(wizard, other);
    }
    if (later < wizard->n_named && earlier < wizard->n_named) {
        return earlier < later;
    }
    return is_after(wizard, later, earlier) ||
           (heeds_use && one->uses[earlier] && !other->uses[later]);
}

/* Returns the first unit that follows none of the unplaced ones, or -1. The companions come before
 * the named units, and first of all those that write to the storage, such as a database. */
static int find_next(const struct wizard *wizard, const bool is_placed[], bool heeds_use)
{
    int next = -1;

    for (int i = 0; i < wizard->n_units; i++) {
        int index = (wizard->n_named + i) % wizard->n_units;
        bool is_free = !is_placed[index];

        for (int other = 0; is_free && other < wizard->n_units; other++) {
            is_free = is_placed[other] || !follows(wizard, index, other, heeds_use);
        }
        if (is_free && wizard->units[index].writes_storage && index >= wizard->n_named) {
            return index;
        }
        next = is_free && next < 0 ? index : next;
    }
    return next;
}

const struct new_unit *new_get_ordered_unit(const struct wizard *wizard, int rank)
{
    bool is_placed[NEW_UNITS_MAX] = {};
    int next = 0;

    for (int n_placed = 0; n_placed <= rank; n_placed++) {
        next = find_next(wizard, is_placed, true);
        if (next < 0) {
            next = find_next(wizard, is_placed, false);
        }
        for (int i = 0; next < 0; i++) { /* All wait for each other. */
            next = is_placed[i] ? -1 : i;
        }
        is_placed[next] = true;
    }
    return &wizard->units[next];
}

/* ---- The table ---- */

#define NAMED_MAX  3 /* units in a sentence */
#define PROBE_SIZE (2 * NEW_WORD_SIZE)

const char *new_name_units(const struct wizard *wizard)
{
    return wizard->n_units <= NAMED_MAX || wizard->on_windows ? wizard->unit : "the service";
}

static int format_probe(const struct wizard *wizard, const struct new_unit *unit, char *text)
{
    if (unit->page[0] != '\0') {
        return snprintf(text, PROBE_SIZE, "%d, %s", unit->port, unit->page);
    }
    if (unit->port == 0) {
        return snprintf(text, PROBE_SIZE, "its state");
    }
    return snprintf(
        text, PROBE_SIZE, "%d%s", unit->port, new_is_on_loopback(wizard, unit) ? ", local" : "");
}

static void print_storage(const struct wizard *wizard)
{
    if (wizard->shape == NEW_DISK) {
        fprintf(wizard->out, "  Data: on the disk %s\n", wizard->device);
    } else if (wizard->share[0] != '\0') {
        fprintf(wizard->out, "  Data: on the share %s\n", wizard->share);
    } else {
        fprintf(wizard->out, "  Data: not shared\n");
    }
    fprintf(
        wizard->out, "  Standby: %s%s\n",
        wizard->shape == NEW_PROXY ? "hot (the units run on all servers, and the address moves)"
                                   : "cold (the units run only on the active server)",
        wizard->has_mail_policy ? ", with the mail policy" : "");
}

static void print_other_listeners(struct wizard *wizard)
{
    json_t *units = new_list_facts(wizard, nullptr, "listener", NEW_REPORTED), *unused;
    char list[sizeof wizard->unit] = "";
    const char *name;

    json_object_foreach(units, name, unused)
    {
        if (new_find_any_group(wizard, name) == nullptr && new_find_unit(wizard, name) == nullptr) {
            names_append(list, sizeof list, name);
        }
    }
    json_decref(units);
    if (list[0] != '\0') {
        fprintf(wizard->out, "  Left behind, although they also listen: %s\n", list);
    }
}

void new_print_table(struct wizard *wizard)
{
    int name_width = (int)strlen("UNIT"), probe_width = (int)strlen("PROBE");
    char probe[PROBE_SIZE];
    bool has_optional = false;

    for (const struct new_unit *unit = wizard->units; unit < wizard->units + wizard->n_units;
         unit++) {
        int len = format_probe(wizard, unit, probe);

        name_width = MAX(name_width, (int)strlen(unit->name));
        probe_width = MAX(probe_width, len);
        has_optional |= unit->is_optional;
    }
    fprintf(
        wizard->out, "\nThe service, in start order:\n  %-*s  %-8s  %-*s  WHY\n", name_width,
        "UNIT", "ROLE", probe_width, "PROBE");
    for (int i = 0; i < wizard->n_units; i++) {
        const struct new_unit *unit = new_get_ordered_unit(wizard, i);

        format_probe(wizard, unit, probe);
        fprintf(
            wizard->out, "  %-*s  %-8s  %-*s  %s\n", name_width, unit->name,
            unit->is_optional ? "optional" : "required", probe_width, probe,
            unit->reason[0] != '\0' ? unit->reason : "the service");
    }
    print_storage(wizard);
    print_other_listeners(wizard);
    if (has_optional) {
        fprintf(wizard->out, "An optional unit moves too, but its failure stops nothing else.\n");
    }
    fputc('\n', wizard->out);
}
