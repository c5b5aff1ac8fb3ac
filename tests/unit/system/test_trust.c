/* Tests the checks of file ownership and permissions, and the lookup of systemd credentials. */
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

static const char *format_path(const char *name)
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
    ck_assert_int_eq(mkdir(format_path("a"), 0755), 0);
    ck_assert_int_eq(mkdir(format_path("a/b"), 0755), 0);
    for (int i = 0; i < 2; i++) {
        FILE *out = fopen(format_path(file[i]), "w");

        ck_assert_ptr_nonnull(out);
        fclose(out);
        ck_assert_int_eq(chmod(format_path(file[i]), 0600), 0);
    }
}

static void remove_tree(void)
{
    static const char *const name[] = {"a/b/file", "a/b/link", "a/b", "a/other", "a", "link", ""};

    for (size_t i = 0; i < sizeof name / sizeof name[0]; i++) {
        if (unlink(format_path(name[i])) != 0) {
            rmdir(format_path(name[i]));
        }
    }
}

static void assert_trusted(const char *path)
{
    ck_assert_msg(trust_check_path(format_path(path), TRUST_SECRET, why, sizeof why), "%s", why);
}

/* Asserts that the error begins with the offending path and ends with the command that fixes it. */
static void assert_refused(
    const char *path, const char *name, const char *mode, const char *command)
{
    char end[300];

    ck_assert(!trust_check_path(format_path(path), TRUST_SECRET, why, sizeof why));
    snprintf(end, sizeof end, "%s %s", command, format_path(name));
    ck_assert_msg(strncmp(why, format_path(name), strlen(format_path(name))) == 0, "%s", why);
    ck_assert_msg(strstr(why, mode) != NULL, "no %s in: %s", mode, why);
    ck_assert_msg(strcmp(why + strlen(why) - strlen(end), end) == 0, "%s", why);
}

FIXTURE(.set_up = make_tree, .tear_down = remove_tree)

TEST(file_is_trusted_only_if_all_parent_directories_are)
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

    assert_trusted("a/b/file");
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        ck_assert_int_eq(chmod(format_path(bad[i].name), bad[i].bits), 0);
        assert_refused("a/b/file", bad[i].name, bad[i].mode, bad[i].command);
        ck_assert_int_eq(chmod(format_path(bad[i].name), bad[i].good), 0);
    }
    assert_trusted("a/../a/./b//file");
    ck_assert_int_eq(chmod(format_path("a"), 01777), 0); /* sticky, like /tmp */
    assert_trusted("a/b/file");
    ck_assert(!trust_check_path(format_path("a/none"), TRUST_FILE, why, sizeof why));
    ck_assert(!trust_check_path(format_path("a/b"), TRUST_FILE, why, sizeof why));
    ck_assert(!trust_check_path(format_path("a/b/file"), TRUST_DIRECTORY, why, sizeof why));
}

TEST(symlink_is_trusted_only_if_its_directory_and_target_are)
{
    char target[200];

    snprintf(target, sizeof target, "%s", format_path("a/b/file"));
    ck_assert_int_eq(symlink(target, format_path("link")), 0);
    ck_assert_int_eq(symlink("../other", format_path("a/b/link")), 0);
    assert_trusted("link");
    assert_trusted("a/b/link");
    ck_assert_int_eq(chmod(format_path("a/b"), 0777), 0);
    assert_refused("link", "a/b", "0777", "chmod go-w");
    /* a writable directory lets anybody replace the link */
    assert_refused("a/b/link", "a/b", "0777", "chmod go-w");
    ck_assert_int_eq(chmod(format_path("a/b"), 0755), 0);
    ck_assert_int_eq(chmod(format_path("a/other"), 0666), 0);
    assert_refused("a/b/link", "a/other", "0666", "chmod go-w");
    ck_assert_int_eq(unlink(format_path("link")), 0);
    ck_assert_int_eq(symlink("link", format_path("link")), 0);
    ck_assert(!trust_check_path(format_path("link"), TRUST_FILE, why, sizeof why));
    ck_assert_ptr_nonnull(strstr(why, "symbolic links"));
}

TEST(path_owned_by_another_user_is_refused)
{
    static const char *const name[] = {"a/b/file", "a/b", "a"};

    if (geteuid() != 0) {
        return; /* chown requires root */
    }
    for (int i = 0; i < 3; i++) {
        ck_assert_int_eq(chown(format_path(name[i]), STRANGER, 0), 0);
        assert_refused("a/b/file", name[i], "user 54321", "chown -h root");
        ck_assert_int_eq(chown(format_path(name[i]), 0, 0), 0);
    }
    ck_assert_int_eq(symlink("a/b/file", format_path("link")), 0);
    ck_assert_int_eq(lchown(format_path("link"), STRANGER, 0), 0);
    assert_refused("link", "link", "user 54321", "chown -h root");
}

FIXTURE()

TEST(root_and_the_current_user_are_trusted)
{
    const struct passwd *baton = getpwnam("baton"); /* cppcheck-suppress getpwnamCalled */

    ck_assert(trust_accepts_uid(0));
    ck_assert(trust_accepts_uid(geteuid()));
    ck_assert(!trust_accepts_uid(54321));
    if (baton != NULL) {
        ck_assert_int_eq(
            trust_accepts_uid(baton->pw_uid), geteuid() == 0 || geteuid() == baton->pw_uid);
    }
}

TEST(a_credential_is_in_the_folder_of_the_service)
{
    char *path;

    setenv("CREDENTIALS_DIRECTORY", "/run/credentials/other.service", 1);
    path = trust_credential_path("credential:webhook");
    ck_assert_str_eq(path, "/run/credentials/other.service/webhook");
    ck_assert(trust_is_credential(path));
    ck_assert(trust_has_credentials());
    free(path);
    unsetenv("CREDENTIALS_DIRECTORY");
    path = trust_credential_path("credential:webhook");
    ck_assert_str_eq(path, "/run/credentials/batond.service/webhook");
    ck_assert(trust_is_credential(path));
    ck_assert(!trust_has_credentials());
    free(path);
}

TEST(other_paths_are_not_credentials)
{
    ck_assert_ptr_null(trust_credential_path("webhook.token"));
    ck_assert_ptr_null(trust_credential_path("/etc/baton/webhook.token"));
    ck_assert(!trust_is_credential("/etc/baton/webhook.token"));
    ck_assert(!trust_is_credential("/run/credentials/batond.service"));
    ck_assert(!trust_is_credential("/run/credentials/batond.service-of-mine/a"));
    ck_assert(!trust_is_credential("/run/credentials/batond.service/../../../etc/shadow"));
}
