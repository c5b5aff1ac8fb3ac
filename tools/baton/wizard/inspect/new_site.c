/* Finds the units of a service by what they do, from the facts of site.sh.
 *
 * The service needs its named units, and whatever those use on their server. It also has the units
 * that offer it to clients, such as a webmail, and those with files open on its storage. The former
 * are optional, together with the units that only they use. */
#include "baton/wizard/new.h"

#include "base/names.h"
#include "base/text.h"
#include "engine/known_ports.h"

#include <stdlib.h>
#include <string.h>

struct search {
    struct wizard *wizard;
    json_t *found;    /* see new_find_site; also has the named units */
    json_t *excluded; /* the units that stay outside, as keys */
};

static bool has_fact(const struct wizard *wizard, const char *unit, const char *kind)
{
    json_t *values = new_list_facts(wizard, unit, kind, NEW_REPORTED);
    bool has = json_object_size(values) > 0;

    json_decref(values);
    return has || new_rate_fact(wizard, nullptr, kind, unit) != NEW_UNREPORTED;
}

static bool runs_everywhere(const struct wizard *wizard, const char *unit)
{
    return new_is_on_all(wizard, "running", unit, '\0');
}

static bool writes_storage(const struct wizard *wizard, const char *unit)
{
    return new_rate_fact(wizard, unit, "opens", "writes") != NEW_UNREPORTED;
}

/* Copies the first word of a fact, and returns the rest. */
static const char *split_word(const char *fact, char word[NEW_WORD_SIZE])
{
    size_t len = strcspn(fact, " ");

    snprintf(word, NEW_WORD_SIZE, "%.*s", (int)len, fact);
    return fact + len + (fact[len] == ' ');
}

/* Returns true if other machines reach the unit on a port in one of the lists of known_ports.h. */
static bool serves_protocol(const struct wizard *wizard, const char *unit, const char *list)
{
    json_t *ports = new_list_facts(wizard, unit, "serves", NEW_REPORTED), *unused;
    const char *port;
    bool serves = false;

    json_object_foreach(ports, port, unused)
    {
        serves |= known_ports_find(list, (int)strtol(port, nullptr, 10)) != nullptr;
    }
    json_decref(ports);
    return serves;
}

static bool serves_web(const struct wizard *wizard, const char *unit)
{
    return serves_protocol(wizard, unit, "http") || serves_protocol(wizard, unit, "https");
}

/* ---- The units that stay outside ---- */

static bool exclude_unit(struct search *search, const char *unit, const char *why)
{
    if (search->wizard->args->with == nullptr) {
        fprintf(search->wizard->out, "%s is left as it is: %s.\n", unit, why);
    }
    json_object_set_new(search->excluded, unit, json_true());
    return false;
}

static bool has_mailboxes(const struct search *search)
{
    const char *unit;
    json_t *unused;

    json_object_foreach(search->found, unit, unused)
    {
        if (serves_protocol(search->wizard, unit, "imap") ||
            serves_protocol(search->wizard, unit, "pop3")) {
            return true;
        }
    }
    return false;
}

/* Returns false, and says why, for a unit that is related to the service but must not move. */
static bool may_join(struct search *search, const char *unit)
{
    const struct wizard *wizard = search->wizard;
    bool is_everywhere = runs_everywhere(wizard, unit);

    if (json_object_get(search->excluded, unit) != nullptr) {
        return false;
    }
    if (new_find_any_group(wizard, unit) != nullptr) {
        return exclude_unit(search, unit, "it belongs to another group");
    }
    if (wizard->shape == NEW_PROXY) { /* Its units are started on all servers. */
        return is_everywhere || exclude_unit(search, unit, "it does not run on all servers");
    }
    if (is_everywhere && new_is_replicated(search->wizard, unit)) {
        return exclude_unit(search, unit, "it runs on all servers, and replicates itself");
    }
    if (is_everywhere && has_fact(wizard, unit, "relays") && !writes_storage(wizard, unit) &&
        !has_mailboxes(search)) {
        return exclude_unit(search, unit, "it sends each server's own mail");
    }
    return true;
}

/* Sets `is_confirmed` if each server shows that its administrator meant it to run the unit.
 * Otherwise a compromised server could have any unit started on the others. `use` is "USER PLACE",
 * or NULL. */
