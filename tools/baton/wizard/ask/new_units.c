/* The units of the service that `baton new` guards, and the mail policy for Postfix and Dovecot. */
#include "baton/wizard/new.h"

#include "base/names.h"
#include "base/text.h"

#include <stdlib.h>
#include <string.h>

#define SMTP_PORT  25
#define IMAP_PORT  143
#define IMAPS_PORT 993

int new_get_mail_port(const char *unit)
{
    if (strcmp(unit, "postfix.service") == 0 || strcmp(unit, "postfix@-.service") == 0) {
        return SMTP_PORT;
    }
    return strcmp(unit, "dovecot.service") == 0 ? IMAP_PORT : 0;
}

bool new_is_sshd(const char *unit)
{
    return strcmp(unit, "ssh.service") == 0 || strcmp(unit, "sshd.service") == 0;
}

bool new_is_in_mail_policy(const struct wizard *wizard, const struct new_unit *unit)
{
    return wizard->has_mail_policy && new_get_mail_port(unit->name) != 0;
}

/* ---- Units of other groups ---- */

static bool has_element(
    const struct site_element *list, int count, const char *attribute, const char *value)
{
    for (int i = 0; i < count; i++) {
        const char *given = site_element_attribute(&list[i], attribute);

        if (given != NULL && strcmp(given, value) == 0) {
            return true;
        }
    }
    return false;
}

/* Proxies can share a required unit, but a group that moved it would stop it on the standbys. */
static bool group_manages_unit(
    const struct config_group *group, const char *unit, enum new_shape new_shape)
{
    bool is_required = has_element(group->requirement, group->n_requirements, "unit", unit);

    if (has_element(group->resource, group->n_resources, "name", unit) ||
        (is_required && new_shape != NEW_PROXY)) {
        return true;
    }
    for (int i = 0; i < group->n_params; i++) {
        if (strcmp(group->param[i].value, unit) == 0) {
            return true;
        }
    }
    if (new_has_policy(group, NEW_MAIL_POLICY)) {
        return new_get_mail_port(unit) != 0;
    }
    return strcmp(unit, "MailService") == 0 && new_has_policy(group, NEW_NLB_POLICY);
}

const char *new_find_unit_group(
    const struct wizard *wizard, const struct new_server *server, const char *unit)
{
    for (int i = 0; wizard->existing != NULL && i < wizard->existing->n_groups; i++) {
        const struct config_group *group = &wizard->existing->group[i];

        for (int j = 0; j < group->n_nodes; j++) {
            if (group_manages_unit(group, unit, wizard->shape) &&
                new_server_has_ip(server, group->node[j].address)) {
                return group->name;
            }
        }
    }
    return NULL;
}

const char *new_find_any_group(const struct wizard *wizard, const char *unit)
{
    const char *group = nullptr;

    for (int i = 0; group == nullptr && i < wizard->n_servers; i++) {
        group = new_find_unit_group(wizard, &wizard->server[i], unit);
    }
    return group;
}

/* Fails if another group manages the unit on this server, since it could then run twice. */
static bool check_unmanaged(
    struct wizard *wizard, const struct new_server *server, const char *unit)
{
    const char *group = new_find_unit_group(wizard, server, unit);

    return group == NULL ||
           new_fail(
               wizard, BATON_REFUSED, "the group %s already manages %s on %s; see %s", group, unit,
               server->name, wizard->file);
}

/* ---- Inspecting a unit ---- */

/* Fails for a unit that is meant to exit, because Baton would take each exit for a failure. */
static bool check_not_job(struct wizard *wizard, const struct new_server *server)
{
    const char *advice = "Guard its timer instead: --unit ";
    char timers[NEW_WORD_SIZE];

    if (!new_has_property(server, "job", "yes")) {
        return true;
    }
    if (new_join_facts(
            new_list_facts(wizard, NULL, "timer", NEW_REPORTED), timers, sizeof timers) == 0) {
        advice =
            "Give it a timer and guard that, or set RemainAfterExit=yes if it has a lasting effect";
    }
    return new_fail(
        wizard, BATON_REFUSED, "%s is a one-shot job, which Baton would run again and again. %s%s",
        new_get_property(server, "Id", 0), advice, timers);
}

