/* What a fault may name: the things and effects that the policy declares, and what there is on a
 * node. A name that nobody knows would make a story that never happens. */
#include "base/names.h"
#include "sim/world/internal.h"

#include <stdio.h>
#include <string.h>

#define SERVICE "service:"
#define ADDRESS "address:"
#define LINK    "link:"

void sim_declares(struct sim *sim, const char *effect)
{
    struct sim_inside *inside = sim->inside;
    int i;

    for (i = 0; i < inside->n_known && strcmp(inside->known[i], effect) != 0; i++) {
    }
    if (i == inside->n_known && i < SIM_KNOWN_MAX) {
        snprintf(inside->known[inside->n_known++], SIM_NAME_MAX, "%s", effect);
    }
}

const char *fault_targets_thing(const struct sim *sim, int i, char name[SIM_NAME_MAX])
{
    const struct sim_inside *inside = sim->inside;

    if (i < inside->n_moves) {
        return inside->moves[i];
    }
    i -= inside->n_moves;
    if (i >= inside->n_known) {
        return NULL;
    }
    return exec_split(inside->known[i], name) != NULL ? name : inside->known[i];
}

void fault_targets_make_services(struct sim *sim, int node)
{
    char name[SIM_NAME_MAX];
    const char *thing;
    int i;

    /* What moves with the baton is a thing of each node from the start. */
    for (i = sim->inside->n_moves; (thing = fault_targets_thing(sim, i, name)) != NULL; i++) {
        if (strncmp(thing, SERVICE, strlen(SERVICE)) == 0) {
            model_thing(sim, node, thing);
        }
    }
}

bool sim_lacks_requirement(const struct sim *sim, int node)
{
    for (int i = 0; i < sim->node[node].n_things; i++) {
        const struct sim_thing *thing = &sim->node[node].thing[i];
        bool lacks =
            !thing->up && !model_moves(sim, thing->name) &&
            (model_is_service(thing->name) || strncmp(thing->name, LINK, strlen(LINK)) == 0);
        char start[2 * SIM_NAME_MAX];

        snprintf(start, sizeof start, "%s.start", thing->name);
        for (int j = 0; lacks && j < sim->inside->n_known; j++) {
            lacks = strcmp(sim->inside->known[j], start) != 0;
        }
        if (lacks && strcmp(thing->name, "service") != 0) {
            return true;
        }
    }
    return false;
}

bool fault_targets_has(const struct sim_node *node, const char *thing)
{
    int i;

    for (i = 0; i < node->n_things; i++) {
        if (model_means(thing, node->thing[i].name)) {
            return true;
        }
    }
    return false;
}

/* ---- All names, each for itself -------------------------------------------------------------- */

static bool is_known(const struct sim *sim, const char *thing)
{
    char name[SIM_NAME_MAX];
    const char *known;
    int i;

    for (i = 0; (known = fault_targets_thing(sim, i, name)) != NULL; i++) {
        if (model_means(thing, known)) {
            return true;
        }
    }
    for (i = 0; i < sim->n_nodes; i++) {
        if (fault_targets_has(&sim->node[i], thing)) {
            return true;
        }
    }
    return false;
}

static bool came_before(const struct sim *sim, int n, const char *thing)
{
    char name[SIM_NAME_MAX];
    int i;

    for (i = 0; i < n; i++) {
        if (strcmp(fault_targets_thing(sim, i, name), thing) == 0) {
            return true;
        }
    }
    return false;
}

/* "postfix, dovecot"; "" where services have no names. */
static void list_services(const struct sim *sim, char *text, size_t size)
{
    char name[SIM_NAME_MAX];
    const char *known;
    size_t len = 0;
    int i;

    text[0] = '\0';
    for (i = 0; (known = fault_targets_thing(sim, i, name)) != NULL && len < size; i++) {
        if (strncmp(known, SERVICE, strlen(SERVICE)) == 0 && !came_before(sim, i, known)) {
            len += (size_t)snprintf(
                text + len, size - len, "%s%s", len > 0 ? ", " : "", known + strlen(SERVICE));
        }
    }
}

static const char *nearest_thing(const struct sim *sim, const char *thing, char name[SIM_NAME_MAX])
{
    char other[SIM_NAME_MAX];
    int least = NEAR_TYPO + 1, off, i;
    const char *known;

    name[0] = '\0';
    for (i = 0; (known = fault_targets_thing(sim, i, other)) != NULL; i++) {
        off = near_distance(thing, known);
        if (off < least) {
            least = off;
            snprintf(name, SIM_NAME_MAX, "%s", known);
        }
    }
    return name[0] != '\0' ? name : NULL;
}

/* ---- Checks ---------------------------------------------------------------------------------- */

enum baton_err fault_targets_check_address(
    const struct sim *sim, const char *ip, struct baton_error *error)
{
    char list[SITE_ADDRESSES_TEXT_MAX] = "";

    if (model_address(sim, ip, strlen(ip)) >= 0) {
        return BATON_OK;
    }
    for (int i = 0; i < sim->n_addresses; i++) {
        names_append(list, sizeof list, sim->address[i].ip);
    }
    return baton_fail(
        error, BATON_INVALID, "the group has no floating address %s; there are: %s", ip,
        sim->n_addresses > 0 ? list : "none");
}

/* Where services have names, there are no others. What else a policy asks about is known only when
 * it does: there, what looks like a slip of the pen is one. */
static enum baton_err check_name(
    const struct sim *sim, const char *where, const char *thing, struct baton_error *error)
{
    char text[512], name[SIM_NAME_MAX];
    const char *near;

    if (is_known(sim, thing)) {
        return BATON_OK;
    }
    if (sim->n_addresses > 0 && strncmp(thing, ADDRESS, strlen(ADDRESS)) == 0) {
        return fault_targets_check_address(sim, thing + strlen(ADDRESS), error) != BATON_OK
                   ? BATON_INVALID
                   : baton_fail(
                         error, BATON_INVALID, "%s no \"%s\"; write \"address\"", where, thing);
    }
    list_services(sim, text, sizeof text);
    if (strncmp(thing, SERVICE, strlen(SERVICE)) == 0 && text[0] != '\0') {
        return baton_fail(
            error, BATON_INVALID, "%s no service %s; there are: %s", where, thing + strlen(SERVICE),
            text);
    }
    near = nearest_thing(sim, thing, name);
    return near == NULL ? BATON_OK
                        : baton_fail(
                              error, BATON_INVALID, "%s no \"%s\"; did you mean \"%s\"?", where,
                              thing, near);
}

enum baton_err fault_targets_check_thing(
    const struct sim *sim, const struct sim_node *node, const char *thing,
    struct baton_error *error)
{
    char where[SIM_NAME_MAX + 8];

    snprintf(where, sizeof where, "%s has", node->name);
    return check_name(sim, where, thing, error);
}

enum baton_err fault_targets_check_effect(
    const struct sim *sim, const char *effect, struct baton_error *error)
{
    const struct sim_inside *inside = sim->inside;
    char thing[SIM_NAME_MAX];
    int i;

    for (i = 0; i < inside->n_known; i++) {
        if (strcmp(inside->known[i], effect) == 0) {
            return BATON_OK;
        }
    }
    return exec_split(effect, thing) == NULL ? BATON_OK
                                             : check_name(sim, "the policy has", thing, error);
}
