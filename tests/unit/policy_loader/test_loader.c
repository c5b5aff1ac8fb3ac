/* Tests loading policies and modules from files. */
#include "fixtures/simulated/site_resources.h"
#include "fixtures/temporary.h"
#include "policy_loader/loader.h"
#include "unit.h"

#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char good[] = "local helper = require 'helper'\n"
                           "return policy {\n"
                           "  probes = { smtp = probe.tcp { port = 25, every = 1 } },\n"
                           "  extends = false, resources = { helper },\n"
                           "}\n";
static const char helper[] = "return require('systemd').unit 'mail'\n";

static char folder[64], file[128];
static struct site site;
static struct baton_error error;

static void write_file(const char *name, const char *text, mode_t mode)
{
    char path[160];
    FILE *out;

    snprintf(path, sizeof path, "%s/%s", folder, name);
    out = fopen(path, "w");
    ck_assert_ptr_nonnull(out);
    fputs(text, out);
    fclose(out);
    ck_assert_int_eq(chmod(path, mode), 0);
}

/* Symlinks the shipped Lua modules, some of which the policy host loads itself. */
static void link_library(void)
{
    char path[256];
    glob_t found;
    size_t i;

    ck_assert_int_eq(glob(SOURCE_DIR "/lua/*", 0, NULL, &found), 0);
    for (i = 0; i < found.gl_pathc; i++) {
        snprintf(path, sizeof path, "%s/%s", folder, strrchr(found.gl_pathv[i], '/') + 1);
        ck_assert_int_eq(symlink(found.gl_pathv[i], path), 0);
    }
    globfree(&found);
}

static void set_up(void)
{
    snprintf(folder, sizeof folder, "%s/baton-loader-XXXXXX", temporary());
    ck_assert_ptr_nonnull(mkdtemp(folder));
    snprintf(file, sizeof file, "%s/policy.lua", folder);
    write_file("policy.lua", good, 0644);
    write_file("helper.lua", helper, 0644);
    link_library();
    memset(&error, 0, sizeof error);
    site = (struct site){.group = "mail", .n_nodes = 2};
    site.node[0] = (struct site_node){"server01", "192.0.2.1", "ssh", 1, NULL, 0, 0};
    site.node[1] = (struct site_node){"server02", "192.0.2.2", "ssh", 2, NULL, 0, 0};
}

static void tear_down(void)
{
    char pattern[128];
    glob_t found;
    size_t i;

    snprintf(pattern, sizeof pattern, "%s/*", folder);
    ck_assert_int_eq(glob(pattern, 0, NULL, &found), 0);
    for (i = 0; i < found.gl_pathc; i++) {
        unlink(found.gl_pathv[i]);
    }
    globfree(&found);
    ck_assert_int_eq(rmdir(folder), 0);
}

static bool check_trust;

static enum baton_err load_policy(void)
{
    struct loader_options want = {
        .file = file,
        .lua_directory = folder,
        .site = &site,
        .world = loader_stub_world(),
        .check_trust = check_trust};
    struct policy *policy = NULL;
    enum baton_err err = loader_load_policy(&want, &policy, &error);

    ck_assert_int_eq(policy != NULL, err == BATON_OK);
    policy_free(policy);
    return err;
}

