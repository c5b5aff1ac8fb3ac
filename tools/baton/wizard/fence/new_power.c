/* Gets the settings and the password of a power fence, from options and by questions. */
#include "power.h"

#include "base/text.h"

#include <stdlib.h>
#include <string.h>

#define KEY_SIZE 192

bool new_select_power(struct wizard *wizard, const char *word)
{
    struct new_power *power = &wizard->power;
    bool is_agent = text_is_plain(word) && (word[0] == '/' || strstr(word, "fence_") == word);

    if (!is_agent && !text_equals(word, "ipmi") && !text_equals(word, "hyper-v")) {
        return false;
    }
    text_copy(power->name, sizeof power->name, word);
    power->kind = is_agent ? "agent" : power->name;
    json_decref(power->settings);
    power->settings = json_object();
    return true;
}

void new_drop_power(struct wizard *wizard)
{
    struct new_power *power = &wizard->power;

    json_decref(power->earlier);
    free(power->password);
    *power = (struct new_power){.earlier = power->settings};
}

static const char *format_key(const char *server, const char *name, char key[KEY_SIZE])
{
    snprintf(
        key, KEY_SIZE, "%s%s%s", server != NULL ? server : "", server != NULL ? "/" : "", name);
    return key;
}

const char *new_get_setting(const json_t *settings, const char *server, const char *name)
{
    char key[KEY_SIZE];
    const json_t *own = json_object_get(settings, format_key(server, name, key));

    return json_string_value(own != NULL ? own : json_object_get(settings, name));
}

/* Returns true for an agent's parameter such as passwd, snmp_priv_passwd, secret_key or token. */
static bool is_password(const char *name)
{
    static const char *const secrets[] = {"passw", "secret", "token", "apikey", "api_key", NULL};
    static const char *const references[] = {"script", "file", "path", "parameter", NULL};
    bool found = false;

    for (int i = 0; secrets[i] != NULL; i++) {
        found = found || strcasestr(name, secrets[i]) != NULL;
    }
    for (int i = 0; references[i] != NULL; i++) {
        found = found && strstr(name, references[i]) == NULL;
    }
    return found;
}

static const struct new_server *find_server(const struct wizard *wizard, const char *word)
{
    char address[INET6_ADDRSTRLEN];

    for (int i = 0; i < wizard->n_servers; i++) {
        const struct new_server *server = &wizard->server[i];

        if (text_equals(word, server->name) || text_equals(word, server->host)) {
            return server;
        }
    }
    for (int i = 0; i < wizard->n_servers; i++) {
        if (new_resolve_host(word, address) == 0 &&
            text_equals(address, wizard->server[i].address)) {
            return &wizard->server[i];
        }
    }
    return NULL;
}

/* `given` is NAME or SERVER/NAME. No error shows the value, which may be a password. */
static bool store_setting(struct wizard *wizard, const char *given, const char *value)
{
    const char *slash = strchr(given, '/'), *name = slash != NULL ? slash + 1 : given;
    const struct new_server *server = NULL;
    char key[KEY_SIZE], word[NEW_WORD_SIZE], names[4 * NEW_WORD_SIZE];

    if (!new_is_valid_name(name, NEW_ALNUM "-_", sizeof wizard->server->name)) {
        return new_fail(wizard, BATON_INVALID, "%s is not the name of a fence's setting", given);
    }
    if (is_password(name)) {
        return new_fail(
            wizard, BATON_INVALID,
            "%s is a password, which everybody could read in the configuration. "
            "Use " POWER_PASSWORD_FLAG "; if an agent's parameter for it is not \"password\", "
            "add --set secret-parameter=NAME",
            name);
    }
    if (value[0] == '\0' || strpbrk(value, "\r\n") != NULL) {
        return new_fail(wizard, BATON_INVALID, "the setting %s needs a value of one line", given);
    }
    if (slash != NULL) {
        snprintf(word, sizeof word, "%.*s", (int)(slash - given), given);
        server = find_server(wizard, word);
    }
    if (slash != NULL && server == NULL) {
        return new_fail(
            wizard, BATON_INVALID, "%s: there is no such server; there are: %s", given,
            names_join(NAMES_OF(wizard->server, wizard->n_servers), names, sizeof names));
    }
    if (server != NULL && new_is_power_attribute(name)) {
        return new_fail(wizard, BATON_INVALID, "%s is the same for all servers: name none", name);
    }
    json_object_set_new(
        wizard->power.settings, format_key(server != NULL ? server->name : NULL, name, key),
        text_to_json(value));
    return true;
}