static bool is_installed(
    struct wizard *wizard, const char *unit, const char *use, bool *is_confirmed)
{
    *is_confirmed = true;
    for (struct new_server *server = wizard->server; server < wizard->server + wizard->n_servers;
         server++) {
        if (!new_inspect_unit(wizard, server, unit)) {
            *is_confirmed = true; /* Adding it fails with a better message. */
            return false;
        }

        bool is_awaited = use != nullptr && new_has_property(server, "wants", use) &&
                          new_has_property(server, "set-up", "local");

        *is_confirmed &= is_awaited || server->runs || server->enabled ||
                         new_has_property(server, "set-up", "yes");
    }
    return true;
}

/* ---- The search ---- */

static void add_unit(
    struct search *search, const char *unit, const char *reason, bool is_optional, const char *use);

/* Adds the units that this one uses, or that work beside it. */
static void follow_links(struct search *search, const char *unit, bool is_optional)
{
    json_t *uses = new_list_facts(search->wizard, unit, "uses", NEW_REPORTED), *unused;
    json_t *beside = new_list_facts(search->wizard, unit, "beside", NEW_REPORTED);
    char other[NEW_WORD_SIZE], reason[2 * NEW_WORD_SIZE];
    const char *fact;

    if (has_fact(search->wizard, unit, "unread")) {
        fprintf(
            search->wizard->out,
            "warning: the configuration of %s was not read completely, so a unit may be missing.\n",
            unit);
    }
    json_object_foreach(uses, fact, unused)
    {
        char place[NEW_WORD_SIZE], use[2 * NEW_WORD_SIZE];

        split_word(split_word(fact, other), place);
        snprintf(reason, sizeof reason, "%.200s uses it at %s", unit, place);
        snprintf(use, sizeof use, "%s %s", unit, place);
        add_unit(search, other, reason, is_optional, use);
    }
    json_object_foreach(beside, fact, unused)
    {
        const char *how = split_word(fact, other);

        add_unit(search, other, how, is_optional, nullptr);
    }
    json_decref(beside);
    json_decref(uses);
}

/* `use` is as for is_installed. What a required unit uses is added even if a server lacks it, which
 * then is an error. */
static void add_unit(
    struct search *search, const char *unit, const char *reason, bool is_optional, const char *use)
{
    json_t *entry = json_object_get(search->found, unit);
    bool is_needed = use != nullptr && !is_optional, is_confirmed;

    if (entry != nullptr && (is_optional || !json_bool_at(entry, "optional"))) {
        return;
    }
    if (new_interrupted || !may_join(search, unit)) {
        return;
    }
    if (!is_installed(search->wizard, unit, use, &is_confirmed) && !is_needed) {
        exclude_unit(search, unit, "not all servers have it");
        return;
    }
    json_object_set_new(
        search->found, unit,
        json_pack(
            "{s:o,s:b,s:b}", "reason", text_to_json(reason), "optional", is_optional, "confirmed",
            is_confirmed));
    follow_links(search, unit, is_optional);
}

/* Returns true if the unit uses the service or its storage, also through other units. `first` gets
 * the first unit on that path. */
static bool uses_service(
    const struct search *search, const char *unit, json_t *visited, char first[NEW_WORD_SIZE])
{
    json_t *uses = new_list_facts(search->wizard, unit, "uses", NEW_REPORTED), *unused;
    char next[NEW_WORD_SIZE];
    const char *fact;
    bool is_found = false;

    json_object_set_new(visited, unit, json_true());
    json_object_foreach(uses, fact, unused)
    {
        split_word(fact, first);
        if (json_object_get(visited, first) != nullptr ||
            new_find_any_group(search->wizard, first) != nullptr) {
            continue;
        }
        is_found = json_object_get(search->found, first) != nullptr ||
                   writes_storage(search->wizard, first) ||
                   uses_service(search, first, visited, next);
        if (is_found) {
            break;
        }
    }
    json_decref(uses);
    return is_found;
}

/* A worker of an application listens nowhere, but runs as the application's user. */
static bool shares_account(const struct search *search, const char *unit)
{
    static const char *const common[] = {"root", "0", "nobody", "daemon", nullptr};
    json_t *accounts = new_list_facts(search->wizard, unit, "account", NEW_REPORTED), *unused;
    const char *account = json_object_iter_key(json_object_iter(accounts)), *other;
    bool is_shared = false;

    json_object_foreach(search->found, other, unused)
    {
        is_shared |= account != nullptr && !is_name_listed(account, common) &&
                     new_rate_fact(search->wizard, other, "account", account) != NEW_UNREPORTED;
    }
    json_decref(accounts);
    return is_shared;
}

