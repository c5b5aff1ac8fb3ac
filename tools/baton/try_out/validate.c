/* baton validate: checks a configuration or one of its files before it is installed, without keys
 * or secrets. A running batond then says what a reload would change. */
#include "baton/cli/baton.h"

#include "base/text.h"
#include "baton/cli/context.h"
#include "config/snapshot.h"
#include "dry_run/trial/policy_trial.h"
#include "system/input/text_file.h"

#include <errno.h>
#include <fnmatch.h>
#include <lauxlib.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FILE_MAX      ((size_t)16 << 20)
#define REQUEST_MAX   (64 * 1024 - 1024) /* what batond accepts, less the other parameters */
#define PREVIEW_MS    (30 * 60 * 1000)   /* batond has its own limit, which is shorter */

#define NOT_PERMITTED "not compared with batond, which answers only root and its own user"

struct validation {
    const struct args *args;
    char *main_file;
    char *target; /* where the candidate would be installed; NULL: it is the whole configuration */
    struct text_file candidate; /* only with a target */
    struct config *config;
    json_t *warnings;    /* [{"file","line","text"}] */
    json_t *preview;     /* batond's answer, or NULL */
    const char *skipped; /* why there is no preview */
};

static bool is_lua(const char *path)
{
    return path != NULL && fnmatch("*.lua", path, 0) == 0;
}

static bool is_xml(const char *path)
{
    return fnmatch("*.xml", path, 0) == 0;
}

/* ---- The check without batond ---- */

/* Without --config, the main file is the target, or baton.xml near it, or the default. */
static char *find_main_file(const struct args *args, const char *target)
{
    if (target == NULL && args->n_args > 0) {
        return strdup(args->arg[0]);
    }
    if (args->config != NULL) {
        return strdup(args->config);
    }
    if (target == NULL) {
        return strdup(CONFIG_DEFAULT);
    }
    const char *conf_d = strstr(target, "/conf.d/");
    int len = (int)((conf_d != NULL ? conf_d : strrchr(target, '/')) - target);
    char *beside = text_format_alloc("%.*s/baton.xml", len, target);

    if (conf_d == NULL && is_xml(target)) {
        free(beside);
        return strdup(target);
    }
    if (conf_d == NULL && access(beside, F_OK) != 0) {
        free(beside);
        return strdup(CONFIG_DEFAULT);
    }
    return beside;
}

static enum baton_err read_candidate(struct validation *check, struct baton_error *error)
{
    struct text_file_options options = {.max = FILE_MAX, .form = TEXT_FILE_BYTES};
    const char *file = check->args->arg[0];
    enum baton_err err;

    if (is_lua(check->target)) {
        options = (struct text_file_options){.max = LOADER_FILE_MAX};
    }
    err = text_file_read(file, options, &check->candidate);
    return err == BATON_OK ? err : baton_fail(error, err, "%s: %s", file, check->candidate.why);
}

static enum baton_err check_syntax(const struct validation *check, struct baton_error *error)
{
    lua_State *L = luaL_newstate();
    char *name = text_format_alloc("@%s", check->target);
    enum baton_err err = BATON_OK;

    if (luaL_loadbufferx(L, check->candidate.text, check->candidate.len, name, "t") != LUA_OK) {
        err = baton_fail(error, BATON_INVALID, "%s", lua_tostring(L, -1));
    }
    free(name);
    lua_close(L);
    return err;
}

static void on_warning(void *arg, const char *file, int line, const char *text)
{
    json_t *warnings = arg, *known;
    json_t *warning = json_pack(
        "{s:o,s:i,s:o}", "file", text_to_json(file), "line", line, "text", text_to_json(text));
    bool is_new = true;
    size_t i;

    json_array_foreach(warnings, i, known)
    {
        is_new = is_new && !json_equal(known, warning);
    }
    if (is_new) {
        json_array_append(warnings, warning);
    }
    json_decref(warning);
}

/* Does what `baton policy check --strict` does. */
static enum baton_err try_group(
    struct validation *check, const struct config_group *group, struct loader_cache *cache,
    struct baton_error *error)
{
    struct policy_trial_setup setup = {.found = on_warning, .arg = check->warnings};
    struct policy_trial trial;
    enum baton_err err =
        simulation_open_group(check->config, group, cache, &setup.simulation, error);

    if (err != BATON_OK) {
        return err;
    }
    err = policy_trial_run(&setup, &trial, error);
    err = err == BATON_OK ? policy_trial_error(&trial, error) : err;
    err = err == BATON_OK ? policy_trial_strict_error(&trial, error) : err;
    policy_trial_fini(&trial);
    simulation_free(setup.simulation);
    return err;
}

static enum baton_err check_group(
    struct validation *check, const struct config_group *group, struct loader_cache *cache,
    struct baton_error *error)
{
    struct site site;
    struct loader_options options =
        loader_make_options(check->config, group, loader_stub_world(), &site);
    struct policy *policy = NULL;
    enum baton_err err;