bool new_read_power_options(struct wizard *wizard)
{
    const struct args *args = wizard->args;

    if (wizard->power.kind == NULL) {
        return (args->n_sets == 0 && args->fence_password_file == NULL) ||
               new_fail(
                   wizard, BATON_INVALID,
                   "--set and " POWER_PASSWORD_FLAG " need --fence ipmi, hyper-v or fence_NAME");
    }
    for (int i = 0; i < args->n_sets; i++) {
        if (!store_setting(wizard, args->set[i].name, args->set[i].value)) {
            return false;
        }
    }
    if (args->fence_password_file == NULL) {
        return true;
    }
    wizard->power.password =
        new_read_password(wizard, POWER_PASSWORD_FLAG, args->fence_password_file);
    return wizard->power.password != NULL;
}

/* ---- Questions ---- */

static bool set_asked(struct wizard *wizard, const char *answer)
{
    return store_setting(wizard, wizard->power.asked, answer);
}

/* Asks for a missing setting, of one server or with NULL of all. --yes accepts no proposal: a guess
 * could name another machine. */
static bool prompt_setting(
    struct wizard *wizard, const char *server, const char *name, const char *subject,
    const char *proposal)
{
    struct new_power *power = &wizard->power;
    char key[KEY_SIZE], text[2 * NEW_WORD_SIZE], flag[NEW_WORD_SIZE];
    const char *earlier = new_get_setting(power->earlier, server, name);
    struct question question = {
        text, flag, .suggestion = earlier != NULL ? earlier : proposal, .set = set_asked};

    if (new_get_setting(power->settings, server, name) != NULL) {
        return true;
    }
    power->asked = format_key(server, name, key);
    snprintf(
        text, sizeof text, "%s%s%s?", subject, server != NULL ? " of " : "",
        server != NULL ? server : "");
    snprintf(flag, sizeof flag, "--set %s=VALUE", key);
    return new_get_answer(wizard, &question);
}

static bool prompt_each(struct wizard *wizard, const char *name, const char *subject, bool is_name)
{
    for (int i = 0; i < wizard->n_servers; i++) {
        const char *server = wizard->server[i].name;

        if (!prompt_setting(wizard, server, name, subject, is_name ? server : NULL)) {
            return false;
        }
    }
    return true;
}

static bool is_set_for_all(const struct wizard *wizard, const char *name)
{
    for (int i = 0; i < wizard->n_servers; i++) {
        if (new_get_setting(wizard->power.settings, wizard->server[i].name, name) == NULL) {
            return false;
        }
    }
    return true;
}

static bool prompt_common(struct wizard *wizard, const char *name, const char *subject)
{
    return is_set_for_all(wizard, name) || prompt_setting(wizard, NULL, name, subject, NULL);
}

static bool prompt_password(struct wizard *wizard, bool is_required)
{
    struct new_power *power = &wizard->power;

    if (power->password == NULL && !new_can_prompt(wizard)) {
        return !is_required ||
               new_require_option(wizard, "Password of the fence?", POWER_PASSWORD_FLAG);
    }
    while (power->password == NULL) {
        power->password = new_prompt_hidden(
            wizard, is_required ? "Password of the fence" : "Password of the fence (Enter: none)");
        if (power->password == NULL) {
            return false;
        }
        if (power->password[0] == '\0') {
            free(power->password);
            power->password = NULL;
        }
        if (!is_required) {
            break;
        }
    }
    return true;
}

static bool set_further(struct wizard *wizard, const char *answer)
{
    char *value = strdup(answer), *name = strsep(&value, "=");
    bool ok = true;

    if (value != NULL) {
        ok = store_setting(wizard, name, value);
    } else if (text_equals(answer, NEW_NONE)) {
        wizard->power.is_complete = true;
    } else {
        ok = new_fail(wizard, BATON_INVALID, "write NAME=VALUE, or SERVER/NAME=VALUE");
    }
    free(name);
    return ok;
}

static bool prompt_further(struct wizard *wizard)
{
    struct question further = {
        "A further setting (NAME=VALUE, SERVER/NAME=VALUE, or none)?",
        "--set",
        NULL,
        NEW_NONE,
        NEW_NONE,
        .set = set_further};

    while (!wizard->power.is_complete) {
        if (!new_get_answer(wizard, &further)) {
            return false;
        }
    }
    return true;
}

/* The agent can confirm that it knows the servers by their names. A person sees that guess, and is
 * asked if its trial fails. */
