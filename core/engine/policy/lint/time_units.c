/* Times that look like milliseconds. They are noted while the policy gives them, and reported
 * for lint.c. */
#include "engine/policy/host.h"

#include <ctype.h>
#include <lauxlib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* From so many seconds on a time is suspicious. */
static const struct {
    const char *key;
    int least;
} suspicious[] = {
    {"timeout", 200},   {"every", 200},     {"retry", 200},   {"status_deadline", 200},
    {"sleep", 200},     {"patience", 1000}, {"settle", 1000}, {"active_unhealthy_for", 500},
    {"deadline", 1000}, {"within", 5000},   {"grace", 5000},  {"preferred_healthy_for", 5000},
};

/* Who means a long time writes whole minutes or hours: 300, 1800, 21600. Who means milliseconds
 * writes 250, 5000 or 30000. */
bool time_units_look_like_ms(const char *key, int64_t ms)
{
    int64_t s = ms / 1000;
    bool round = ms % 50000 == 0 && (s % 60 != 0 || (s % 500 == 0 && s % 3600 != 0));

    for (size_t i = 0; round && i < sizeof suspicious / sizeof suspicious[0]; i++) {
        if (strcmp(key, suspicious[i].key) == 0) {
            return s >= suspicious[i].least;
        }
    }
    return false;
}

void time_units_note(struct policy *policy, const char *key, int64_t ms, int own_line)
{
    struct host_time *time = policy->odd_time;

    if (policy->n_odd_times == HOST_ODD_TIMES_MAX || !time_units_look_like_ms(key, ms)) {
        return;
    }
    for (; time < policy->odd_time + policy->n_odd_times; time++) {
        if (time->line == own_line && time->ms == ms && strcmp(time->key, key) == 0) {
            return;
        }
    }
    *time = (struct host_time){.line = own_line, .ms = ms, .of_request = !policy->loading};
    snprintf(time->key, sizeof time->key, "%s", key);
    policy->n_odd_times++;
}

/* core.note_seconds(key, seconds), for the times that guards take. */
static int note_seconds(lua_State *L)
{
    const char *key = luaL_checkstring(L, 1);
    lua_Number seconds = luaL_checknumber(L, 2);

    if (seconds > 0 && seconds < 1e9) {
        time_units_note(host_policy(L), key, (int64_t)(seconds * 1000), run_own_line(L));
    }
    return 0;
}

void time_units_register(lua_State *L)
{
    lua_pushcfunction(L, note_seconds);
    lua_setfield(L, -2, "note_seconds");
}

/* ---- Who wrote it -------------------------------------------------------------------------- */

static bool is_part_of_word(char letter)
{
    return isalnum((unsigned char)letter) || letter == '_' || letter == '.';
}

/* The first line from `first` on that has this number outside of a comment, and `key` before it; 0
 * if there is none. */
static int seconds_find(const char *source, const char *key, int64_t ms, int first)
{
    char number[24];
    size_t len = (size_t)snprintf(number, sizeof number, "%lld", (long long)(ms / 1000));
    bool has_key = false, comment = false;
    int line = 1;

    for (const char *at = source; *at != '\0'; at++) {
        if (*at == '\n') {
            line++;
            has_key = comment = false;
        }
        comment = comment || strncmp(at, "--", 2) == 0;
        has_key = has_key || strncmp(at, key, strlen(key)) == 0;
        if (line >= first && has_key && !comment && strncmp(at, number, len) == 0 &&
            (at == source || !is_part_of_word(at[-1])) && !is_part_of_word(at[len])) {
            return line;
        }
    }
    return 0;
}

/* The <set> with this value; one whose name has the key in it comes first. -1 if there is none. */
static int seconds_setting(const struct site *site, const char *key, int64_t ms)
{
    int found = -1;

    for (int i = 0; i < site->n_params; i++) {
        const struct world_pair *param = &site->param[i];

        if (param->value != NULL && strtoll(param->value, NULL, 10) == ms / 1000 &&
            (found < 0 || strstr(param->name, key) != NULL)) {
            found = i;
        }
    }
    return found;
}

/* A module may have passed the number on, and a tail call leaves no line behind. So the number is
 * looked for: in the policy beside its key, in the configuration, anywhere in the policy. False if
 * neither has it: a module has computed it. */
static bool seconds_locate(const struct policy *policy, const char *source, struct host_time *time)
{
    int line = seconds_find(source, time->key, time->ms, time->line), setting;
    const struct site_origin *origin;

    time->file = policy->file[1];
    time->line = line > 0 ? line : time->line;
    if (line > 0 || time->of_request) {
        return time->line > 0; /* Modules make a long deadline the timeout of their requests. */
    }
    setting = seconds_setting(policy->site, time->key, time->ms);
    origin = setting_origin(policy->site, setting);
    if (setting >= 0) {
        snprintf(time->key, sizeof time->key, "%s", policy->site->param[setting].name);
        time->file = origin != NULL ? origin->file : time->file;
        time->line = origin != NULL ? origin->line : policy->table_line;
    } else if (time->line == 0) {
        time->line = seconds_find(source, "", time->ms, 0);
    }
    return time->line > 0;
}

int time_units_warn(struct policy *policy, const char *source, lint_found_fn *found, void *arg)
{
    struct host_time *time = policy->odd_time;
    char text[BATON_ERROR_TEXT_MAX];
    int count = 0;

    for (int i = 0; i < policy->n_odd_times; i++) {
        long long s = (long long)(time[i].ms / 1000);
        bool is_new = seconds_locate(policy, source, &time[i]), hours = s >= 7200;

        /* One number may reach many probes and actions, and is reported once. */
        for (int j = 0; is_new && j < i; j++) {
            is_new = time[j].file != time[i].file || time[j].line != time[i].line ||
                     time[j].ms != time[i].ms;
        }
        if (is_new) {
            snprintf(
                text, sizeof text,
                "%s: %lld looks like milliseconds, but times are in seconds, so this is about %lld "
                "%s; write %.10g",
                time[i].key, s, hours ? (s + 1800) / 3600 : (s + 30) / 60,
                hours ? "hours" : "minutes", (double)s / 1000);
            found(arg, time[i].file, time[i].line, text);
            count++;
        }
    }
    return count;
}
