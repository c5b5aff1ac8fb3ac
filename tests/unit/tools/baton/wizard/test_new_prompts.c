/* Tests when `baton new` asks again on a terminal: for a password, and after an invalid option. */
#include "unit.h"

#include "base/names.h"
#include "base/text.h"
#include "baton/wizard/new.h"
#include "fixtures/cli_fixture.h"

#include <pty.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static struct args args;
static struct wizard wizard;
static int keyboard;
static char *printed;
static size_t printed_len;

static void set_up(void)
{
    int terminal;

    cli_set_up();
    ck_assert_int_eq(openpty(&keyboard, &terminal, NULL, NULL, NULL), 0);
    dup2(terminal, STDIN_FILENO);
    close(terminal);
    args = (struct args){0};
    wizard = (struct wizard){.args = &args,
                             .out = open_memstream(&printed, &printed_len),
                             .user = "bob",
                             .n_servers = 1,
                             .server = {{.host = "one", .name = "one", .facts = json_object()}}};
}

static void tear_down(void)
{
    fclose(wizard.out);
    free(printed);
    free(wizard.password);
    free(wizard.server->password);
    json_decref(wizard.server->facts);
    close(keyboard);
    cli_tear_down();
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

/* Ctrl-D follows, so that one question too many fails at once. */
static void type(const char *lines)
{
    dprintf(keyboard, "%s\004", lines);
}

static int count_printed(const char *part)
{
    int count = 0;

    fflush(wizard.out);
    for (const char *at = strstr(printed, part); at != NULL; at = strstr(at + 1, part)) {
        count++;
    }
    return count;
}

/* ---- sudo ---- */

#define AUTHENTICATE                                                                               \
    "[ $1 = -S ] || { echo 'sudo: a password is required'; exit 1; }\n"                            \
    "read -r typed\n"                                                                              \
    "[ \"$typed\" = right ] || { echo 'sudo: 1 incorrect password attempt'; exit 1; }\n"

static const struct {
    const char *sudo, *typed; /* `sudo` is a script, or NULL if the server has none. */
    int n_prompts;
    const char *error;
} logins[] = {
    {"", "", 0, NULL},
    {AUTHENTICATE, "right\n", 1, NULL},
    {AUTHENTICATE, "wrong\nright\n", 2, NULL},
    {AUTHENTICATE, "a\nb\nc\n", 3, "Check the password"},
    {AUTHENTICATE "echo 'bob is not in the sudoers file.'; exit 1", "right\n", 1, "usermod -aG"},
    {"echo 'sudo: sorry, you must have a tty to run sudo'; exit 1", "", 0, "must have a tty"},
    {NULL, "", 0, "install sudo"},
};

static void install(const char *program, const char *script)
{
    char *text = text_format_alloc("#!/bin/sh\nexec >&2\n%s\n", script);

    cli_write_file(program, text);
    chmod(cli_path(program), 0700);
    free(text);
}

TEST_EACH(a_password_is_asked_for_only_while_sudo_wants_one, COUNT(logins))
{
    install("ssh", "for command; do :; done; eval \"$command\"");
    if (logins[_i].sudo != NULL) {
        install("sudo", logins[_i].sudo);
    }
    ck_assert_int_eq(symlink("/bin/sh", cli_path("sh")), 0);
    ck_assert_int_eq(symlink("/usr/bin/env", cli_path("env")), 0);
    setenv("PATH", cli_path(""), 1);
    type(logins[_i].typed);

    ck_assert_int_eq(new_ssh_log_in(&wizard, wizard.server), logins[_i].error == NULL);
    ck_assert_int_eq(count_printed("Password of bob"), logins[_i].n_prompts);
    if (logins[_i].error != NULL) {
        ck_assert_msg(strstr(wizard.error.text, logins[_i].error), "%s", wizard.error.text);
    }
}

/* ---- Invalid options ---- */

static const struct question address = {"Which address?", "--address", "10.9.0",
                                        NEW_NONE,         NEW_NONE,    .set = new_set_address};

TEST(an_invalid_option_is_asked_for)
{
    type("none\n");
    ck_assert(new_get_answer(&wizard, &address));
    ck_assert_int_eq(count_printed("10.9.0 is not an IP address"), 1);
    ck_assert_int_eq(count_printed("Which address?"), 1);
}

/* The suggestion may be the word of one server, of which nobody was warned. */
TEST(enter_does_not_replace_an_invalid_option)
{
    type("\n");
    ck_assert(!new_get_answer(&wizard, &address));
    ck_assert_int_eq(count_printed("Which address?"), 2);
}

TEST_EACH(an_invalid_option_is_an_error_with_yes_or_without_a_terminal, 2)
{
    args.yes = _i == 0;
    args.json = _i == 1;
    type("none\n");
    ck_assert(!new_get_answer(&wizard, &address));
    ck_assert_ptr_nonnull(strstr(wizard.error.text, "10.9.0 is not an IP address"));
    ck_assert_int_eq(count_printed("address"), 0);
}

TEST(an_invalid_port_is_asked_for)
{
    wizard.units[wizard.n_units++] = (struct new_unit){.name = "db.service"};
    text_copy(args.ports, sizeof args.ports, "99999");
    type("5432\n");
    ck_assert_msg(new_prompt_probes(&wizard), "%s", wizard.error.text);
    ck_assert_int_eq(count_printed("99999 is not a port"), 1);
    ck_assert_int_eq(wizard.units->port, 5432);
}

/* ---- Local data ---- */

static const struct {
    const char *place, *named, *open_files;
    bool has_shared_data;
    const char *proposal;
} local_data[] = {
    {"/var/lib/redis", "nginx.service", "", true, "[yes]"},
    {"/var/lib/php/session", "nginx.service", "", false, "[yes]"},
    {"/var/lib/redis", "redis-server.service", "", true, "[no]"},
    {"/var/lib/redis", "nginx.service", "", false, "[no]"},
    {"/var/lib/redis", "nginx.service", "/var/lib/redis/appendonly.aof", true, "[no]"},
    {"/var/lib/mysql", "nginx.service", "", true, "[no]"},
    {"/var/mail", "postfix.service", "", true, "[no]"},
};

TEST_EACH(only_a_cache_is_proposed_as_dispensable, COUNT(local_data))
{
    char *detail = text_format_alloc(
        "a move would leave behind what the service writes in %s, and the drill has found 1 more",
        local_data[_i].place);
    json_t *group = json_pack(
        "{s:{s:[{s:s},{s:s,s:s}]}}", "readiness", "checks", "detail", detail, "name", "local-data",
        "detail", local_data[_i].open_files);
    bool has_accepted = true;

    wizard.printed = json_object();
    wizard.n_units = wizard.n_named = 1;
    text_copy(wizard.units->name, sizeof wizard.units->name, local_data[_i].named);
    wizard.units->writes_storage = local_data[_i].has_shared_data;
    type("no\n");
    ck_assert(new_settle_local_data(&wizard, &args, group, &has_accepted));
    ck_assert(!has_accepted);
    ck_assert_int_eq(count_printed(local_data[_i].proposal), 1);
    json_decref(wizard.printed);
    json_decref(group);
    free(detail);
}
