/* Asks whether the service can do without the data that the observation has found on its server. */
#include "new.h"

#include "base/text.h"
#include "baton/cli/xml_edit.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define FINDING "what the service writes in " /* precedes a place; see data_findings.lua */

/* Where caches and sessions are kept. The data of the unit that `owner` begins is no cache if that
 * unit is the service itself. */
static const struct {
    const char *place, *owner;
} caches[] = {
    {"/var/lib/redis", "redis"},
    {"/var/lib/valkey", "valkey"},
    {"/var/lib/php/sessions", nullptr},
    {"/var/lib/php/session", nullptr},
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

/* batond names one place at a time. */
static bool find_place(const json_t *group, char place[NEW_WORD_SIZE])
{
    const json_t *check;
    size_t i;

    json_array_foreach(get_checks(group), i, check)
    {
        if (parse_place(json_text_at(check, "detail"), place)) {
            return true;
        }
    }
    return parse_place(json_text_at(json_object_get(group, "data"), "finding"), place);
}

static bool is_named(const struct wizard *wizard, const char *prefix)
{
    for (int i = 0; prefix != nullptr && i < wizard->n_named; i++) {
        if (strstr(wizard->units[i].name, prefix) == wizard->units[i].name) {
            return true;
        }
    }
    return false;
}

/* A store that keeps a file open is meant to lose nothing. Nor is one a cache if the service has no
 * other data. */
static bool is_cache(const struct wizard *wizard, const json_t *group, const char *place)
{
    const json_t *open_files = json_find_item(get_checks(group), "name", "local-data");
    bool has_other_data = wizard->has_mail_policy;

    for (int i = 0; i < wizard->n_units; i++) {
        has_other_data |= wizard->units[i].writes_storage;
    }
    if (strstr(json_text_at(open_files, "detail"), place) != nullptr) {
        return false;
    }
    for (size_t i = 0; i < sizeof caches / sizeof caches[0]; i++) {
        if (text_equals(place, caches[i].place)) {
            return caches[i].owner == nullptr ||
                   (has_other_data && !is_named(wizard, caches[i].owner));
        }
    }
    return false;
}

/* Returns false if the group has no <policy>. */
static bool add_accepted(char **text, const char *group, const char *place)
{
    struct xml_span parent =
        xml_edit_find(*text, (struct xml_span){0, SIZE_MAX}, "group", "name", group);
    struct xml_span policy = xml_edit_find(*text, parent, "policy", nullptr, nullptr), set;
    char *old, *value;

    if (policy.end == 0) {
        return false;
    }
    set = xml_edit_find(*text, policy, "set", "name", "accepted");
    if (set.end == 0) {
        value = text_format_alloc("<set name=\"accepted\" value=\"%s\"/>", place);
        xml_edit_add_child(text, policy, (struct xml_span){}, value);
        free(value);
        return true;
    }
    old = xml_edit_get(*text, set, "value");
    value = text_format_alloc("%s,%s", old != nullptr ? old : "", place);
    xml_edit_set(text, set, "value", value);
    free(value);
    free(old);
    return true;
}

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
    ok = (add_accepted(&text, wizard->group, place) ||
          new_fail(
              wizard, BATON_REFUSED,
              "the group has no <policy>. Add %s to the setting accepted in %s", place, file)) &&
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
    char place[NEW_WORD_SIZE], question[2 * NEW_WORD_SIZE];

    *has_accepted = false;
    if (!find_place(group, place) || json_object_get(wizard->printed, place) != nullptr) {
        return true;
    }
    json_object_set_new(wizard->printed, place, json_true());
    *has_accepted = is_cache(wizard, group, place);
    if (!wizard->args->yes && new_can_prompt(wizard)) {
        fprintf(
            wizard->out,
            "\nThe service writes to %s, which is not shared. After a move, it finds there only\n"
            "what it last wrote on that server. %s\n",
            place,
            *has_accepted ? "That place usually holds a cache, sessions or statistics."
                          : "If that is mail, a database or uploads, answer no.");
        snprintf(question, sizeof question, "Can the service do without %s", place);
        if (!new_propose(wizard, question, *has_accepted, has_accepted)) {
            return false;
        }
    }
    return !*has_accepted || accept_place(wizard, args, place);
}
