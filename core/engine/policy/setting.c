/* Reports an invalid or misspelt <set> at its line of the configuration, not in the policy. */
#include "engine/policy/lint/lint_internal.h"

#include "base/names.h"

#include <stdio.h>
#include <string.h>

/* Indexes into the error table that lua/policy/settings.lua throws for an invalid setting. */
enum {
    REFUSAL_NAME = 1,
    REFUSAL_TEXT,
    REFUSAL_TYPED,
    REFUSAL_CHOICES,
    REFUSAL_OTHERWISE,
};

/* Bounds the search for a misspelt setting, which is not charged to the script's CPU budget. */
#define SETTING_CHOICES_MAX 1000

const struct site_origin *setting_origin(const struct site *site, int index)
{
    bool configured = index >= 0 && index < site->n_origins &&
                      site->origin[index].value == site->param[index].value;

    return configured ? &site->origin[index] : NULL;
}

/* Returns string `i` of the table on top of the stack (borrowed), or NULL. [-0, +0] */
static const char *get_string_item(lua_State *co, int i)
{
    const char *text = lua_rawgeti(co, -1, i) == LUA_TSTRING ? lua_tostring(co, -1) : NULL;

    lua_pop(co, 1);
    return text;
}

/* Returns the valid choice of which `typed` is probably a misspelling, or NULL. [-0, +0] */
static const char *find_closest_choice(lua_State *co, const char *typed)
{
    const char *meant = NULL, *choice;
    int len = (int)strnlen(typed, NAMES_COMPARED_MAX);
    int least = len > NAMES_TYPO_DISTANCE ? NAMES_TYPO_DISTANCE + 1 : len;

    if (lua_rawgeti(co, -1, REFUSAL_CHOICES) == LUA_TTABLE && len < NAMES_COMPARED_MAX) {
        for (int i = 1; i <= SETTING_CHOICES_MAX && (choice = get_string_item(co, i)) != NULL;
             i++) {
            int off = names_edit_distance(typed, choice);

            if (off < least) {
                least = off;
                meant = choice;
            }
        }
    }
    lua_pop(co, 1);
    return meant;
}

bool setting_format_error(lua_State *co, struct text_buffer *sentence)
{
    const struct policy *policy = host_get_policy(co);
    const struct site *site = policy->site;
    const struct site_origin *origin;
    const char *text, *typed, *otherwise, *meant;
    int index, line = host_current_line(co);

    if (lua_gettop(co) == 0 || !lua_istable(co, -1) || !lua_checkstack(co, 2)) {
        return false;
    }
    index = names_find(NAMES_OF(site->param, site->n_params), get_string_item(co, REFUSAL_NAME));
    text = get_string_item(co, REFUSAL_TEXT);
    typed = get_string_item(co, REFUSAL_TYPED);
    otherwise = get_string_item(co, REFUSAL_OTHERWISE);
    if (index < 0 || text == NULL || typed == NULL || otherwise == NULL) {
        return false;
    }
    origin = setting_origin(site, index);
    if (origin != NULL) {
        text_append(sentence, "%s:%d: %s", origin->file, origin->line, text);
    } else {
        text_append(sentence, "%s:%d: %s", policy->file[1], line > 0 ? line : 1, text);
    }
    meant = find_closest_choice(co, typed);
    if (meant != NULL) {
        text_append(sentence, "; did you mean \"%s\"?", meant);
    } else {
        text_append(sentence, "%s", otherwise);
    }
    return true;
}

/* Returns true if `source` never reads parameter `index` as `param.NAME`, but reads an unset
 * parameter with a similar name, which is copied to `meant`. */
static bool is_misspelt(
    const struct site *site, int index, const char *source, char meant[NAMES_COMPARED_MAX])
{
    static const char prefix[] = "param.";
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
    const char *name = site->param[index].name, *at = source;
    int least = NAMES_TYPO_DISTANCE + 1;

    while (least > 0 && (at = strstr(at, prefix)) != NULL) {
        char read[NAMES_COMPARED_MAX];
        int off;

        at += strlen(prefix);
        snprintf(read, sizeof read, "%.*s", (int)strspn(at, letters), at);
        off = names_edit_distance(name, read);
        if (off == 0 ||
            (off < least && names_find(NAMES_OF(site->param, site->n_params), read) < 0)) {
            least = off;
            memcpy(meant, read, strlen(read) + 1);
        }
    }
    return least > 0 && least <= NAMES_TYPO_DISTANCE;
}

void setting_check_spelling(struct lint *lint, const char *source)
{
    const struct site *site = lint->policy->site;
    char meant[NAMES_COMPARED_MAX];

    for (int i = 0; i < site->n_params; i++) {
        const struct site_origin *origin = setting_origin(site, i);

        if (is_misspelt(site, i, source, meant)) {
            lint_warn(
                lint,
                origin != NULL ? (struct host_location){origin->file, origin->line} : LINT_AT_TABLE,
                "set name=\"%s\": the policy never reads it; did you mean \"%s\"?",
                site->param[i].name, meant);
        }
    }
}
