/* Asks whether the service can do without the data on its server: for the usual caches before the
 * plan, so that the observation raises no alarm, and for all that the observation finds after it.
 */
#include "new.h"

#include "base/names.h"
#include "base/text.h"

#include <errno.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

#define FINDING "what the service writes in " /* precedes a place; see data_findings.lua */

/* Where caches and sessions are kept that the system does not declare temporary, and how the name
 * of the unit begins that writes there. */
static const struct cache {
    const char *place, *unit;
    bool may_be_database;
} caches[] = {
    {"/var/lib/redis", "redis", true},
    {"/var/lib/valkey", "valkey", true},
    {"/var/lib/php/session", "php", false},
};

static const json_t *get_checks(const json_t *group)
{
    return json_object_get(json_object_get(group, "readiness"), "checks");
}

static bool parse_place(const char *text, char place[NEW_WORD_SIZE])
{
    const char *start = strstr(text, FINDING), *end;

    if (start == nullptr) {
        return false;
    }
    start += strlen(FINDING);
    end = start + strcspn(start, ",");
    snprintf(place, NEW_WORD_SIZE, "%.*s", (int)(end - start), start);
    return place[0] == '/' && text_is_plain(place) && end - start < NEW_WORD_SIZE &&
           (end[0] == '\0' || end[1] == ' ');
}

/* Finds a place that has not been asked about. A check names one place at a time. */
static bool find_place(const struct wizard *wizard, const json_t *group, char place[NEW_WORD_SIZE])
{
    const json_t *check;
    size_t i;

    /* A place that bars the failover comes before the questions. */
    if (parse_place(json_text_at(json_object_get(group, "data"), "finding"), place)) {
        return true;
    }
    json_array_foreach(get_checks(group), i, check)
    {
        if (parse_place(json_text_at(check, "detail"), place) &&
            json_object_get(wizard->printed, place) == nullptr) {
            return true;
        }
    }
    return false;
}

/* The check optional-data does not say whether the file is open, so that is assumed. */
static bool has_open_file(const json_t *group, const char *place)
{
    static const char *const names[] = {"local-data", "optional-data", nullptr};
    const json_t *check;
    size_t i;

    json_array_foreach(get_checks(group), i, check)
    {
        if (is_name_listed(json_text_at(check, "name"), names) &&
            strstr(json_text_at(check, "detail"), place) != nullptr) {
            return true;
        }
    }
    return false;
}

static bool has_unit(const struct wizard *wizard, const char *prefix, int count)
{
    for (int i = 0; i < count; i++) {
        if (strstr(wizard->units[i].name, prefix) == wizard->units[i].name) {
            return true;
        }
    }
    return false;
}

/* A store is no cache if it is the service itself, or if the service has no other data. One that
 * keeps a file open is meant to lose nothing. */
static bool is_cache(const struct wizard *wizard, const char *place, bool is_open)
{
    bool has_other_data = wizard->has_mail_policy;

    for (int i = 0; i < wizard->n_units; i++) {
        has_other_data |= wizard->units[i].writes_storage;
    }
    for (const struct cache *cache = caches; cache < caches + countof(caches); cache++) {
        if (text_equals(place, cache->place)) {
            bool helps = has_other_data && !has_unit(wizard, cache->unit, wizard->n_named);

            return !cache->may_be_database || (helps && !is_open);
        }
    }
    return false;
}

/* `is_dispensable` has the proposal, and gets the answer. No place is asked about twice. */
static bool prompt_place(struct wizard *wizard, const char *place, bool *is_dispensable)
{
    char question[2 * NEW_WORD_SIZE];

    if (json_object_get(wizard->printed, place) != nullptr) {
        *is_dispensable = false;
        return true;
    }
    json_object_set_new(wizard->printed, place, json_true());
    if (wizard->args->yes || !new_can_prompt(wizard)) {
        return true;
    }
    fprintf(
        wizard->out,
        "The service writes to %s, which is not shared. After a move, it finds there only\n"
        "what it last wrote on that server. %s\n",
        place,
        *is_dispensable ? "That place usually holds a cache, sessions or statistics."
                        : "If that is mail, a database or uploads, answer no.");
    snprintf(question, sizeof question, "Can the service do without %s", place);
    return new_propose(wizard, question, *is_dispensable, is_dispensable);
}

/* ---- Before the plan ---- */

static bool prompt_cache(struct wizard *wizard, const struct cache *cache)
{
    struct new_server *server = wizard->owner;
    bool is_dispensable;

    if (!new_inspect_server(
            wizard, server, "look for local data", "print_place_use", cache->place, "")) {
        return false;
    }
    is_dispensable =
        new_get_property(server, "place-use", 0) != nullptr &&
        is_cache(wizard, cache->place, new_has_property(server, "place-use", "writes"));
    if (is_dispensable && !prompt_place(wizard, cache->place, &is_dispensable)) {
        return false;
    }
    if (is_dispensable) {
        size_t len = strlen(wizard->accepted);

        snprintf(
            wizard->accepted + len, sizeof wizard->accepted - len, "%s%s", len > 0 ? "," : "",
            cache->place);
    }
    return true;
}

bool new_prompt_caches(struct wizard *wizard)
{
    if (wizard->on_windows || wizard->shape == NEW_PROXY || wizard->owner == nullptr) {
        return true;
    }
    for (const struct cache *cache = caches; cache < caches + countof(caches); cache++) {
        if (has_unit(wizard, cache->unit, wizard->n_units) && !prompt_cache(wizard, cache)) {
            return false;
        }
    }
    return true;
}

/* ---- After the observation ---- */

static bool save_text(struct wizard *wizard, const char *file, const char *text)
{
    return save_file(file, text, strlen(text)) ||
           new_fail(wizard, BATON_IO, "%s can't be written: %s", file, strerror(errno));
}

/* Restores the file if batond refuses the edit. */
static bool edit_file(
    struct wizard *wizard, const struct args *args, const char *file, const char *place)
{
    char *old = new_read_file(wizard, file), *text;
    bool ok;

    if (old == nullptr) {
        return false;
    }
    text = strdup(old);
    ok = (new_add_accepted(&text, wizard->group, place) ||
          new_fail(wizard, BATON_REFUSED, "%s can't be edited. Is it UTF-8?", file)) &&
         save_text(wizard, file, text);
    if (ok && !new_request(
                  wizard, args, move_build_request(args, "reload"), "batond refuses the setting")) {
        save_text(wizard, file, old);
        ok = false;
    }
    free(text);
    free(old);
    return ok;
}

static bool accept_place(struct wizard *wizard, const struct args *args, const char *place)
{
    const struct config_group *group;
    struct config *config;
    bool ok;

    if (config_load(wizard->file, &config, &wizard->error) != BATON_OK) {
        return false;
    }
    group = config_find_group(config, wizard->group);
    ok = group != nullptr
             ? edit_file(wizard, args, group->file, place)
             : new_fail(wizard, BATON_REFUSED, "%s has no group %s", wizard->file, wizard->group);
    config_free(config);
    if (ok) {
        fprintf(
            wizard->out, "A move leaves %s behind: the setting accepted now lists it.\n", place);
    }
    return ok;
}

bool new_settle_local_data(
    struct wizard *wizard, const struct args *args, const json_t *group, bool *has_accepted)
{
    char place[NEW_WORD_SIZE];

    *has_accepted = false;
    if (!find_place(wizard, group, place)) {
        return true;
    }
    *has_accepted = is_cache(wizard, place, has_open_file(group, place));
    return prompt_place(wizard, place, has_accepted) &&
           (!*has_accepted || accept_place(wizard, args, place));
}
