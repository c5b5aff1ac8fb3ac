/* A file is rewritten by `baton rewrite`, and put back. Whatever fails meanwhile, it is whole, with
 * the old text or with the new one, and beside it is nothing but the original. */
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

int64_t setup_output_now_ms(void)
{
    return 1000;
}

/* What OpenSSL keeps of an error is not left behind by us. */
static void begin(void)
{
    ERR_raise(ERR_LIB_USER, ERR_R_MALLOC_FAILURE);
    ERR_clear_error();
}

static void start_rewrite(void)
{
    begin();
    snprintf(folder, sizeof folder, "%s/baton-story-XXXXXX", temporary());
    ck_assert_ptr_nonnull(mkdtemp(folder));
    snprintf(file, sizeof file, "%s/settings.xml", folder);
    snprintf(backup, sizeof backup, "%s.before-baton", file);
}

/* Those beside the file whose names go on so; they are removed. */
static int remove_beside(const char *end)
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

/* The command, as main would call it; what it says of an error is the error. */
static enum baton_err run(const struct args *args, struct baton_error *error)
{
    FILE *out = stdout, *err = stderr;
    static char said[1024], told[1024];
    int code;

    bad_calls_spare(true);
    memset(said, 0, sizeof said);
    stderr = fmemopen(said, sizeof said, "w");
    stdout = fmemopen(told, sizeof told, "w");
    bad_calls_spare(false);
    code = command_rewrite(args);
    bad_calls_spare(true);
    fclose(stderr);
    fclose(stdout);
    stderr = err;
    stdout = out;
    bad_calls_spare(false);
    return code == BATON_DONE ? BATON_OK : baton_fail(error, BATON_IO, "%s", said);
}

static void put_back(void)
{
    FILE *to;

    unlink(backup);
    remove_beside(".undone-"); /* an undo finds at most 100 names for what it moves aside */
    to = fopen(file, "w");
    ck_assert_ptr_nonnull(to);
    fputs(before, to);
    fclose(to);
}

static enum baton_err tell_rewrite(struct baton_error *error)
{
    char *words[] = {file, (char *)"/srv/old"};
    struct args there = {.word = words, .n_words = 2, .to = "/mnt/share"};
    struct args back = {.word = words, .n_words = 1, .undo = true};
    enum baton_err err;

    bad_calls_spare(true);
    put_back();
    bad_calls_spare(false);
    err = run(&there, error);
    bad_calls_spare(true);
    ERR_clear_error();                             /* which OpenSSL keeps */
    ck_assert_int_eq(remove_beside(".baton-"), 0); /* none that has not taken its place */
    if (strcmp(read_text(file), before) != 0) {
        ck_assert_str_eq(read_text(file), after);
        ck_assert_str_eq(read_text(backup), before);
    } else {
        ck_assert_int_ne(err, BATON_OK);
    }
    bad_calls_spare(false);
    if (err == BATON_OK) {
        err = run(&back, error);
        bad_calls_spare(true);
        ERR_clear_error();
        ck_assert_str_eq(read_text(file), access(backup, F_OK) == 0 ? after : before);
        bad_calls_spare(false);
    }
    bad_calls_spare(true);
    put_back();
    bad_calls_spare(false);
    return err;
}

static void nothing(void)
{
}

/* The settings of a failoverConfig.xml, into one that lacks them and one that has other ones. */
static enum baton_err tell_failover(struct baton_error *error)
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
    ERR_clear_error(); /* which OpenSSL keeps */
    return err;
}

int main(void)
{
    static const struct story stories[] = {
        {"rewrite", start_rewrite, stop_rewrite, tell_rewrite},
        {"failover", begin, nothing, tell_failover},
    };

    return stories_tell(stories, 2);
}