static void assert_refused(enum baton_err err, const char *part)
{
    ck_assert_int_eq(load_policy(), err);
    ck_assert_msg(strstr(error.text, part) != NULL, "\"%s\" does not say \"%s\"", error.text, part);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(a_policy_loads_with_its_module)
{
    ck_assert_msg(load_policy() == BATON_OK, "%s", error.text);
}

TEST(a_module_in_the_folder_itself_hides_one_in_a_subfolder)
{
    write_file("remote.lua", "error 'not the one in os/'\n", 0644);
    assert_refused(BATON_INVALID, "not the one in os/");
}

TEST(a_policy_or_module_that_everybody_may_write_is_refused)
{
    chmod(file, 0666);
    assert_refused(BATON_INVALID, "policy.lua: the file is world-writable");
    chmod(file, 0644);
    write_file("helper.lua", helper, 0646);
    assert_refused(BATON_INVALID, "helper.lua: the file is world-writable");
}

TEST(group_writable_policy_is_refused_if_it_will_be_executed)
{
    write_file("helper.lua", helper, 0664);
    ck_assert_msg(load_policy() == BATON_OK, "%s", error.text);
    check_trust = true;
    assert_refused(
        BATON_INVALID, "helper.lua can be written by its group (mode 0664): chmod g-w /");
    write_file("helper.lua", helper, 0644);
    chmod(file, 0664);
    assert_refused(
        BATON_INVALID, "policy.lua can be written by its group (mode 0664): chmod g-w /");
    chmod(file, 0644);
    chmod(folder, 0777);
    assert_refused(BATON_INVALID, "can be written by everybody (mode 0777): chmod go-w /");
    chmod(folder, 0700);
    check_trust = false;
}

TEST(a_file_that_is_missing_special_or_too_large_is_refused)
{
    unlink(file);
    assert_refused(BATON_NOT_FOUND, "policy.lua: can't be read: No such file");
    ck_assert_int_eq(mkfifo(file, 0600), 0);
    assert_refused(BATON_INVALID, "not a regular file");
    unlink(file);
    write_file("policy.lua", "", 0644);
    ck_assert_int_eq(truncate(file, LOADER_FILE_MAX + 1), 0);
    assert_refused(BATON_LIMIT, "larger than 1 MiB");
}

TEST(a_module_is_only_a_plain_name)
{
    write_file("policy.lua", "require '../policy'\n", 0644);
    assert_refused(BATON_INVALID, "policy.lua:1:");
    write_file("policy.lua", "require 'nothing'\n", 0644);
    ck_assert_int_ne(load_policy(), BATON_OK);
    ck_assert_msg(strstr(error.text, "nothing") != NULL, "%s", error.text);
}

TEST(a_syntax_error_names_file_and_line)
{
    write_file("policy.lua", "return policy {\n  probes = }\n", 0644);
    assert_refused(BATON_INVALID, "policy.lua:2:");
}

/* Fails the test for a file of a feature that the group lacks. Two such scripts are needed:
 * watcher/disarm.sh for the watcher of an earlier configuration, and container/common.sh for a unit
 * that starts a container. */
static enum baton_err read_needed_file(
    void *arg, const char *name, char **text, size_t *len, char *path, size_t path_size,
    struct baton_error *failure)
{
    static const char *const unneeded[] = {"windows",       "powershell",        ".ps1",
                                           "container.lua", "container/control", "container/status",
                                           "self_fence",    "watcher.lua",       "watcher_linux",
                                           "watcher/arm",   "watcher/watch"};
    enum baton_err err = loader_read_module(arg, name, text, len, path, path_size, failure);

    for (size_t i = 0; i < sizeof unneeded / sizeof unneeded[0]; i++) {
        ck_assert_msg(strstr(path + strlen(folder), unneeded[i]) == NULL, "%s is loaded", path);
    }
    return err;
}

TEST(a_plain_linux_group_loads_no_files_of_other_features)
{
    static const struct world_pair unit[] = {{"name", "shop.service"}, {"port", "80"}};
    static const struct world_pair kind = {"kind", "hook"};
    static const struct site_element fence = {
        .tag = "fence", .file = "baton.xml", .n_attributes = 1, .attribute = &kind};
    struct loader_options options = {.lua_directory = folder};
    struct policy_source source = {
        .file = SOURCE_DIR "/policies/default.lua",
        .read = read_needed_file,
        .read_arg = &options,
        .add_globals = loader_add_globals,
        .checks = true};
    struct policy *policy;
    char *text;

    site.floating = "192.0.2.100/24";
    site.interface = "eth0";
    site.fence = &fence;
    site.n_fences = 1;
    site_resources_set(&site, "unit", unit, 2);
    ck_assert_int_eq(loader_read_file(source.file, &text, &source.len, &error), BATON_OK);
    source.text = text;
    policy_new(&source, &site, NULL, loader_stub_world(), &policy, &error);
    ck_assert_msg(policy != NULL, "%s", error.text);
    policy_free(policy);
    free(text);
}

/* Loads the policy with a cache, and returns the bytes of its Lua state. */
static size_t load_cached(struct loader_cache *cache, bool shares_code, struct policy **policy)
{
    struct loader_options options = {
        .cache = cache,
        .file = file,
        .lua_directory = folder,
        .site = &site,
        .world = loader_stub_world(),
        .checks = true,
        .shares_code = shares_code,
    };

    return loader_load_policy(&options, policy, &error) == BATON_OK
               ? policy_get_usage(*policy).memory
               : 0;
}

TEST(shared_code_saves_a_third_and_outlives_the_cache_and_other_policies)
{
    struct loader_cache cache = {0};
    struct policy *alone, *first, *second;
    size_t whole = load_cached(&cache, false, &alone);
    struct policy_verdict verdict;
    struct group *group;

    ck_assert_uint_gt(load_cached(&cache, true, &first), 0);
    ck_assert_uint_lt(load_cached(&cache, true, &second), whole * 2 / 3);
    ck_assert(policy_digest(second) == policy_digest(alone));
    loader_clear_cache(&cache);
    policy_free(alone);
    policy_free(first);
    group = loader_bind_empty_state(second, loader_stub_world());
    policy_evaluate_health(second, 0, &verdict, NULL);
    ck_assert_ptr_nonnull(strstr(verdict.why, "smtp"));
    policy_free(second);
    group_free(group);
}

TEST(shared_code_keeps_its_texts_and_lines)
{
    struct loader_cache cache = {0};
    struct policy *policy;

    write_file(
        "json.lua", /* in place of a module of the library */
        "local new, join = require('shared_text').new, require('shared_text').join\n"
        "local a, b = new 'one', new 'two'\n"
        "local _, why = pcall(function() error(join(a, ' ', b, ' ', new 'one')) end)\n"
        "error((why:gsub(':', '@')))\n",
        0644);
    for (int i = 0; i < 2; i++) {
        ck_assert_uint_eq(load_cached(&cache, true, &policy), 0);
        ck_assert_msg(strstr(error.text, "json.lua@3@ one two one") != NULL, "%s", error.text);
    }
    loader_clear_cache(&cache);
}
