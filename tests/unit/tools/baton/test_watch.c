/* The live screen of baton status --watch, on a small terminal: what is read from it, keys typed at
 * it, batond that ends and comes back meanwhile. And the folding of lines that it stands on. */
#include "baton/cli/baton.h"
#include "fixtures/cli_fixture.h"
#include "fixtures/simulated/sim_daemon.h"
#include "unit.h"

#include <locale.h>
#include <pty.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define ENTERS "\033[?1049h"
#define LEAVES "\033[?1049l"

static pid_t daemon_pid;
static struct cli cli;

static void start_daemon(void)
{
    daemon_pid = sim_daemon_begin(&(struct sim_daemon_setup){.socket = cli_path("control.sock")});
}

static void set_up(void)
{
    cli_up();
    start_daemon();
}

static void tear_down(void)
{
    sim_daemon_end(daemon_pid);
    cli_down();
}

static void watch(int rows)
{
    cli = cli_begin_on(rows, 80, "status mail --watch");
}

static void ends_well(void)
{
    cli_end(&cli);
    cli_ends(0);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(it_shows_the_group_and_leaves_as_it_came)
{
    watch(24);
    cli_until(&cli, ENTERS);
    cli_until(&cli, "runs on");
    cli_until(&cli, "q leaves");
    cli_type(&cli, "q");
    ends_well();
    ck_assert_str_eq(cli_out + cli.used - strlen(LEAVES), LEAVES);
}

TEST_EACH(a_signal_leaves_the_terminal_as_it_was, 3)
{
    static const int signals[] = {SIGTERM, SIGINT, SIGHUP};

    watch(24);
    cli_until(&cli, "q leaves");
    kill(cli.pid, signals[_i]);
    ends_well();
    ck_assert_str_eq(cli_out + cli.used - strlen(LEAVES), LEAVES);
}

TEST(it_stays_while_batond_is_gone_and_goes_on_with_the_next)
{
    watch(24);
    cli_until(&cli, "q leaves");
    sim_daemon_end(daemon_pid);
    cli_until(&cli, "has ended");
    cli_until(&cli, "The service stays where it is");
    start_daemon();
    cli_until(&cli, "\033[H\033[1m\033[32mmail"); /* the first line is the group's again */
    cli_type(&cli, "q");
    ends_well();
}

TEST(among_peers_it_says_that_the_guardian_stops_the_service)
{
    sim_daemon_end(daemon_pid);
    daemon_pid = sim_daemon_begin(
        &(struct sim_daemon_setup){.socket = cli_path("control.sock"), .peer = "server01"});
    watch(24);
    cli_until(&cli, "q leaves");
    sim_daemon_end(daemon_pid);
    cli_until(&cli, "stops the service");
    start_daemon();
    cli_type(&cli, "q");
    ends_well();
}

TEST(what_does_not_fit_can_be_scrolled_to)
{
    struct winsize large = {.ws_row = 40, .ws_col = 80};

    watch(5);
    cli_until(&cli, "↓ more");
    cli_type(&cli, "\033[6~\033[6~\033[6~\033[6~");
    cli_until(&cli, "↑ more");
    ck_assert_int_eq(ioctl(cli.fd, TIOCSWINSZ, &large), 0);
    cli_until(&cli, "q leaves");
    cli_until(&cli, "runs on");
    cli_type(&cli, "?");
    cli_until(&cli, "baton why mail");
    cli_type(&cli, "q");
    ends_well();
}

/* ---- Folding ------------------------------------------------------------------------------ */

static const char *folded(const char *text, int columns)
{
    static char copy[1024];
    char *made = NULL;
    size_t size;
    FILE *memory = open_memstream(&made, &size);

    wrap_text(memory, text, columns);
    fclose(memory);
    snprintf(copy, sizeof copy, "%s", made);
    free(made);
    return copy;
}

FIXTURE()

TEST(lines_are_folded_at_blanks)
{
    ck_assert_str_eq(folded("one two three\n", 13), "one two three\n");
    ck_assert_str_eq(folded("  one two three four\n", 13), "  one two\n      three\n      four\n");
    ck_assert_str_eq(folded("onetwothreefourfive", 8), "onetwoth\n    reef\n    ourf\n    ive");
    ck_assert_str_eq(folded("\n\na b\n", 3), "\n\na b\n");
    ck_assert_str_eq(folded("", 3), "");
    ck_assert_str_eq(folded("a  b c d e\n", 8), "a  b c d\n   e\n"); /* under the second column */
}

TEST(colours_and_signs_count_as_wide_as_they_are)
{
    setlocale(LC_ALL, "C.UTF-8");
    ck_assert_str_eq(folded("\033[31mone\033[0m two", 7), "\033[31mone\033[0m two");
    ck_assert_str_eq(folded("a → b c", 7), "a → b c");
    ck_assert_str_eq(folded("\xff\xfe x", 4), "\xff\xfe x");
}
