/* `baton hooks test` as a person meets it, without a daemon. */
#include "fixtures/cli_fixture.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static void hook(const char *event, const char *name, const char *text)
{
    char path[200];

    snprintf(path, sizeof path, "hooks/%s.d", event);
    mkdir(cli_path(path), 0700);
    snprintf(path, sizeof path, "hooks/%s.d/%s", event, name);
    cli_put(path, text);
    ck_assert_int_eq(chmod(cli_path(path), 0700), 0);
}

static void up(void)
{
    char text[1024];

    cli_up();
    unsetenv("BATON_SOCKET");
    ck_assert_int_eq(mkdir(cli_path("hooks"), 0700), 0);
    snprintf(
        text, sizeof text,
        "<baton><state directory=\"state\"/><control socket=\"sock\"/><lua directory=\"" SOURCE_DIR
        "/lua\"/><hooks directory=\"hooks\"%s/>\n<group name=\"mail\"><resources><address "
        "ip=\"10.9.0.100/24\"/></resources><policy file=\"" SOURCE_DIR
        "/tests/unit/fixtures/preflight.lua\"/>\n"
        "<node name=\"server01\" address=\"127.0.0.1\" priority=\"1\"><ssh port=\"1\"/></node>\n"
        "<node name=\"server02\" address=\"127.0.0.2\" priority=\"2\"><ssh port=\"1\"/></node>\n"
        "</group></baton>\n",
        geteuid() == 0 ? " user=\"root\"" : "");
    cli_put("baton.xml", text);
}

static void try(const char *words)
{
    char line[300];

    snprintf(line, sizeof line, "hooks test %s", words);
    cli_run(cli_here(line));
}

FIXTURE(.set_up = up, .tear_down = cli_down)

TEST(each_program_is_shown_with_its_answer_and_its_words)
{
    hook("blocked", "10-good", "#!/bin/sh\necho \"$BATON_EVENT of $BATON_NODE: $BATON_WHY\"\n");
    hook("blocked", "20-bad", "#!/bin/sh\nprintf 'no\\troute\\n' >&2\nexit 75\n");
    hook("blocked", "30-off.disabled", "#!/bin/sh\nexit 1\n");
    try("blocked");
    cli_ends(1);
    cli_says("blocked of mail, node server01, as user ");
    cli_says(", with BATON_TEST=yes");
    cli_says("exit 0     10-good");
    cli_says("blocked of server01: a test by baton hooks test: nothing has happened");
    cli_says("exit 75    20-bad");
    cli_says("      no route\n");
    cli_says_not("30-off");
}

TEST(of_a_flood_the_first_lines_are_shown)
{
    hook("completed", "10-flood", "#!/bin/sh\nseq 100 130\n");
    try("completed server02");
    cli_ends(0);
    cli_says("completed of mail, node server02");
    cli_says("      119\n      …\n");
    cli_says_not("120");
}

TEST(the_facts_are_those_of_the_event)
{
    const char *tell =
        "#!/bin/sh\necho \"$BATON_STATE/$BATON_FROM/$BATON_TO/$BATON_PLAN/$BATON_ADDRESS\"\n";

    hook("transition", "10-tell", tell);
    hook("before-move", "10-tell", tell);
    hook("flush-cache", "10-tell", tell);
    try("transition");
    cli_says("/Standby/FailingOver/failover/\n");
    try("before-move");
    cli_says("///failback/\n");
    try("flush-cache server02 --really");
    cli_ends(0);
    cli_says("flush-cache of mail, node server02, as user ");
    cli_says_not("BATON_TEST");
    cli_says("Standby////127.0.0.2\n");
}

TEST(what_can_t_be_tried_is_said_with_what_to_do)
{
    try("blocked");
    cli_ends(1);
    cli_says("no program is switched on for blocked: see ");
    try("blocked --json");
    cli_says("\"code\":\"not-found\"");
    try("flush-cache");
    cli_ends(2);
    cli_says("Baton has no event \"flush-cache\": baton hooks lists them");
    try("fence server02");
    cli_ends(1);
    cli_says("baton hooks test fence NODE --really");
    hook("blocked", "10-good", "#!/bin/sh\n");
    try("blocked server03");
    cli_ends(2);
    cli_says("group mail has no node server03");
}
