/* `baton new` for a group that exists already. Each given option must agree with the configuration.
 * The group may have more, such as a server from `baton add`. The options for the first login say
 * nothing about the group, and are not compared. */
#include "new.h"

#include "base/text.h"
#include "baton/cli/context.h"

#include <stdlib.h>
#include <string.h>

struct comparison {
    struct wizard *wizard;
    const struct config_group *group;
    json_t *values; /* by option: an array of the values that describe the group */
    struct text_buffer differences;
};

/* Returns a new array with the items of `list`, which may be NULL. */
static json_t *split_list(const char *list, const char *separators)
{
    char *copy = strdup(list != NULL ? list : ""), *rest;
    json_t *items = json_array();

    for (char *item = strtok_r(copy, separators, &rest); item != NULL;
         item = strtok_r(NULL, separators, &rest)) {
        json_array_append_new(items, text_to_json(item + strspn(item, " ")));
    }
    free(copy);
    return items;
}

static json_t *split_units(const struct config_group *group, const char *list)
{
    return split_list(list, config_node_is_windows(group->node) ? "," : ", ");
}

/* ---- The group, in terms of the options ---- */

static void add_value(json_t *values, const char *option, const char *value)
{
    if (value == NULL) {
        return;
    }
    if (json_object_get(values, option) == NULL) {
        json_object_set_new(values, option, json_array());
    }
    json_array_append_new(json_object_get(values, option), text_to_json(value));
}

static const char *get_value(const json_t *values, const char *option, size_t index)
{
    return json_string_value(json_array_get(json_object_get(values, option), index));
}

static bool has_value(const json_t *values, const char *option, const char *wanted)
{
    const char *value;

    for (size_t i = 0; (value = get_value(values, option, i)) != NULL; i++) {
        if (text_equals(value, wanted)) {
            return true;
        }
    }
    return text_equals(wanted, NEW_NONE) && json_object_get(values, option) == NULL;
}

static const char *get_setting(
    const struct config_group *group, const char *name, const char *fallback)
{
    int index = names_find(NAMES_OF(group->param, group->n_params), name);

    return index >= 0 ? group->param[index].value : fallback;
}

static void describe_unit(
    json_t *values, const struct site_element *unit, const char *name_attribute)
{
    const char *port = site_element_attribute(unit, "port");

    add_value(values, "unit", site_element_attribute(unit, name_attribute));
    add_value(values, "port", port != NULL ? port : NEW_NONE);
    if (text_equals(site_element_attribute(unit, "optional"), "true")) {
        add_value(values, "optional", site_element_attribute(unit, name_attribute));
    }
    add_value(values, "page", site_element_attribute(unit, "page"));
}

static void describe_resource(json_t *values, const struct site_element *resource)
{
    if (text_equals(resource->tag, "unit") || text_equals(resource->tag, "service")) {
        describe_unit(values, resource, "name");
    } else if (text_equals(resource->tag, "nlb")) {
        add_value(values, "nlb", "yes");
    } else if (text_equals(site_element_attribute(resource, "agent"), "Filesystem")) {
        /* The parameters "device" and "directory" have the names of their options. */
        for (int i = 0; i < resource->n_settings; i++) {
            add_value(values, resource->setting[i].name, resource->setting[i].value);
        }
    }
}

static void describe_policy(json_t *values, const struct config_group *group)
{
    if (new_has_policy(group, NEW_MAIL_POLICY)) {
        add_value(values, "mail-policy", get_setting(group, "standby", "hot"));
        add_value(values, "unit", "postfix.service");
        add_value(values, "unit", "dovecot.service");
        add_value(values, "port", get_setting(group, "smtp_port", "25"));
        add_value(values, "port", get_setting(group, "imap_port", "143"));
    } else if (new_has_policy(group, NEW_NLB_POLICY)) {
        add_value(values, "unit", get_setting(group, "service", "MailService"));
        add_value(
            values, "nlb", text_equals(get_setting(group, "nlb", ""), "false") ? "no" : "yes");
    }
}

/* Must follow the resources and the policy, and precede the required units. */
static void describe_shape(json_t *values)
{
    if (json_object_get(values, "device") != NULL) {
        add_value(values, "shape", "disk");
    } else if (json_object_get(values, "unit") == NULL) {
        add_value(values, "shape", "proxy");
    } else {
        add_value(values, "shape", "share");
    }
    if (has_value(values, "mail-policy", "hot")) {
        add_value(values, "shape", "proxy"); /* Both shapes lead to a hot standby. */
    }
}