/* An alias like redis.service exists only while its unit is enabled. Returns the real name that the
 * first server has reported if this server's unit file has the alias too, and else `name`. */
static const char *resolve_alias(struct wizard *wizard, struct new_server *server, const char *name)
{
    const char *id = new_get_property(wizard->server, "Id", 0);
    char service[2 * NEW_WORD_SIZE];

    if (wizard->on_windows || server == wizard->server ||
        !new_inspect_server(wizard, server, "inspect the unit", "print_unit_names", id, "")) {
        return name;
    }
    snprintf(service, sizeof service, "%s.service", name);
    if (new_has_property(server, "unit-name", name) ||
        new_has_property(server, "unit-name", service)) {
        return id;
    }
    return name;
}

static bool inspect_unit_on(struct wizard *wizard, struct new_unit *unit, int index)
{
    struct new_server *server = &wizard->server[index];
    const char *relative;

    if (!new_inspect_unit(wizard, server, resolve_alias(wizard, server, unit->name)) ||
        !check_not_job(wizard, server)) {
        return false;
    }
    if (new_has_property(server, "hollow", "yes")) {
        return new_fail(
            wizard, BATON_REFUSED,
            "%s only starts other units, and has none on %s that start and stop with it. Name the "
            "unit that does the work; see: systemctl list-units --all '%.*s@*'",
            unit->name, server->name, (int)strcspn(unit->name, "."), unit->name);
    }
    unit->on[index].runs = server->runs;
    unit->on[index].is_complete = server->runs && !new_has_property(server, "complete", "no");
    unit->on[index].enabled = server->enabled;
    for (size_t i = 0; (relative = new_get_property(server, "relative", i)) != NULL; i++) {
        if (!check_unmanaged(wizard, server, relative)) {
            return false;
        }
    }
    return check_unmanaged(wizard, server, new_get_property(server, "Id", 0));
}

/* Also replaces the unit's name by the real one, which outlasts an alias. */
static bool inspect_unit(struct wizard *wizard, struct new_unit *unit)
{
    for (int i = 0; i < wizard->n_servers; i++) {
        if (!inspect_unit_on(wizard, unit, i)) {
            return false;
        }
    }
    if (!new_check_fact(
            wizard, "Id", NEW_AGREED, "the real name of the service",
            "Give --unit the name that it has on all servers")) {
        return false;
    }
    text_copy(unit->name, sizeof unit->name, new_get_fact(wizard, "Id", NEW_AGREED));
    return true;
}

/* Replaces an umbrella, such as postgresql.service, by its instance that serves. The umbrella would
 * include every instance that is created later. */
static bool choose_instance(struct wizard *wizard, struct new_unit *unit)
{
    char names[sizeof wizard->unit];
    json_t *instances;
    size_t count;

    for (int i = 0; !wizard->on_windows && i < wizard->n_servers; i++) {
        if (!new_inspect_server(
                wizard, &wizard->server[i], "inspect the unit", "print_instances", unit->name,
                "")) {
            return false;
        }
    }
    instances = new_list_facts(wizard, unit->name, "serving-instance", NEW_REPORTED);
    if (json_object_size(instances) == 0) {
        json_decref(instances);
        instances = new_list_facts(wizard, unit->name, "instance", NEW_REPORTED);
    }
    count = new_join_facts(instances, names, sizeof names);
    if (count == 0) {
        return true;
    }
    if (count > 1) {
        return new_fail(
            wizard, BATON_REFUSED, "%s only starts its instances. Name those to guard: %s",
            unit->name, names);
    }
    if (new_rate_fact(wizard, unit->name, "instance", names) != NEW_AGREED) {
        return new_fail_dispute(
            wizard, unit->name, "instance", "the instance of the service",
            "Name the instance to guard with --unit");
    }
    fprintf(wizard->out, "The instance of %s is %s.\n", unit->name, names);
    text_copy(unit->name, sizeof unit->name, names);
    return true;
}

