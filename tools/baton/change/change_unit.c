/* `baton add --unit`: inspects a side service on the group's servers, and prepares it there. */
#include "change.h"

#include "base/text.h"

#include <stdlib.h>
#include <string.h>

static const char *get_unit_tag(const struct wizard *wizard)
{
    return wizard->on_windows ? "service" : "unit";
}

static bool connect_servers(struct change *change)
{
    struct wizard *wizard = &change->wizard;
    const struct config_group *group = change->group[0];

    wizard->on_windows = group->node->transport == CONFIG_WINRM;
    wizard->model = wizard->on_windows ? group->node : NULL;
    for (int i = 0; i < group->n_nodes; i++) {
        if (group->node[i].transport == CONFIG_LOCAL || group->node[i].ssh.powershell) {
            return new_fail(
                wizard, BATON_REFUSED,
                "this command needs Linux nodes with <ssh>, or nodes with <winrm>. Edit %s by "
                "hand, "
                "and run: baton reload",
                group->file);
        }
        if (!new_connect_server(wizard, &wizard->server[i])) {
            return false;
        }
    }
    return true;
}

/* Sets `unit_follows` if systemd starts a new unit after one of the group's, or if the new units
 * use the group's, or are optional, and none of the group's uses them. */
static bool find_order(struct change *change)
{
    struct wizard *wizard = &change->wizard;
    const struct config_group *group = change->group[0];
    struct new_server *active = wizard->owner != nullptr ? wizard->owner : wizard->server;
    char all[4 * sizeof wizard->unit];
    bool is_client = false, is_used = false;

    text_copy(all, sizeof all, wizard->unit);
    for (int i = 0; i < group->n_resources; i++) {
        if (text_equals(group->resource[i].tag, "unit")) {
            names_append(all, sizeof all, site_element_attribute(&group->resource[i], "name"));
        }
    }
    if (!new_inspect_server(
            wizard, wizard->server, "find the start order", "print_service_facts", all, "") ||
        !new_inspect_server(wizard, active, "find the start order", "print_site_facts", all, "")) {
        return false;
    }
    for (int i = 0; i < group->n_resources; i++) {
        const char *name = site_element_attribute(&group->resource[i], "name");

        for (int k = 0; name != NULL && k < wizard->n_units; k++) {
            change->unit_follows |=
                new_rate_fact(wizard, wizard->units[k].name, "after", name) != NEW_UNREPORTED;
            is_client |=
                wizard->units[k].is_optional || new_uses_unit(wizard, wizard->units[k].name, name);
            is_used |= new_uses_unit(wizard, name, wizard->units[k].name);
        }
    }
    change->unit_follows |= is_client && !is_used;
    return true;
}

static bool find_owner(struct change *change)
{
    struct wizard *wizard = &change->wizard;
    const json_t *status = change_get_status(change, 0);
    int owner = change_find_owner(change, 0);

    wizard->owner = owner != GROUP_NOBODY ? &wizard->server[owner] : NULL;
    if (json_is_object(json_object_get(status, "move")) ||
        (wizard->owner == NULL && !json_bool_at(status, "stopped"))) {
        return new_fail(
            wizard, BATON_REFUSED, "%s moves, or has no active node; see: baton status %s",
            wizard->group, wizard->group);
    }
    return true;
}

bool change_inspect_units(struct change *change, const char *units)
{
    struct wizard *wizard = &change->wizard;
    const char *floating = change->group[0]->floating;

    wizard->shape = change_moves_only_addresses(change, 0) ? NEW_PROXY : NEW_SHARE;
    if (floating != NULL) {
        snprintf(
            wizard->floating, sizeof wizard->floating, "%.*s", (int)strcspn(floating, "/"),
            floating);
    }
    if (!new_prepare_askpass(wizard) || !connect_servers(change) || !new_set_units(wizard, units) ||
        !new_check_replication(wizard) || !find_owner(change)) {
        return false;
    }
    if (wizard->args->optional != nullptr && !new_set_optional(wizard, wizard->args->optional)) {
        return false;
    }
    new_sum_up_units(wizard);
    if (!new_prompt_probes(wizard) || !new_settle_probes(wizard) ||
        !new_check_service_ports(wizard)) {
        return false;
    }
    return wizard->on_windows || wizard->shape == NEW_PROXY || find_order(change);
}

/* A unit of the policy starts after all of <resources>. */
void change_edit_units(const struct change *change, char **text)
{
    const struct wizard *wizard = &change->wizard;
    struct xml_span parent = change_find_group(*text, change->group[0]), before = {0};
    struct xml_span resources = xml_edit_find(*text, parent, "resources", NULL, NULL);
    bool is_required = wizard->shape == NEW_PROXY;
    bool is_wrapped = !is_required && resources.end == 0;
    char *xml, start[32];
    size_t len;
    FILE *out = open_memstream(&xml, &len);

    if (is_required || is_wrapped) {
        before =
            xml_edit_find(*text, parent, resources.end != 0 ? "resources" : "policy", NULL, NULL);
    } else {
        parent = resources;
    }
    if (!is_required && !is_wrapped && !change->unit_follows) {
        before = xml_edit_find(*text, parent, get_unit_tag(wizard), NULL, NULL);
    }
    snprintf(start, sizeof start, "%s<%s name=\"", is_wrapped ? "  " : "", get_unit_tag(wizard));
    fputs(is_wrapped ? "<resources>\n" : "", out);
    new_print_units(wizard, out, is_required ? "<require unit=\"" : start);
    fputs(is_wrapped ? "</resources>" : "", out);
    fclose(out);
    xml_edit_add_child(text, parent, before, xml);
    free(xml);
}

static bool can_observe(const struct change *change)
{
    return !change->wizard.args->no_observe && !change->wizard.on_windows &&
           change_is_wanted_running(change_get_status(change, 0));
}

void change_print_units_plan(const struct change *change)
{
    const struct wizard *wizard = &change->wizard;

    new_print_boot_plan(wizard);
    new_print_service_plan(wizard);
    fprintf(
        wizard->out,
        wizard->shape == NEW_PROXY ? "  - require %s on each server of %s\n"
                                   : "  - run %s only on the active server of %s\n",
        wizard->unit, wizard->group);
    if (can_observe(change)) {
        fprintf(
            wizard->out, "  - RESTART %s once, to observe which files it uses (or: --no-observe)\n",
            wizard->group);
    }
}

bool change_prepare_units(struct change *change)
{
    struct wizard *wizard = &change->wizard;
    const struct new_server *owner = wizard->owner;
    bool ok = change_fetch_status(change) && find_owner(change);

    if (ok && wizard->owner != owner) {
        return new_fail(
            wizard, BATON_REFUSED, "%s has moved meanwhile. Run the command again", wizard->group);
    }
    for (int i = 0; ok && i < wizard->n_servers; i++) {
        ok = new_hold_signals(wizard) && new_set_autostart(wizard, &wizard->server[i]);
    }
    ok = ok && new_stop_standbys(wizard) && new_start_service(wizard);
    new_release_signals();
    return ok;
}

bool change_observe_units(struct change *change)
{
    struct wizard *wizard = &change->wizard;
    struct args args = new_make_daemon_args(wizard);

    if (!can_observe(change)) {
        return true;
    }
    return new_await_observation(wizard, &args, &change->status) &&
           new_check_data(wizard, change_get_status(change, 0));
}