/* Returns the `values` of a comparison, as a new object. */
static json_t *describe_group(const struct config_group *group)
{
    json_t *values = json_object();

    for (int i = 0; i < group->n_resources; i++) {
        describe_resource(values, &group->resource[i]);
    }
    describe_policy(values, group);
    describe_shape(values);
    for (int i = 0; i < group->n_requirements; i++) {
        describe_unit(values, &group->requirement[i], "unit");
    }
    for (int i = 0; i < group->n_fences; i++) {
        add_value(values, "fence", site_element_attribute(&group->fence[i], "kind"));
    }
    for (int i = 0; i < group->n_addresses; i++) {
        add_value(values, "address", group->address[i].ip);
    }
    for (int i = 0; i < group->n_nodes; i++) {
        add_value(values, "servers", group->node[i].address);
    }
    add_value(values, "recipient", get_setting(group, "recipient", NULL));
    add_value(values, "same-files", get_setting(group, "same_files", NULL));
    add_value(values, "share", group->share);
    add_value(values, "share-user", group->share_user);
    return values;
}

/* ---- The names of a unit ---- */

static bool is_same_unit(const struct config_group *group, const char *unit, const char *given)
{
    char full[NEW_WORD_SIZE], umbrella[NEW_WORD_SIZE];
    const char *name = given;

    if (config_node_is_windows(group->node)) {
        return strcasecmp(unit, given) == 0;
    }
    if (strstr(given, ".service") == NULL) {
        snprintf(full, sizeof full, "%s.service", given);
        name = full;
    }
    if (new_get_mail_port(name) != 0 && new_get_mail_port(name) == new_get_mail_port(unit)) {
        return true;
    }
    /* For an umbrella such as postgresql.service, the wizard has written its instance. */
    snprintf(umbrella, sizeof umbrella, "%.*s.service", (int)strcspn(unit, "@"), unit);
    return text_equals(unit, given) || text_equals(unit, name) || text_equals(umbrella, name);
}

/* Returns true if one of the values under `key` is the given unit. */
static bool lists_unit(
    const struct config_group *group, const json_t *values, const char *key, const char *given)
{
    const char *unit;

    for (size_t i = 0; (unit = get_value(values, key, i)) != NULL; i++) {
        if (is_same_unit(group, unit, given)) {
            return true;
        }
    }
    return false;
}

/* Asks a server whether `given` is an alias of one of the group's units, as redis of redis-server.
 */
static bool is_alias(
    const struct args *args, const struct config_group *group, const json_t *values,
    const char *given)
{
    struct wizard *visit = calloc(1, sizeof *visit);
    struct new_server *server = NULL;
    bool found = false;
    const char *unit;

    if (new_wizard_init(visit, args) && new_load_config(visit)) {
        server = new_connect_member(visit, group);
    }
    for (size_t i = 0; server != NULL && !found && (unit = get_value(values, "unit", i)) != NULL;
         i++) {
        found =
            new_inspect_server(visit, server, "inspect the unit", "print_unit_names", unit, "") &&
            lists_unit(group, server->facts, "unit-name", given);
    }
    new_wizard_fini(visit);
    free(visit);
    return found;
}

/* ---- Finding the group ---- */

static bool has_address(const struct wizard *wizard, const struct config_group *group)
{
    const char *address = wizard->args->address;

    return address != NULL && text_equals(new_find_address_group(wizard, address), group->name);
}

/* Returns true if the group has the first of the given units, on the first of the given servers. */
static bool has_service(const struct wizard *wizard, const struct config_group *group)
{
    json_t *values = describe_group(group);
    json_t *hosts = split_list(wizard->args->servers, ", ");
    json_t *units = split_units(group, wizard->args->units);
    const char *host = json_string_value(json_array_get(hosts, 0));
    const char *unit = json_string_value(json_array_get(units, 0));
    /* Only SmarterMail needs no --unit. */
    bool found = lists_unit(group, values, "unit", unit != NULL ? unit : "MailService");

    if (!found && unit != NULL && has_address(wizard, group)) {
        found = is_alias(wizard->args, group, values, unit);
    }
    if (found && host != NULL) {
        found = new_find_member(group, host) != NULL;
    }
    json_decref(units);
    json_decref(hosts);
    json_decref(values);
    return found;
}

const struct config_group *new_find_existing(struct wizard *wizard)
{
    const char *name = args_group_name(wizard->args);
    const struct config_group *found = NULL;

    if (wizard->existing == NULL) {
        return NULL;
    }
    if (name != NULL) {
        return config_find_group(wizard->existing, name);
    }
    if (new_can_prompt(wizard) && !wizard->args->yes) {
        return NULL; /* The answers may describe another group. */
    }
    for (int i = 0; i < wizard->existing->n_groups; i++) {
        const struct config_group *group = &wizard->existing->group[i];
        bool is_better =
            found == NULL || has_address(wizard, group); /* Groups can share a proxy. */

        if (is_better && has_service(wizard, group)) {
            found = group;
        }
    }
    return found;
}