    options.cache = cache;
    options.check_trust = false;
    err = loader_load_policy(&options, &policy, error);
    err = err == BATON_OK ? lint_validate(policy, error) : err;
    if (err == BATON_OK && check->args->strict) {
        err = try_group(check, group, cache, error);
    } else if (err == BATON_OK) {
        lint_policy(policy, on_warning, check->warnings);
    }
    policy_free(policy);
    return err;
}

/* Reports the errors of all groups together. */
static enum baton_err check_configuration(struct validation *check, struct baton_error *all)
{
    struct snapshot *snapshot = snapshot_new();
    struct loader_cache cache = {0};

    if (check->target != NULL) {
        snapshot_give(snapshot, check->target, check->candidate.text, check->candidate.len);
    }
    if (config_load_offline(check->main_file, snapshot, &check->config, all) != BATON_OK) {
        return all->code;
    }
    for (int i = 0; i < check->config->n_groups; i++) {
        const struct config_group *group = &check->config->group[i];
        struct baton_error error = {0};

        if (check_group(check, group, &cache, &error) != BATON_OK) {
            all->code = error.code;
            text_join(all->text, sizeof all->text, "\n", "group %s: %s", group->name, error.text);
        }
    }
    loader_clear_cache(&cache);
    return all->code;
}

static bool is_target_used(const struct validation *check)
{
    const char *path;
    json_t *bytes;

    if (check->config == NULL) {
        return false;
    }
    json_object_foreach(check->config->snapshot->files, path, bytes)
    {
        if (snapshot_gives(check->config->snapshot, path)) {
            return true;
        }
    }
    return false;
}

/* A policy is installed before the configuration that names it, perhaps on a new controller. */
static enum baton_err check_files(struct validation *check, struct baton_error *error)
{
    bool has_main_file = access(check->main_file, F_OK) == 0 || errno != ENOENT;

    if (check->target != NULL && read_candidate(check, error) != BATON_OK) {
        return error->code;
    }
    if ((has_main_file || !is_lua(check->target)) &&
        check_configuration(check, error) != BATON_OK) {
        return error->code;
    }
    if (check->target == NULL || is_target_used(check)) {
        return BATON_OK;
    }
    if (!is_lua(check->target)) {
        return baton_fail(
            error, BATON_NOT_FOUND, "%s would not read %s; correct --as or --config",
            check->main_file, check->target);
    }
    check->skipped = "no group uses the file yet, so only its syntax was checked";
    return check_syntax(check, error);
}

/* ---- What would change ---- */

/* A whole configuration replaces that of batond, wherever that is, so its paths are relative. */
static json_t *build_request(const struct validation *check)
{
    const struct snapshot *snapshot = check->config->snapshot;
    const char *main_file = check->config->source[0].file, *path;
    size_t prefix = (size_t)(strrchr(main_file, '/') + 1 - main_file);
    json_t *request = client_new_request("POST /v1/validate", NULL), *bytes;
    json_t *files = json_object();

    if (check->target != NULL) {
        json_object_update(files, snapshot->given);
        json_object_set_new(request, "config", text_to_json(main_file));
    } else {
        json_object_foreach(snapshot->files, path, bytes)
        {
            json_object_set(
                files, path + (strncmp(path, main_file, prefix) == 0 ? prefix : 0), bytes);
        }
        json_object_set_new(request, "main", text_to_json(main_file + prefix));
    }
    json_object_set_new(request, "files", snapshot_encode(files));
    json_object_set_new(request, "force", json_boolean(check->args->force));
    json_decref(files);
    return request;
}

static enum baton_err report_refusal(const char *why, struct baton_error *error)
{
    return baton_fail(
        error, BATON_REFUSED, "a reload would be refused: %s\nTo pass it here: --force", why);
}

static enum baton_err judge_answer(
    struct validation *check, json_t *answer, struct baton_error *error)
{
    const json_t *failure = json_object_get(answer, "error");
    const char *code = json_text_at(failure, "code"), *refusal = json_text_at(answer, "refusal");

    if (json_bool_at(answer, "ok")) {
        check->preview = json_incref(answer);
        return refusal[0] == '\0' ? BATON_OK : report_refusal(refusal, error);
    }
    if (strcmp(code, "forbidden") == 0 || strcmp(code, "unauthorized") == 0) {
        check->skipped = NOT_PERMITTED;
    } else if (strcmp(code, baton_err_name(BATON_ELSEWHERE)) == 0) {
        check->skipped = "not compared with batond, which uses another configuration";
    } else if (strcmp(code, baton_err_name(BATON_REFUSED)) != 0) {
        return baton_fail(error, BATON_INVALID, "batond: %s", json_text_at(failure, "text"));
    } else if (check->args->force) {
        on_warning(check->warnings, check->main_file, 1, json_text_at(failure, "text"));
        check->skipped = "a reload would be refused";
    } else {
        return report_refusal(json_text_at(failure, "text"), error);
    }
    return BATON_OK;
}

