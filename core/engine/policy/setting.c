/* A wrong <set> is the configuration's mistake, so it is reported at its line there. */
#include "engine/policy/host.h"

#include "base/names.h"

#include <stdio.h>
#include <string.h>

/* The items of the table that `refuse` of lua/settings.lua throws. */
enum {
    REFUSAL_NAME = 1,
    REFUSAL_TEXT,
    REFUSAL_TYPED,
    REFUSAL_CHOICES,
    REFUSAL_OTHERWISE,
};

#define SETTING_CHOICES_MAX                                                                        \
    1000 /* No budget counts this work, and any script may throw a table.                          \
          */

const struct site_origin *setting_origin(const struct site *site, int index)
{
    bool configured = index >= 0 && index < site->n_origins &&
                      site->origin[index].value == site->param[index].value;

    return configured ? &site->origin[index] : NULL;
}

/* Item `i` of the table on the top, which keeps it alive; NULL if it is no text. [-0, +0] */
static const char *setting_text_at(lua_State *co, int i)
{
    const char *text = lua_rawgeti(co, -1, i) == LUA_TSTRING ? lua_tostring(co, -1) : NULL;

    lua_pop(co, 1);
    return text;
}

/* The choice that `typed` is a typing mistake of, or NULL. [-0, +0] */
static const char *setting_meant(lua_State *co, const char *typed)
{
    const char *meant = NULL, *choice;
    int len = (int)strnlen(typed, NEAR_WORD_MAX);
    int least = len > NEAR_TYPO ? NEAR_TYPO + 1 : len;

    if (lua_rawgeti(co, -1, REFUSAL_CHOICES) == LUA_TTABLE && len < NEAR_WORD_MAX) {
        for (int i = 1; i <= SETTING_CHOICES_MAX && (choice = setting_text_at(co, i)) != NULL;
             i++) {
            int off = near_distance(typed, choice);

            if (off < least) {
                least = off;
                meant = choice;
            }
        }
    }
    lua_pop(co, 1);
    return meant;
}

bool setting_explain(lua_State *co, struct text_buffer *sentence)
{
    const struct policy *policy = host_policy(co);
    const struct site *site = policy->site;
    const struct site_origin *origin;
    const char *text, *typed, *otherwise, *meant;
    int index, line = run_own_line(co);

    if (lua_gettop(co) == 0 || !lua_istable(co, -1) || !lua_checkstack(co, 2)) {
        return false;
    }
    index = names_find(NAMES_OF(site->param, site->n_params), setting_text_at(co, REFUSAL_NAME));
    text = setting_text_at(co, REFUSAL_TEXT);
    typed = setting_text_at(co, REFUSAL_TYPED);
    otherwise = setting_text_at(co, REFUSAL_OTHERWISE);
    if (index < 0 || text == NULL || typed == NULL || otherwise == NULL) {
        return false;
    }
    origin = setting_origin(site, index);
    if (origin != NULL) {
        text_append(sentence, "%s:%d: %s", origin->file, origin->line, text);
    } else {
        text_append(sentence, "%s:%d: %s", policy->file[1], line > 0 ? line : 1, text);
    }
    meant = setting_meant(co, typed);
    if (meant != NULL) {
        text_append(sentence, "; did you mean \"%s\"?", meant);
    } else {
        text_append(sentence, "%s", otherwise);
    }
    return true;
}

/* Does `source` read no `param.NAME` for parameter `index`, but one of nearly that name, which is
 * not set? */
static bool setting_nearly_read(
    const struct site *site, int index, const char *source, char meant[NEAR_WORD_MAX])
{
    static const char prefix[] = "param.";
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
    const char *name = site->param[index].name, *at = source;
    int least = NEAR_TYPO + 1;

    while (least > 0 && (at = strstr(at, prefix)) != NULL) {
        char read[NEAR_WORD_MAX];
        int off;

        at += strlen(prefix);
        snprintf(read, sizeof read, "%.*s", (int)strspn(at, letters), at);
        off = near_distance(name, read);
        if (off == 0 ||
            (off < least && names_find(NAMES_OF(site->param, site->n_params), read) < 0)) {
            least = off;
            memcpy(meant, read, strlen(read) + 1);
        }
    }
    return least > 0 && least <= NEAR_TYPO;
}

int setting_warn(const struct policy *policy, const char *source, lint_found_fn *found, void *arg)
{
    char text[BATON_ERROR_TEXT_MAX], meant[NEAR_WORD_MAX];
    int count = 0;

    for (int i = 0; i < policy->site->n_params; i++) {
        const struct site_origin *origin = setting_origin(policy->site, i);

        if (setting_nearly_read(policy->site, i, source, meant)) {
            snprintf(
                text, sizeof text,
                "set name=\"%s\": the policy never reads it; did you mean \"%s\"?",
                policy->site->param[i].name, meant);
            found(
                arg, origin != NULL ? origin->file : policy->file[1],
                origin != NULL ? origin->line : policy->table_line, text);
            count++;
        }
    }
    return count;
}