/* ---- Comparing ---- */

static void add_difference(struct comparison *c, const char *option, const char *given)
{
    const char *key = text_equals(option, "with") ? "unit" : option;
    char list[2 * NEW_WORD_SIZE] = "";
    const char *value;

    for (size_t i = 0; (value = get_value(c->values, key, i)) != NULL; i++) {
        names_append(list, sizeof list, value);
    }
    text_append(
        &c->differences, "  --%s %s: the group has %s\n", option, given,
        list[0] != '\0' ? list : NEW_NONE);
}

static void compare_option(struct comparison *c, const char *option, const char *given)
{
    if (given != NULL && !has_value(c->values, option, given)) {
        add_difference(c, option, given);
    }
}

static void compare_servers(struct comparison *c, const char *given)
{
    json_t *hosts = split_list(given, ", "), *host;
    const struct config_node *previous = c->group->node;
    size_t i;

    json_array_foreach(hosts, i, host)
    {
        const struct config_node *node = new_find_member(c->group, json_string_value(host));

        if (node != NULL && config_is_local_address(node->address)) {
            continue; /* The controller's machine is ranked last, wherever it is given. */
        }
        if (node == NULL || node < previous) {
            add_difference(c, "servers", given);
            break;
        }
        previous = node;
    }
    json_decref(hosts);
}

static bool has_unit(const struct comparison *c, const char *given)
{
    return lists_unit(c->group, c->values, "unit", given) ||
           is_alias(c->wizard->args, c->group, c->values, given);
}

/* Returns the number of given units. */
static size_t compare_units(struct comparison *c, const char *option, const char *given)
{
    json_t *units = split_units(c->group, given);
    size_t count = json_array_size(units);

    for (size_t i = 0; i < count; i++) {
        const char *unit = json_string_value(json_array_get(units, i));

        if (!has_unit(c, unit)) {
            add_difference(c, option, unit);
        }
    }
    json_decref(units);
    return count;
}

static void compare_probes(struct comparison *c, const struct args *args)
{
    json_t *ports = split_list(args->ports, ", "), *port;
    size_t i;

    json_array_foreach(ports, i, port)
    {
        compare_option(c, "port", json_string_value(port));
    }
    json_decref(ports);
    compare_option(c, "page", args->page);
}

static void compare_optional(struct comparison *c, const char *given)
{
    json_t *units = split_units(c->group, given), *unit;
    size_t i;

    json_array_foreach(units, i, unit)
    {
        if (!lists_unit(c->group, c->values, "optional", json_string_value(unit))) {
            compare_option(c, "optional", json_string_value(unit));
        }
    }
    json_decref(units);
}

static void compare_service(struct comparison *c, const struct args *args)
{
    size_t n_named = compare_units(c, "unit", args->units);

    if (!text_equals(args->with, NEW_NONE)) {
        compare_units(c, "with", args->with);
    } else if (n_named > 0 && get_value(c->values, "unit", n_named) != NULL) {
        add_difference(c, "with", NEW_NONE);
    }
    compare_optional(c, args->optional);
    if (!new_has_policy(c->group, NEW_NLB_POLICY)) { /* That policy has its own probes. */
        compare_probes(c, args);
    }
}

void new_find_missing_units(
    struct wizard *wizard, const struct config_group *group, char missing[ARGS_LIST_SIZE],
    struct text_buffer *differences)
{
    struct comparison c = {wizard, group, describe_group(group), *differences};
    json_t *units = split_units(group, wizard->args->units), *unit;
    size_t i;

    json_array_foreach(units, i, unit)
    {
        if (!has_unit(&c, json_string_value(unit))) {
            names_append(missing, ARGS_LIST_SIZE, json_string_value(unit));
        }
    }
    if (missing[0] == '\0') {
        compare_probes(&c, wizard->args);
        compare_optional(&c, wizard->args->optional);
    }
    *differences = c.differences;
    json_decref(units);
    json_decref(c.values);
}

static bool compare_fences(struct comparison *c)
{
    struct wizard *wizard = c->wizard;

    wizard->shape = has_value(c->values, "shape", "proxy") ? NEW_PROXY : NEW_SHARE;
    if (new_is_fence_given(wizard->args, "self") || new_is_fence_given(wizard->args, "arp")) {
        wizard->shape = new_is_fence_given(wizard->args, "arp") ? NEW_PROXY : NEW_SHARE;
    }
    new_list_members(wizard, c->group);
    if (!new_read_fence_options(wizard)) {
        return false;
    }
    if (wizard->has_fence) {
        compare_option(c, "fence", new_choose_fence(wizard));
    } else if (wizard->power.kind == NULL && wizard->args->fence[0] != '\0') {
        compare_option(c, "fence", NEW_NONE);
    }
    if (new_find_power(wizard, c->group) >= 0) {
        new_compare_power(wizard, c->group, &c->differences);
    } else if (wizard->power.kind != NULL) {
        add_difference(c, "fence", wizard->power.name);
    }
    return true;
}