struct new_unit *new_find_unit(struct wizard *wizard, const char *name)
{
    char service[2 * NEW_WORD_SIZE];

    snprintf(service, sizeof service, "%s.service", name);
    for (struct new_unit *unit = wizard->units; unit < wizard->units + wizard->n_units; unit++) {
        if (text_equals(unit->name, name) || text_equals(unit->name, service) ||
            new_rate_fact(wizard, unit->name, "includes", name) == NEW_AGREED) {
            return unit;
        }
    }
    return nullptr;
}

static bool add_unit(struct wizard *wizard, const char *name)
{
    const char *allowed = wizard->on_windows ? NEW_ALNUM ".-_$#() " : NEW_ALNUM ".-_@:\\";
    struct new_unit unit = {0};

    if (!new_is_valid_name(name, allowed, sizeof unit.name)) {
        return new_fail(
            wizard, BATON_INVALID, "%s is not the name of a %s", name,
            wizard->on_windows ? "Windows service" : "systemd unit");
    }
    if (wizard->n_units == NEW_UNITS_MAX) {
        return new_fail(
            wizard, BATON_INVALID, "baton new takes up to %d units; add the others to %s later",
            NEW_UNITS_MAX, wizard->file);
    }
    text_copy(unit.name, sizeof unit.name, name);
    if (!choose_instance(wizard, &unit) || !inspect_unit(wizard, &unit)) {
        return false;
    }
    if (new_is_sshd(unit.name) && wizard->shape != NEW_PROXY) {
        return new_fail(
            wizard, BATON_REFUSED,
            "Baton logs in through %s, so it must run on all servers: --shape proxy", unit.name);
    }
    if (new_find_unit(wizard, unit.name) == nullptr) {
        wizard->units[wizard->n_units++] = unit;
    }
    return true;
}

/* Sets `wizard->unit`, and on Linux asks the servers for the units' ports. */
static bool inspect_service(struct wizard *wizard)
{
    bool ok = true;

    wizard->unit[0] = '\0';
    for (int i = 0; i < wizard->n_units; i++) {
        names_append(wizard->unit, sizeof wizard->unit, wizard->units[i].name);
    }
    for (int i = 0; ok && !wizard->on_windows && i < wizard->n_servers; i++) {
        ok = new_inspect_server(
            wizard, &wizard->server[i], "find the ports", "print_service_facts", wizard->unit, "");
    }
    return ok;
}

static bool add_units(struct wizard *wizard, const char *list)
{
    const char *separators = wizard->on_windows ? "," : ", ";
    char *copy = strdup(list), *rest;
    bool ok = true;

    for (char *name = strtok_r(copy, separators, &rest); ok && name != NULL;
         name = strtok_r(NULL, separators, &rest)) {
        ok = add_unit(wizard, name + strspn(name, " "));
    }
    free(copy);
    if (ok && wizard->n_units == 0) {
        return new_fail(wizard, BATON_INVALID, "name at least one unit");
    }
    return ok && inspect_service(wizard);
}

bool new_set_units(struct wizard *wizard, const char *answer)
{
    wizard->n_units = 0;
    if (!add_units(wizard, answer)) {
        return false;
    }
    wizard->n_named = wizard->n_units;
    for (int i = 0; wizard->n_units > 1 && i < wizard->n_units; i++) {
        if (new_rate_fact(wizard, NULL, "smartermail", wizard->units[i].name) != NEW_UNREPORTED) {
            return new_fail(
                wizard, BATON_INVALID, "name only %s, and add other services to %s later",
                wizard->units[i].name, wizard->file);
        }
    }
    return true;
}