/* What merely connects to the service may be monitoring it. Such an agent has no clients, or runs
 * on all servers with a port of its own. */
static bool is_part_of_site(const struct search *search, const char *unit)
{
    const struct wizard *wizard = search->wizard;

    if (writes_storage(wizard, unit) || shares_account(search, unit)) {
        return true;
    }
    if (runs_everywhere(wizard, unit)) {
        return serves_web(wizard, unit);
    }
    return has_fact(wizard, unit, "serves");
}

/* Returns true if clients reach the service without the units that are still to be found. */
static bool has_entrance(const struct search *search)
{
    const char *unit;
    json_t *entry;

    json_object_foreach(search->found, unit, entry)
    {
        bool is_stopped = !has_fact(search->wizard, unit, "running");

        if (!json_bool_at(entry, "optional") &&
            (is_stopped || has_fact(search->wizard, unit, "serves"))) {
            return true;
        }
    }
    return false;
}

static void add_clients(struct search *search)
{
    json_t *running = new_list_facts(search->wizard, nullptr, "running", NEW_REPORTED), *unused;
    char used[NEW_WORD_SIZE], reason[2 * NEW_WORD_SIZE];
    const char *unit;
    size_t count;

    do {
        count = json_object_size(search->found);
        json_object_foreach(running, unit, unused)
        {
            json_t *visited = json_object();

            if (json_object_get(search->found, unit) == nullptr && is_part_of_site(search, unit) &&
                uses_service(search, unit, visited, used)) {
                snprintf(reason, sizeof reason, "uses %s", used);
                add_unit(search, unit, reason, has_entrance(search), nullptr);
            }
            json_decref(visited);
        }
    } while (json_object_size(search->found) > count);
    json_decref(running);
}

static bool runs_only_with_service(const struct wizard *wizard, const char *unit)
{
    for (int i = 0; i < wizard->n_servers; i++) {
        if (new_has_property(&wizard->server[i], "running", unit) && !wizard->units->on[i].runs) {
            return false;
        }
    }
    return !runs_everywhere(wizard, unit);
}

/* The short connections of a web application may leave no trace. A web server that is stopped on
 * the standbys was probably stopped with the service. That is a guess, so a person must see the
 * table. */
static void add_web_servers(struct search *search)
{
    const struct wizard *wizard = search->wizard;
    json_t *running, *unused;
    const char *unit;

    if (wizard->args->yes || !new_can_prompt(wizard)) {
        return;
    }
    running = new_list_facts(wizard, nullptr, "running", NEW_REPORTED);
    json_object_foreach(running, unit, unused)
    {
        if (json_object_get(search->found, unit) == nullptr && serves_web(wizard, unit) &&
            runs_only_with_service(wizard, unit)) {
            add_unit(search, unit, "runs only where the service runs", true, nullptr);
        }
    }
    json_decref(running);
}

static void report_other_clients(struct search *search)
{
    json_t *running = new_list_facts(search->wizard, nullptr, "running", NEW_REPORTED), *unused;
    char used[NEW_WORD_SIZE], why[2 * NEW_WORD_SIZE];
    const char *unit;

    json_object_foreach(running, unit, unused)
    {
        json_t *visited = json_object();

        if (json_object_get(search->found, unit) == nullptr &&
            json_object_get(search->excluded, unit) == nullptr &&
            uses_service(search, unit, visited, used)) {
            snprintf(why, sizeof why, "it uses %s, but may only be monitoring it", used);
            exclude_unit(search, unit, why);
        }
        json_decref(visited);
    }
    json_decref(running);
}

/* Nothing shows what these are for, so they are not optional. */
static void add_storage_users(struct search *search)
{
    const struct wizard *wizard = search->wizard;
    json_t *users = new_list_facts(wizard, nullptr, "opens", NEW_REPORTED), *unused;
    char unit[NEW_WORD_SIZE];
    const char *fact;

    json_object_foreach(users, fact, unused)
    {
        split_word(fact, unit);
        if (json_object_get(search->found, unit) == nullptr &&
            (writes_storage(wizard, unit) || !runs_everywhere(wizard, unit))) {
            add_unit(
                search, unit,
                wizard->shape == NEW_DISK ? "has files open on the disk"
                                          : "has files open on the share",
                false, nullptr);
        }
    }
    json_decref(users);
}