/* Shows no value, because a webhook's URL is a password. */
static void compare_receiver(struct comparison *c, const char *given)
{
    const struct config *config = c->wizard->existing;

    if (given == NULL || text_equals(given, NEW_NONE)) {
        return;
    }
    if (c->group != config->group && config->n_receivers > 0) {
        return; /* A further group keeps the existing <notify>, whatever the option says. */
    }
    if (!new_set_receiver(c->wizard, given) || !new_has_receiver(c->wizard)) {
        text_append(&c->differences, "  --notify, --mail-server: no <notify> has these values\n");
    }
}

static bool check_options(struct wizard *wizard, const struct config_group *group)
{
    const struct args *args = wizard->args;
    char text[BATON_ERROR_TEXT_MAX / 2] = "";
    struct comparison c = {wizard, group, describe_group(group), {text, sizeof text, 0}};
    bool are_valid;

    compare_servers(&c, args->servers);
    compare_service(&c, args);
    compare_option(&c, "shape", args->shape);
    compare_option(&c, "mail-policy", args->mail_policy);
    if (!has_address(wizard, group)) {
        compare_option(&c, "address", args->address);
    }
    if (text_equals(args->nlb, "yes")) { /* With "no", an existing cluster is still used. */
        compare_option(&c, "nlb", args->nlb);
    }
    compare_option(&c, "recipient", args->recipient);
    compare_option(&c, "same-files", args->same_files);
    compare_option(&c, "share", args->share);
    if (group->share_user != NULL) {
        compare_option(&c, "share-user", args->share_user);
    }
    compare_option(&c, "device", args->device);
    compare_option(&c, "directory", args->directory);
    compare_receiver(&c, args->notify);
    are_valid = compare_fences(&c);
    json_decref(c.values);
    if (!are_valid) {
        return false;
    }
    if (text[0] != '\0') {
        return new_fail(
            wizard, BATON_REFUSED,
            "the group %s exists already, with other values:\n%s"
            "To change it, use baton add, or edit %s and run baton reload. A further group needs "
            "another name",
            group->name, text, group->file);
    }
    return true;
}

/* An earlier run may have written the configuration, and then failed. */
static bool check_guarded(
    struct wizard *wizard, const struct config_group *group, const json_t *status)
{
    if (group->awaits != NULL) {
        fprintf(
            wizard->out, "%s is not guarded yet; for the next step, see: baton status\n",
            group->name);
        return true;
    }
    if (status == NULL || json_object_get(status, "unknown_why") != NULL) {
        return new_fail(
            wizard, BATON_REFUSED,
            "%s has the group %s, but batond does not guard it. Start batond, or run: baton reload",
            group->file, group->name);
    }
    if (text_equals(json_text_at(status, "serves"), "no") && !json_bool_at(status, "stopped")) {
        return new_fail(
            wizard, BATON_REFUSED,
            "the group %s exists already, but the service is down. %s; see: baton status",
            group->name, json_text_at(status, "serves_why"));
    }
    return new_check_data(wizard, status) &&
           new_check_power(wizard, status, new_find_power(wizard, group));
}

/* A batond that has just started does not know yet whether the group was observed. */
static json_t *fetch_checked_status(const struct wizard *wizard, const struct config_group *group)
{
    struct args args = new_make_daemon_args(wizard);

    if (group->awaits == NULL && client_can_connect(args.socket)) {
        status_await_checks(&args, group->name);
    }
    return context_fetch_status(wizard->args, wizard->existing, NULL);
}

int new_confirm_existing(struct wizard *wizard, const struct config_group *group)
{
    json_t *all = fetch_checked_status(wizard, group);
    const json_t *status = json_find_item(json_object_get(all, "groups"), "name", group->name);
    bool ok = check_options(wizard, group) && check_guarded(wizard, group, status);

    if (ok) {
        fprintf(wizard->out, "The group %s exists already. " NEW_UNTOUCHED "\n", group->name);
    }
    if (ok && wizard->args->json) {
        print_owned_json(json_pack(
            "{s:b,s:b,s:[O*],s:s*}", "ok", true, "changed", false, "groups", status, "next",
            group->awaits));
    }
    json_decref(all);
    return ok ? BATON_DONE : new_report_failure(wizard, NEW_UNTOUCHED);
}