bool new_set_companions(struct wizard *wizard, const char *answer)
{
    bool had_companions = wizard->n_units > wizard->n_named;

    wizard->n_units = wizard->n_named;
    if (text_equals(answer, NEW_NONE)) {
        return !had_companions || inspect_service(wizard);
    }
    return add_units(wizard, answer);
}

/* ---- The mail policy ---- */

static int count_instances(const struct wizard *wizard, const struct new_unit *unit)
{
    int count = 0;

    for (int i = 0; i < wizard->n_servers; i++) {
        count += unit->on[i].runs;
    }
    return count;
}

/* The mail policy probes each server at its own address. */
static bool listens_on(const struct wizard *wizard, const struct new_unit *unit, int port)
{
    char text[16], address[INET6_ADDRSTRLEN];

    snprintf(text, sizeof text, "%d", port);
    new_find_listener(wizard, unit, port, address);
    return new_rate_fact(wizard, unit->name, "listens", text) != NEW_UNREPORTED &&
           strcmp(address, new_find_instance(wizard, unit)->address) == 0;
}

int new_choose_mail_port(const struct wizard *wizard, const struct new_unit *unit)
{
    int usual = new_get_mail_port(unit->name);

    if (count_instances(wizard, unit) == 0 || listens_on(wizard, unit, usual)) {
        return usual;
    }
    return usual == IMAP_PORT && listens_on(wizard, unit, IMAPS_PORT) ? IMAPS_PORT : 0;
}

/* Returns true if the service has the policy's unit for this usual port, and it can be probed. */
static bool has_mail_unit(const struct wizard *wizard, int port)
{
    for (const struct new_unit *unit = wizard->units; unit < wizard->units + wizard->n_units;
         unit++) {
        if (new_get_mail_port(unit->name) == port) {
            return new_choose_mail_port(wizard, unit) != 0;
        }
    }
    return false;
}

static const char *propose_standby(const struct wizard *wizard)
{
    const struct args *args = wizard->args;

    if (text_equals(args->address, NEW_NONE) || text_equals(args->ports, NEW_NONE)) {
        return NEW_NONE;
    }
    if (wizard->shape == NEW_PROXY) {
        return "hot";
    }
    if (wizard->shape == NEW_DISK || new_is_fence_given(args, "self")) {
        return "cold";
    }
    /* Any further unit, such as a database, may be one that must not run twice. */
    for (int i = 0; i < wizard->n_units; i++) {
        const struct new_unit *unit = &wizard->units[i];

        if (new_get_mail_port(unit->name) == 0 &&
            (unit->writes_storage || count_instances(wizard, unit) < wizard->n_servers)) {
            return "cold";
        }
    }
    return "hot";
}

/* The mail policy starts and stops postfix.service, which every distribution has. */
static bool use_policy_units(struct wizard *wizard)
{
    for (int i = 0; i < wizard->n_units; i++) {
        struct new_unit *unit = &wizard->units[i];

        if (strcmp(unit->name, "postfix@-.service") == 0) {
            text_copy(unit->name, sizeof unit->name, "postfix.service");
            return inspect_unit(wizard, unit) && inspect_service(wizard);
        }
    }
    return true;
}

/* A hot standby runs all units. The optional ones are left alone, since a required unit would move
 * the address. */
static bool prepare_hot_standby(struct wizard *wizard)
{
    int count = 0;

    for (const struct new_unit *unit = wizard->units; unit < wizard->units + wizard->n_units;
         unit++) {
        if (unit->writes_storage && !unit->is_optional && new_get_mail_port(unit->name) == 0 &&
            count_instances(wizard, unit) < wizard->n_servers) {
            return new_fail(
                wizard, BATON_REFUSED,
                "%s writes to %s, and a hot standby would run it twice. Choose a cold standby",
                unit->name, wizard->share);
        }
    }
    for (int i = 0; i < wizard->n_units; i++) {
        if (!wizard->units[i].is_optional) {
            wizard->units[count++] = wizard->units[i];
        }
    }
    wizard->shape = NEW_PROXY;
    if (count == wizard->n_units) {
        return true;
    }
    wizard->n_units = count;
    new_link_units(wizard);
    return inspect_service(wizard);
}

