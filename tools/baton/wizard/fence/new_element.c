/* Converts between the settings of a power fence and its <fence> element. */
#include "power.h"

#include "base/text.h"
#include "live/secret.h"

#include <stdlib.h>
#include <string.h>

static const char *const login_names[] = {"user", "port", "ca", "fingerprint", NULL};

bool new_is_power_attribute(const char *name)
{
    static const char *const names[] = {
        "timeout", "power-on", "secret-parameter", "follows-machine", NULL};

    return is_name_listed(name, names);
}

static bool is_hyper_v(const struct new_power *power)
{
    return text_equals(power->kind, "hyper-v");
}

static const char *get_setting_name(const char *key)
{
    return strchr(key, '/') != NULL ? strchr(key, '/') + 1 : key;
}

/* ---- Printing ---- */

static void print_attribute(FILE *out, const char *name, const char *value)
{
    if (value != NULL) {
        fprintf(out, " %s", name);
        new_print_escaped(out, "=\"", value, "\"");
    }
}

static const char *get_host(const struct wizard *wizard, int index)
{
    return new_get_setting(wizard->power.settings, wizard->server[index].name, "host");
}

static bool is_first_guest(const struct wizard *wizard, int index)
{
    for (int i = 0; i < index; i++) {
        if (text_equals(get_host(wizard, i), get_host(wizard, index))) {
            return false;
        }
    }
    return true;
}

/* The name of a <host> is the host as it was typed, without the colons of an IPv6 address. */
static const char *format_host_name(const char *host, char name[NEW_WORD_SIZE])
{
    text_copy(name, NEW_WORD_SIZE, host);
    for (char *colon = name; (colon = strchr(colon, ':')) != NULL;) {
        *colon = '-';
    }
    return name;
}

static void print_hosts(
    const struct wizard *wizard, const char *secret, const char *indent, FILE *out)
{
    char name[NEW_WORD_SIZE], address[INET6_ADDRSTRLEN];
    int count = 0;

    for (int i = 0; i < wizard->n_servers; i++) {
        const char *host = get_host(wizard, i), *server = wizard->server[i].name;

        if (!is_first_guest(wizard, i)) {
            continue;
        }
        count++;
        new_resolve_host(host, address);
        fprintf(
            out, "\n%s  <host name=\"%s\" address=\"%s\"><winrm", indent,
            format_host_name(host, name), address);
        for (const char *const *login = login_names; *login != NULL; login++) {
            print_attribute(out, *login, new_get_setting(wizard->power.settings, server, *login));
        }
        print_attribute(out, "password", secret);
        if (strchr(host, '.') != NULL && !text_equals(host, address)) {
            print_attribute(out, "host", host); /* Kerberos needs the host name. */
        }
        fputs("/></host>", out);
    }
    for (int i = 0; count > 1 && i < wizard->n_servers; i++) {
        fprintf(
            out, "\n%s  <set node=\"%s\" name=\"host\" value=\"%s\"/>", indent,
            wizard->server[i].name, format_host_name(get_host(wizard, i), name));
    }
}

static bool is_attribute(const struct new_power *power, const char *key)
{
    static const char *const of_ipmi[] = {"user", "port", "interface", NULL};

    return new_is_power_attribute(key) ||
           (text_equals(power->kind, "ipmi") && is_name_listed(key, of_ipmi));
}

void new_print_power(const struct wizard *wizard, const char *secret, const char *indent, FILE *out)
{
    const struct new_power *power = &wizard->power;
    const char *key;
    json_t *value;

    fprintf(out, "%s<fence kind=\"%s\"", indent, power->kind);
    print_attribute(out, "agent", text_equals(power->kind, "agent") ? power->name : NULL);
    json_object_foreach(power->settings, key, value)
    {
        print_attribute(out, key, is_attribute(power, key) ? json_string_value(value) : NULL);
    }
    print_attribute(out, "secret", is_hyper_v(power) ? NULL : secret);
    fputc('>', out);
    if (is_hyper_v(power)) {
        print_hosts(wizard, secret, indent, out);
    }
    json_object_foreach(power->settings, key, value)
    {
        const char *name = get_setting_name(key);
        bool is_of_host = text_equals(name, "host") || is_name_listed(name, login_names);

        if (is_attribute(power, key) || (is_hyper_v(power) && is_of_host)) {
            continue;
        }
        fprintf(out, "\n%s  <set", indent);
        if (name != key) {
            fprintf(out, " node=\"%.*s\"", (int)(name - 1 - key), key);
        }
        print_attribute(out, "name", name);
        print_attribute(out, "value", json_string_value(value));
        fputs("/>", out);
    }
    fprintf(out, "\n%s</fence>", indent);
}

