/* Tests `baton rewrite` and its undo while system calls fail. The file must always be complete,
 * with the old or the new text, and no temporary file may remain. */
#include "baton/cli/baton.h"
#include "fixtures/bad_calls.h"
#include "fixtures/syscall_faults.h"
#include "fixtures/temporary.h"
#include "migrate/rewrite/rewrite.h"
#include "migrate/setup.h"

#include <check.h>
#include <dirent.h>
#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char folder[64], file[80], backup[100];

static const char before[] = "<settings>\n  <path>/srv/old/mail/a</path>\n</settings>\n";
static const char after[] = "<settings>\n  <path>/mnt/share/mail/a</path>\n</settings>\n";

int64_t setup_now_ms(void)
{
    return 1000;
}

/* Makes OpenSSL allocate its error queue now, so that it does not count as a leak later. */
static void init_openssl_errors(void)
{
    ERR_raise(ERR_LIB_USER, ERR_R_MALLOC_FAILURE);
    ERR_clear_error();
}

static void start_rewrite(void)
{
    init_openssl_errors();
    snprintf(folder, sizeof folder, "%s/baton-story-XXXXXX", temporary());
    ck_assert_ptr_nonnull(mkdtemp(folder));
    snprintf(file, sizeof file, "%s/settings.xml", folder);
    snprintf(backup, sizeof backup, "%s.before-baton", file);
}

/* Removes the files whose names begin with "settings.xml" followed by `end`. Returns their
 * number. */
static int remove_sibling_files(const char *end)
{
    DIR *names = opendir(folder);
    const struct dirent *one;
    int count = 0;

    ck_assert_ptr_nonnull(names);
    while ((one = readdir(names)) != NULL) {
        char path[400];

        if (strncmp(one->d_name, "settings.xml", 12) == 0 &&
            strncmp(one->d_name + 12, end, strlen(end)) == 0) {
            snprintf(path, sizeof path, "%s/%s", folder, one->d_name);
            ck_assert_int_eq(unlink(path), 0);
            count++;
        }
    }
    closedir(names);
    return count;
}

static void stop_rewrite(void)
{
    unlink(file);
    ck_assert_int_eq(rmdir(folder), 0);
}

static const char *read_text(const char *name)
{
    static char text[4096];
    FILE *from = fopen(name, "r");

    if (from == NULL) {
        return "";
    }
    text[fread(text, 1, sizeof text - 1, from)] = '\0';
    fclose(from);
    return text;
}

/* Calls the rewrite command as main() would. Its stderr output becomes the error text. */
static enum baton_err run_rewrite_command(const struct args *args, struct baton_error *error)
{
    FILE *out = stdout, *err = stderr;
    static char err_text[1024], out_text[1024];
    int code;

    bad_calls_suspend(true);
    memset(err_text, 0, sizeof err_text);
    stderr = fmemopen(err_text, sizeof err_text, "w");
    stdout = fmemopen(out_text, sizeof out_text, "w");
    bad_calls_suspend(false);
    code = command_rewrite(args);
    bad_calls_suspend(true);
    fclose(stderr);
    fclose(stdout);
    stderr = err;
    stdout = out;
    bad_calls_suspend(false);
    return code == BATON_DONE ? BATON_OK : baton_fail(error, BATON_IO, "%s", err_text);
}

static void reset_files(void)
{
    FILE *to;

    unlink(backup);
    remove_sibling_files(".undone-"); /* an undo tries at most 100 names for the replaced file */
    to = fopen(file, "w");
    ck_assert_ptr_nonnull(to);
    fputs(before, to);
    fclose(to);
}

static enum baton_err run_round_trip(struct baton_error *error)
{
    char *words[] = {file, (char *)"/srv/old"};
    struct args there = {.arg = words, .n_args = 2, .to = "/mnt/share"};
    struct args back = {.arg = words, .n_args = 1, .undo = true};
    enum baton_err err;

    bad_calls_suspend(true);
    reset_files();
    bad_calls_suspend(false);
    err = run_rewrite_command(&there, error);
    bad_calls_suspend(true);
    ERR_clear_error();                                    /* OpenSSL keeps errors queued */
    ck_assert_int_eq(remove_sibling_files(".baton-"), 0); /* no temporary file remains */
    if (strcmp(read_text(file), before) != 0) {
        ck_assert_str_eq(read_text(file), after);
        ck_assert_str_eq(read_text(backup), before);
    } else {
        ck_assert_int_ne(err, BATON_OK);
    }
    bad_calls_suspend(false);
    if (err == BATON_OK) {
        err = run_rewrite_command(&back, error);
        bad_calls_suspend(true);
        ERR_clear_error();
        ck_assert_str_eq(read_text(file), access(backup, F_OK) == 0 ? after : before);
        bad_calls_suspend(false);
    }
    bad_calls_suspend(true);
    reset_files();
    bad_calls_suspend(false);
    return err;
}

static void do_nothing(void)
{
}

/* Edits failoverConfig.xml documents that lack the settings or have other values. */
static enum baton_err run_config_edit(struct baton_error *error)
{
    static const char *const text[] = {
        "<f:c xmlns:f='u'/>\n",
        "<c>\r\n</c>",
        "<c><IsEnabled/><SharedSystemFilesPath>C:\\x</SharedSystemFilesPath></c>",
    };
    struct failover_settings wanted = {(char *)"\\\\NAS01\\mail", (char *)"10.9.0.100", 1};
    enum baton_err err = BATON_OK;

    for (int i = 0; i < 3 && err == BATON_OK; i++) {
        char *out = NULL;
        size_t len = 0;

        err = failover_config_edit(text[i], strlen(text[i]), &wanted, &out, &len, error);
        ck_assert(err != BATON_OK || strstr(out, "10.9.0.100") != NULL);
        free(out);
    }
    ERR_clear_error(); /* OpenSSL keeps errors queued */
    return err;
}

int main(void)
{
    static const struct fault_scenario scenarios[] = {
        {"rewrite", start_rewrite, stop_rewrite, run_round_trip},
        {"failover", init_openssl_errors, do_nothing, run_config_edit},
    };

    return run_fault_scenarios(scenarios, 2);
}