static bool set_mail_policy(struct wizard *wizard, const char *answer)
{
    bool is_hot = strcmp(answer, "hot") == 0;
    enum new_shape impossible = is_hot ? NEW_DISK : NEW_PROXY;

    if (strcmp(answer, NEW_NONE) == 0) {
        return true;
    }
    if (!is_hot && strcmp(answer, "cold") != 0) {
        return new_fail(wizard, BATON_INVALID, "%s is not hot, cold or " NEW_NONE, answer);
    }
    if (wizard->shape == impossible) {
        return new_fail(
            wizard, BATON_INVALID, "the shape disk needs a cold standby, and proxy a hot one");
    }
    if (is_hot && !prepare_hot_standby(wizard)) {
        return false;
    }
    wizard->has_mail_policy = true;
    for (int i = 0; i < wizard->n_units; i++) {
        wizard->units[i].is_optional &= new_get_mail_port(wizard->units[i].name) == 0;
    }
    return use_policy_units(wizard);
}

bool new_prompt_mail_policy(struct wizard *wizard)
{
    static const char needs[] =
        "needs Postfix on port 25 and Dovecot on port 143 or 993, at each server's own address";
    const char *standby = propose_standby(wizard);
    struct question question = {
        "Use the mail policy (hot, cold or none)?",
        "--mail-policy",
        wizard->args->mail_policy,
        standby,
        standby,
        set_mail_policy,
        true};
    bool has_smtp = has_mail_unit(wizard, SMTP_PORT), has_imap = has_mail_unit(wizard, IMAP_PORT);

    if (has_smtp && has_imap && wizard->takes_proposals) {
        return new_get_answer(wizard, &question);
    }
    if (has_smtp && has_imap) {
        fprintf(
            wizard->out,
            "The mail policy checks that mail would work on the standby, which is either:\n"
            "  hot   Postfix and Dovecot run on all servers, and only the address moves\n"
            "  cold  they run only on the active server\n");
        return new_get_answer(wizard, &question);
    }
    if (question.given != NULL && strcmp(question.given, NEW_NONE) != 0) {
        return new_fail(wizard, BATON_INVALID, "--mail-policy %s", needs);
    }
    if (has_smtp || has_imap) {
        fprintf(wizard->out, "The mail policy is not used: it %s.\n", needs);
    }
    return true;
}

/* ---- The state of the whole service ---- */

static void sum_up_server(struct wizard *wizard, int index)
{
    struct new_server *server = &wizard->server[index];
    struct text_buffer boot_units = {server->boot_units, sizeof server->boot_units, 0};
    bool must_boot = wizard->shape == NEW_PROXY;

    server->runs = false;
    server->runs_all = true;
    server->n_running = server->n_companions = 0;
    server->enabled = must_boot;
    server->boot_units[0] = '\0';
    for (int i = 0; i < wizard->n_units; i++) {
        const struct new_unit_state *state = &wizard->units[i].on[index];

        server->runs |= state->runs;
        server->runs_all &= state->is_complete;
        server->n_running += state->runs && i < wizard->n_named;
        server->n_companions += state->runs && i >= wizard->n_named;
        if (state->enabled != must_boot) {
            server->enabled = state->enabled;
            text_append(&boot_units, "%s%s", boot_units.len > 0 ? " " : "", wizard->units[i].name);
        }
    }
}

void new_sum_up_units(struct wizard *wizard)
{
    for (int i = 0; i < wizard->n_servers; i++) {
        sum_up_server(wizard, i);
    }
}