/* ---- Comparing ---- */

int new_find_power(const struct wizard *wizard, const struct config_group *group)
{
    const struct new_power *power = &wizard->power;

    for (int i = 0; i < group->n_fences; i++) {
        const char *agent = site_element_attribute(&group->fence[i], "agent");

        if (text_equals(site_element_attribute(&group->fence[i], "kind"), power->kind) &&
            text_equals(agent != NULL ? agent : power->kind, power->name)) {
            return i;
        }
    }
    return -1;
}

/* Adds the login to the server's Hyper-V host, and replaces that host's name by its address. */
static void describe_host(
    const struct config_group *group, const struct site_element *fence, const char *server,
    json_t *values)
{
    const char *name = fence->n_hosts == 1 ? fence->host->name : json_text_at(values, "host");
    const struct config_node *host = config_find_node(group, name);

    if (host == NULL) {
        return;
    }
    json_object_update_new(
        values, json_pack(
                    "{s:s,s:s,s:s*,s:o}", "host", host->address, "user", host->winrm.user, "secret",
                    host->winrm.secret, "port", json_sprintf("%d", host->winrm.port)));
    json_object_update_missing_new(values, json_pack("{s:s}", "vm", server));
}

/* Returns the settings of a configured fence that apply to the server, as a new object. */
static json_t *describe_fence(
    const struct config_group *group, const struct site_element *fence, const char *server)
{
    json_t *all = json_object(), *values = json_object();

    for (int i = 0; i < fence->n_attributes; i++) {
        json_object_set_new(
            values, fence->attribute[i].name, text_to_json(fence->attribute[i].value));
    }
    for (int i = 0; i < fence->n_settings; i++) {
        json_object_set_new(all, fence->setting[i].name, text_to_json(fence->setting[i].value));
    }
    for (int i = 0; i < fence->n_settings; i++) {
        const char *name = get_setting_name(fence->setting[i].name);
        const char *value = new_get_setting(all, server, name);

        if (value != NULL) {
            json_object_set_new(values, name, text_to_json(value));
        }
    }
    if (fence->n_hosts > 0) {
        describe_host(group, fence, server, values);
    }
    json_decref(all);
    return values;
}

/* The configuration keeps `ca` and `fingerprint` in another form, so they are not compared. */
static bool is_same_value(
    const struct new_power *power, const char *name, const char *given, const char *configured)
{
    char address[INET6_ADDRSTRLEN];

    if (is_hyper_v(power) && (text_equals(name, "ca") || text_equals(name, "fingerprint"))) {
        return true;
    }
    if (is_hyper_v(power) && text_equals(name, "host") && new_resolve_host(given, address) == 0) {
        return text_equals(address, configured);
    }
    return text_equals(given, configured);
}

static bool has_password(const struct wizard *wizard, const json_t *values)
{
    char password[SECRET_MAX + 1], why[NEW_WORD_SIZE];
    bool is_same =
        secret_read(wizard->existing, json_text_at(values, "secret"), password, why, sizeof why) &&
        text_equals(password, wizard->power.password);

    explicit_bzero(password, sizeof password);
    return is_same;
}

void new_compare_power(
    const struct wizard *wizard, const struct config_group *group, struct text_buffer *differences)
{
    const struct site_element *fence = &group->fence[new_find_power(wizard, group)];
    const struct new_power *power = &wizard->power;
    bool is_same_password = true;

    for (int i = 0; i < group->n_nodes; i++) {
        const char *server = group->node[i].name, *key;
        json_t *values = describe_fence(group, fence, server), *value;

        json_object_foreach(power->settings, key, value)
        {
            const char *name = get_setting_name(key), *given = json_string_value(value);
            const char *configured = json_text_at(values, name);
            bool applies = new_get_setting(power->settings, server, name) == given;

            if (applies && !is_same_value(power, name, given, configured)) {
                text_append(
                    differences, "  --set %s=%s: %s has %s\n", key, given, server,
                    configured[0] != '\0' ? configured : NEW_NONE);
            }
        }
        is_same_password &= power->password == NULL || has_password(wizard, values);
        json_decref(values);
    }
    if (!is_same_password) {
        text_append(differences, "  " POWER_PASSWORD_FLAG ": the fence has another password\n");
    }
}