static bool guess_plugs(struct wizard *wizard)
{
    struct new_power *power = &wizard->power;
    char key[KEY_SIZE];

    power->is_complete = json_object_size(power->settings) == 0;
    for (int i = 0; i < wizard->n_servers; i++) {
        const char *name = wizard->server[i].name;

        if (!store_setting(wizard, format_key(name, "plug", key), name)) {
            return false;
        }
        fprintf(wizard->out, "To switch off %s, %s gets plug=%s.\n", name, power->name, name);
    }
    return true;
}

/* An agent either has one device with a plug for each server, or a device for each server. */
static bool prompt_parameters(struct wizard *wizard, json_t *parameters)
{
    const char *own = json_bool_at(parameters, "plug") ? "plug" : "ip", *name;
    char subject[NEW_WORD_SIZE];
    json_t *is_required;

    json_object_foreach(parameters, name, is_required)
    {
        bool is_common = json_is_true(is_required) && !text_equals(name, own);

        snprintf(subject, sizeof subject, "The agent's parameter %s", name);
        if (is_common && !is_password(name) && !prompt_common(wizard, name, subject)) {
            return false;
        }
    }
    bool is_first_try = json_object_size(wizard->power.earlier) == 0;

    if (text_equals(own, "plug") && is_first_try && !wizard->args->yes && new_can_prompt(wizard)) {
        return guess_plugs(wizard);
    }
    snprintf(subject, sizeof subject, "The agent's parameter %s", own);
    return json_object_get(parameters, own) == NULL ||
           prompt_each(wizard, own, subject, text_equals(own, "plug"));
}

/* Otherwise the agent would switch off one machine for all servers. */
static bool check_own_settings(struct wizard *wizard)
{
    for (int i = 0; i < wizard->n_servers; i++) {
        const char *server = wizard->server[i].name, *key;
        char prefix[KEY_SIZE];
        bool has_own = false;
        json_t *value;

        format_key(server, "", prefix);
        json_object_foreach(wizard->power.settings, key, value)
        {
            has_own = has_own || strstr(key, prefix) == key;
        }
        if (!has_own) {
            return new_fail(
                wizard, BATON_INVALID,
                "no setting tells %s which machine %s is. Add one, such as --set %splug=VALUE",
                wizard->power.name, server, prefix);
        }
    }
    return true;
}

/* A parameter may have several names, so given settings are left to the trial. */
static bool complete_agent(struct wizard *wizard)
{
    json_t *parameters = new_list_parameters(wizard);
    bool has_settings = json_object_size(wizard->power.settings) > 0;
    bool ok = parameters != NULL && (has_settings || prompt_parameters(wizard, parameters));

    if (ok && json_object_get(parameters, "password") != NULL && !wizard->args->yes) {
        ok = prompt_password(wizard, false);
    }
    json_decref(parameters);
    return ok;
}

static bool complete_hyper_v(struct wizard *wizard)
{
    bool names_machines = json_object_size(wizard->power.settings) == 0;
    const char *host = NULL;

    for (int i = 0; i < wizard->n_servers; i++) {
        const char *server = wizard->server[i].name;
        char address[INET6_ADDRSTRLEN];

        if (!prompt_setting(wizard, server, "host", "The Hyper-V host", host)) {
            return false;
        }
        host = new_get_setting(wizard->power.settings, server, "host");
        if (!new_is_valid_name(host, NEW_ALNUM ".-_:", sizeof wizard->server->name) ||
            new_resolve_host(host, address) != 0) {
            return new_fail(
                wizard, BATON_INVALID, "the Hyper-V host %s is unknown. Give its IP address", host);
        }
    }
    return (!names_machines || prompt_each(wizard, "vm", "The virtual machine", true)) &&
           prompt_common(wizard, "user", "An administrator of the Hyper-V host") &&
           prompt_password(wizard, true);
}

bool new_complete_power(struct wizard *wizard)
{
    struct new_power *power = &wizard->power;
    bool ok;

    power->is_complete = json_object_size(power->settings) > 0;
    if (text_equals(power->kind, "ipmi")) {
        ok = prompt_each(wizard, "address", "The address of the management board (BMC)", false) &&
             prompt_common(wizard, "user", "An administrator of the management boards") &&
             prompt_password(wizard, true);
    } else if (text_equals(power->kind, "hyper-v")) {
        ok = complete_hyper_v(wizard);
    } else {
        ok = complete_agent(wizard);
    }
    return ok && prompt_further(wizard) &&
           (!text_equals(power->kind, "agent") || check_own_settings(wizard));
}