static bool inspect_site(struct wizard *wizard)
{
    bool is_disk = wizard->shape == NEW_DISK, ok = true;
    char storage[2 * NEW_WORD_SIZE];

    snprintf(
        storage, sizeof storage, "%s %s", is_disk ? "disk" : "share",
        is_disk ? wizard->device : wizard->share);
    for (int i = 0; ok && i < wizard->n_servers; i++) {
        ok = new_inspect_server(
            wizard, &wizard->server[i], "find what the service uses", "print_site_facts",
            wizard->unit, storage);
    }
    return ok;
}

json_t *new_find_site(struct wizard *wizard)
{
    struct search search = {.wizard = wizard};

    if (wizard->on_windows) {
        return json_object();
    }
    if (!inspect_site(wizard)) {
        return nullptr;
    }
    search.found = json_object();
    search.excluded = json_object();
    for (int i = 0; i < wizard->n_named; i++) {
        json_object_set_new(search.found, wizard->units[i].name, json_object());
    }
    for (int i = 0; i < wizard->n_named; i++) {
        follow_links(&search, wizard->units[i].name, false);
    }
    if (wizard->shape != NEW_PROXY) {
        add_clients(&search);
        add_storage_users(&search);
        add_clients(&search);
        add_web_servers(&search);
        report_other_clients(&search);
    }
    for (int i = 0; i < wizard->n_named; i++) {
        json_object_del(search.found, wizard->units[i].name);
    }
    json_decref(search.excluded);
    return search.found;
}

/* ---- The chosen units ---- */

static void link_unit(struct wizard *wizard, struct new_unit *unit)
{
    json_t *uses = new_list_facts(wizard, unit->name, "uses", NEW_REPORTED), *unused;
    char name[NEW_WORD_SIZE];
    const char *fact;

    memset(unit->uses, 0, sizeof unit->uses);
    json_object_foreach(uses, fact, unused)
    {
        const char *place = split_word(fact, name);
        struct new_unit *other = new_find_unit(wizard, name);

        if (other != nullptr && other != unit) {
            unit->uses[other - wizard->units] = true;
            if (other->used_port == 0) {
                other->used_port = (int)strtol(place, nullptr, 10);
            }
        }
    }
    json_decref(uses);
    unit->writes_storage = writes_storage(wizard, unit->name);
}

bool new_uses_unit(const struct wizard *wizard, const char *user, const char *unit)
{
    char both[2 * NEW_WORD_SIZE];

    snprintf(both, sizeof both, "%s %s", user, unit);
    for (int i = 0; i < wizard->n_servers; i++) {
        if (new_find_property(&wizard->server[i], "uses", both, ' ') != nullptr) {
            return true;
        }
    }
    return false;
}

void new_link_units(struct wizard *wizard)
{
    struct new_unit *units = wizard->units;

    for (int i = 0; i < wizard->n_units; i++) {
        link_unit(wizard, &units[i]);
    }
    for (int through = 0; through < wizard->n_units; through++) {
        for (int from = 0; from < wizard->n_units; from++) {
            for (int to = 0; units[from].uses[through] && to < wizard->n_units; to++) {
                units[from].uses[to] |= units[through].uses[to];
            }
        }
    }
}

bool new_find_used_share(struct wizard *wizard, char share[NEW_WORD_SIZE])
{
    json_t *users, *used, *unused;
    const char *fact;

    for (int i = 0; i < wizard->n_servers; i++) {
        if (!new_inspect_server(
                wizard, &wizard->server[i], "find the share", "print_storage_facts", "", "")) {
            return false;
        }
    }
    users = new_list_facts(wizard, nullptr, "mount-user", NEW_REPORTED);
    used = json_object();
    json_object_foreach(users, fact, unused)
    {
        const char *unit = split_word(fact, share);

        if (new_find_any_group(wizard, unit) == nullptr &&
            new_is_on_all(wizard, "mount-point", share, '\0')) {
            json_object_set_new(used, share, json_true());
        }
    }
    json_decref(users);
    if (new_join_facts(used, share, NEW_WORD_SIZE) != 1) {
        share[0] = '\0';
    }
    return true;
}
