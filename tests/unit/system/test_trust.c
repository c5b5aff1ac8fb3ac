/* Whose files count, and credentials of the service manager. */
#include "fixtures/temporary.h"
#include "system/trust.h"
#include "unit.h"

#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define STRANGER 54321

static char top[64], why[1000];

static const char *in(const char *name)
{
    static char path[200];

    snprintf(path, sizeof path, "%s/%s", top, name);
    return path;
}

static void make_tree(void)
{
    static const char *const file[] = {"a/b/file", "a/other"};

    snprintf(top, sizeof top, "%s/baton-trust-XXXXXX", temporary());
    ck_assert_ptr_nonnull(mkdtemp(top));
    ck_assert_int_eq(mkdir(in("a"), 0755), 0);
    ck_assert_int_eq(mkdir(in("a/b"), 0755), 0);
    for (int i = 0; i < 2; i++) {
        FILE *out = fopen(in(file[i]), "w");

        ck_assert_ptr_nonnull(out);
        fclose(out);
        ck_assert_int_eq(chmod(in(file[i]), 0600), 0);
    }
}

static void remove_tree(void)
{
    static const char *const name[] = {"a/b/file", "a/b/link", "a/b", "a/other", "a", "link", ""};

    for (size_t i = 0; i < sizeof name / sizeof name[0]; i++) {
        if (unlink(in(name[i])) != 0) {
            rmdir(in(name[i]));
        }
    }
}

static void trusted(const char *path)
{
    ck_assert_msg(trust_path(in(path), TRUST_SECRET, why, sizeof why), "%s", why);
}

/* The sentence begins with what is wrong, and ends with what to type. */
static void refused(const char *path, const char *name, const char *mode, const char *command)
{
    char end[300];

    ck_assert(!trust_path(in(path), TRUST_SECRET, why, sizeof why));
    snprintf(end, sizeof end, "%s %s", command, in(name));
    ck_assert_msg(strncmp(why, in(name), strlen(in(name))) == 0, "%s", why);
    ck_assert_msg(strstr(why, mode) != NULL, "no %s in: %s", mode, why);
    ck_assert_msg(strcmp(why + strlen(why) - strlen(end), end) == 0, "%s", why);
}

FIXTURE(.set_up = make_tree, .tear_down = remove_tree)

TEST(a_file_is_as_safe_as_every_folder_on_the_way)
{
    static const struct {
        const char *name, *mode, *command;
        mode_t bits, good;
    } bad[] = {
        {"a/b/file", "0640", "chmod 600", 0640, 0600},
        {"a/b/file", "0602", "chmod o-w", 0602, 0600},
        {"a/b/file", "0620", "chmod g-w", 0620, 0600},
        {"a/b", "0775", "chmod g-w", 0775, 0755},
        {"a", "0777", "chmod go-w", 0777, 0755},
        {"a", "0757", "chmod o-w", 0757, 0755},
    };

    trusted("a/b/file");
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        ck_assert_int_eq(chmod(in(bad[i].name), bad[i].bits), 0);
        refused("a/b/file", bad[i].name, bad[i].mode, bad[i].command);
        ck_assert_int_eq(chmod(in(bad[i].name), bad[i].good), 0);
    }
    trusted("a/../a/./b//file");
    ck_assert_int_eq(chmod(in("a"), 01777), 0); /* as /tmp is */
    trusted("a/b/file");
    ck_assert(!trust_path(in("a/none"), TRUST_FILE, why, sizeof why));
    ck_assert(!trust_path(in("a/b"), TRUST_FILE, why, sizeof why));
    ck_assert(!trust_path(in("a/b/file"), TRUST_FOLDER, why, sizeof why));
}

TEST(a_link_is_as_safe_as_where_it_stands_and_where_it_leads)
{
    char target[200];

    snprintf(target, sizeof target, "%s", in("a/b/file"));
    ck_assert_int_eq(symlink(target, in("link")), 0);
    ck_assert_int_eq(symlink("../other", in("a/b/link")), 0);
    trusted("link");
    trusted("a/b/link");
    ck_assert_int_eq(chmod(in("a/b"), 0777), 0);
    refused("link", "a/b", "0777", "chmod go-w");
    refused("a/b/link", "a/b", "0777", "chmod go-w"); /* whoever may write there turns the link */
    ck_assert_int_eq(chmod(in("a/b"), 0755), 0);
    ck_assert_int_eq(chmod(in("a/other"), 0666), 0);
    refused("a/b/link", "a/other", "0666", "chmod go-w");
    ck_assert_int_eq(unlink(in("link")), 0);
    ck_assert_int_eq(symlink("link", in("link")), 0);
    ck_assert(!trust_path(in("link"), TRUST_FILE, why, sizeof why));
    ck_assert_ptr_nonnull(strstr(why, "symbolic links"));
}

TEST(what_belongs_to_a_stranger_is_refused)
{
    static const char *const name[] = {"a/b/file", "a/b", "a"};

    if (geteuid() != 0) {
        return; /* only root can give files away */
    }
    for (int i = 0; i < 3; i++) {
        ck_assert_int_eq(chown(in(name[i]), STRANGER, 0), 0);
        refused("a/b/file", name[i], "user 54321", "chown -h root");
        ck_assert_int_eq(chown(in(name[i]), 0, 0), 0);
    }
    ck_assert_int_eq(symlink("a/b/file", in("link")), 0);
    ck_assert_int_eq(lchown(in("link"), STRANGER, 0), 0);
    refused("link", "link", "user 54321", "chown -h root");
}

FIXTURE()

TEST(root_and_we_are_trusted)
{
    const struct passwd *baton = getpwnam("baton"); /* cppcheck-suppress getpwnamCalled */

    ck_assert(trust_owner(0));
    ck_assert(trust_owner(geteuid()));
    ck_assert(!trust_owner(54321));
    if (baton != NULL) {
        ck_assert_int_eq(trust_owner(baton->pw_uid), geteuid() == 0 || geteuid() == baton->pw_uid);
    }
}

TEST(a_credential_is_in_the_folder_of_the_service)
{
    char *path;

    setenv("CREDENTIALS_DIRECTORY", "/run/credentials/other.service", 1);
    path = trust_credential("credential:webhook");
    ck_assert_str_eq(path, "/run/credentials/other.service/webhook");
    ck_assert(trust_is_credential(path));
    ck_assert(trust_has_credentials());
    free(path);
    unsetenv("CREDENTIALS_DIRECTORY");
    path = trust_credential("credential:webhook");
    ck_assert_str_eq(path, "/run/credentials/batond.service/webhook");
    ck_assert(trust_is_credential(path));
    ck_assert(!trust_has_credentials());
    free(path);
}

TEST(other_files_are_none)
{
    ck_assert_ptr_null(trust_credential("webhook.token"));
    ck_assert_ptr_null(trust_credential("/etc/baton/webhook.token"));
    ck_assert(!trust_is_credential("/etc/baton/webhook.token"));
    ck_assert(!trust_is_credential("/run/credentials/batond.service"));
    ck_assert(!trust_is_credential("/run/credentials/batond.service-of-mine/a"));
    ck_assert(!trust_is_credential("/run/credentials/batond.service/../../../etc/shadow"));
}