static enum baton_err ask_daemon(struct validation *check, struct baton_error *error)
{
    struct args args = *check->args;
    json_t *request, *answer;
    struct client *client;
    enum baton_err err;
    bool gone;

    args.socket = context_find_socket(check->args, check->config);
    if (!client_can_connect(args.socket)) {
        check->skipped = errno == EACCES ? NOT_PERMITTED : "no batond runs here to compare it with";
        return BATON_OK;
    }
    request = build_request(check);
    if (json_dumpb(request, NULL, 0, JSON_COMPACT) > REQUEST_MAX) {
        check->skipped = "too large for batond to compare; name one file with --as";
        json_decref(request);
        return BATON_OK;
    }
    client = client_open(&args);
    answer = client != NULL ? client_request_pages(client, json_incref(request), PREVIEW_MS, &gone)
                            : NULL;
    err = answer != NULL ? judge_answer(check, answer, error)
                         : baton_fail(error, BATON_IO, "batond has not answered; try again");
    client_close(client);
    json_decref(request);
    json_decref(answer);
    return err;
}

/* ---- Output ---- */

static void print_text(const struct args *args, const struct validation *check)
{
    const json_t *item, *own;
    size_t i, k;

    json_array_foreach(check->warnings, i, item)
    {
        printf(
            "%s:%d: warning: %s\n", json_text_at(item, "file"), (int)json_int_at(item, "line"),
            json_text_at(item, "text"));
    }
    json_array_foreach(json_object_get(check->preview, "warnings"), i, item)
    {
        bool is_new = true;

        json_array_foreach(check->warnings, k, own)
        {
            is_new = is_new && strstr(json_string_value(item), json_text_at(own, "text")) == NULL;
        }
        if (is_new) {
            puts(json_string_value(item));
        }
    }
    json_array_foreach(json_object_get(check->preview, "groups"), i, item)
    {
        what_if_print_group(args, item);
    }
    fflush(stdout);
}

static const char *describe_outcome(const struct validation *check)
{
    if (check->skipped != NULL) {
        return check->skipped;
    }
    return json_array_size(json_object_get(check->preview, "groups")) > 0
               ? "a reload would succeed"
               : "a reload would succeed, and change no group";
}

static int print_result(const struct validation *check, const struct baton_error *error)
{
    const struct args *args = check->args;
    const char *file = check->target != NULL ? check->target : check->main_file;
    json_t *result;

    if (!args->json) {
        print_text(args, check);
        if (error->code != BATON_OK) {
            return print_error(args, BATON_NO, baton_err_name(error->code), "%s", error->text);
        }
        printf("%s: good; %s\n", file, describe_outcome(check));
        puts("No server or fence was contacted. After a reload, `baton preflight` tries them.");
        return BATON_DONE;
    }
    result = json_pack(
        "{s:b,s:o,s:O,s:O?}", "ok", error->code == BATON_OK, "file", text_to_json(file), "warnings",
        check->warnings, "reload", check->preview);
    if (error->code != BATON_OK) {
        json_object_set_new(
            result, "error",
            json_pack(
                "{s:s,s:o}", "code", baton_err_name(error->code), "text",
                text_to_json(error->text)));
    } else {
        json_object_set_new(result, "text", json_string(describe_outcome(check)));
    }
    print_json(result);
    json_decref(result);
    return error->code == BATON_OK ? BATON_DONE : BATON_NO;
}

int command_validate(const struct args *args)
{
    struct validation check = {.args = args};
    struct baton_error error = {0};
    int code;

    if (args->as != NULL && (args->n_args == 0 || (!is_lua(args->as) && !is_xml(args->as)))) {
        return print_error(
            args, BATON_USAGE, "usage", "--as needs a FILE, and a PATH that ends in .xml or .lua");
    }
    if (args->as == NULL && args->n_args > 0 && (is_lua(args->arg[0]) || args->config != NULL)) {
        return print_error(
            args, BATON_USAGE, "usage",
            "name the main configuration file, or say where the file will be installed: --as PATH");
    }
    check.target = args->as != NULL ? snapshot_normalize_path(args->as) : NULL;
    check.main_file = find_main_file(args, check.target);
    check.warnings = json_array();
    if (check_files(&check, &error) == BATON_OK && check.skipped == NULL) {
        (void)ask_daemon(&check, &error);
    } else if (error.code != BATON_OK && args->as == NULL && !is_xml(check.main_file)) {
        text_join(
            error.text, sizeof error.text, "\n",
            "For a temporary file, say where it will be installed: --as " CONFIG_DEFAULT);
    }
    code = print_result(&check, &error);
    config_free(check.config);
    json_decref(check.warnings);
    json_decref(check.preview);
    free(check.candidate.text);
    free(check.main_file);
    free(check.target);
    return code;
}
