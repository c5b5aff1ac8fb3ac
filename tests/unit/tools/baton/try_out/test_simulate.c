/* Tests `baton simulate`: exit codes, the first failed expectation with its line, identical
 * verdicts in every format, identical output for the same seed, and atomic report files. Also tests
 * the time axis of the HTML report with random event times. */
#include "baton/cli/baton.h"
#include "dry_run/output/output.h"
#include "fixtures/temporary.h"
#include "fixtures/terminal.h"
#include "unit.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libxml/parser.h>
#include <libxml/xpath.h>
#include <poll.h>
#include <pty.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static char folder[64], before[4096];
static char *out, *err; /* stdout and stderr of the last run */
static int code;

/* ---- Files ----------------------------------------------------------------------------- */

static void write_text(const char *name, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void write_text(const char *name, const char *format, ...)
{
    FILE *file = fopen(name, "w");
    va_list list;

    ck_assert_ptr_nonnull(file);
    va_start(list, format);
    vfprintf(file, format, list);
    va_end(list);
    ck_assert_int_eq(fclose(file), 0);
}

/* Reads `fd` to EOF and closes it. The caller frees the result. */
static char *read_all(int fd)
{
    size_t used = 0, size = 1 << 16;
    char *text = malloc(size);
    ssize_t n;

    ck_assert_ptr_nonnull(text);
    while ((n = terminal_read(fd, text + used, size - used - 1)) > 0) {
        used += (size_t)n;
        if (size - used < 2) {
            char *more = realloc(text, size *= 2);

            ck_assert_ptr_nonnull(more);
            text = more;
        }
    }
    text[used] = '\0';
    close(fd);
    return text;
}

static char *read_text(const char *name)
{
    int fd = open(name, O_RDONLY | O_CLOEXEC);

    ck_assert_msg(fd >= 0, "%s: %s", name, strerror(errno));
    return read_all(fd);
}

static int count_files(void)
{
    DIR *dir = opendir(".");
    int n = 0;

    ck_assert_ptr_nonnull(dir);
    while (readdir(dir) != NULL) {
        n++;
    }
    closedir(dir);
    return n - 2;
}

#define GOOD                                                                                       \
    "return scenario \"the primary dies\" {\n"                                                     \
    "    set { fence = 'hook' },\n"                                                                \
    "    at(60, crash 'server01'),\n"                                                              \
    "    expect.active('server02', { by = 120 }),\n"                                               \
    "    expect.moves { exactly = 1 },\n"                                                          \
    "    ends(150),\n"                                                                             \
    "}\n"
#define BROKEN                                                                                     \
    "return scenario 'too much is \\1 wanted <&> \\xff' {\n"                                       \
    "    at(60, crash_service 'server01'),\n"                                                      \
    "    expect.serves('server01', { at = 30 }),\n"                                                \
    "    expect.never 'nobody serves',\n"                                                          \
    "    expect.serves('nobody', { at = 40 }),\n"                                                  \
    "    ends(100),\n"                                                                             \
    "}\n"

static void set_up(void)
{
    snprintf(folder, sizeof folder, "%s/baton-simulate-XXXXXX", temporary());
    ck_assert_ptr_nonnull(mkdtemp(folder));
    ck_assert_ptr_nonnull(getcwd(before, sizeof before));
    ck_assert_int_eq(chdir(folder), 0);
    unsetenv("NO_COLOR");
    setenv("TERM", "xterm", 1);
    write_text(
        "baton.xml",
        "<baton>\n"
        "  <state directory=\"state\"/>\n"
        "  <lua directory=\"" SOURCE_DIR "/lua\"/>\n"
        "  <hooks directory=\"" SOURCE_DIR "/tests/scenario/config/hooks\"/>\n"
        "  <group name=\"mail\">\n"
        "    <resources><address ip=\"10.9.0.100/24\" interface=\"eth0\"/></resources>\n"
        "    <gateway address=\"10.9.0.254\"/>\n"
        "    <policy file=\"" SOURCE_DIR "/policies/postfix-floating-ip.lua\"/>\n"
        "    <node name=\"server01\" address=\"10.9.0.1\" priority=\"1\"><ssh "
        "user=\"root\"/></node>\n"
        "    <node name=\"server02\" address=\"10.9.0.2\" priority=\"2\"><ssh "
        "user=\"root\"/></node>\n"
        "  </group>\n"
        "</baton>\n");
    write_text("good.lua", "%s", GOOD);
    write_text("broken.lua", "%s", BROKEN);
}

static void tear_down(void)
{
    DIR *dir = opendir(".");
    const struct dirent *entry;

    while (dir != NULL && (entry = readdir(dir)) != NULL) {
        unlink(entry->d_name);
    }
    if (dir != NULL) {
        closedir(dir);
    }
    ck_assert_int_eq(chdir(before), 0);
    rmdir(folder);
    free(out);
    free(err);
    out = err = NULL;
}

/* ---- Running --------------------------------------------------------------------------- */

static void exec_simulate(const char *words)
{
    char copy[512], *argv[64], *save = NULL, *word;
    int n = 0;

    snprintf(copy, sizeof copy, "baton simulate %s", words);
    for (word = strtok_r(copy, " ", &save); word != NULL; word = strtok_r(NULL, " ", &save)) {
        argv[n++] = word;
    }
    argv[n] = NULL;
    execv(BATON_PATH, argv);
    _exit(99);
}

static int wait_for_exit(pid_t pid)
{
    int status;

    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_msg(WIFEXITED(status), "baton died by signal %d", WTERMSIG(status));
    return WEXITSTATUS(status);
}

/* Runs `baton simulate WORDS`. Both output streams go to files, since a pipe could fill up. */
static void run_simulate(const char *words)
{
    FILE *file[2] = {tmpfile(), tmpfile()};
    char **kept[2] = {&out, &err};
    pid_t pid;
    int i;

    ck_assert(file[0] != NULL && file[1] != NULL);
    pid = fork();
    ck_assert_int_ge(pid, 0);
    if (pid == 0) {
        dup2(fileno(file[0]), STDOUT_FILENO);
        dup2(fileno(file[1]), STDERR_FILENO);
        exec_simulate(words);
    }
    code = wait_for_exit(pid);
    for (i = 0; i < 2; i++) {
        int fd = dup(fileno(file[i]));

        lseek(fd, 0, SEEK_SET);
        free(*kept[i]);
        *kept[i] = read_all(fd);
        fclose(file[i]);
    }
}

static void expect_code(int wanted)
{
    ck_assert_msg(code == wanted, "exit %d, wanted %d\n%s\n%s", code, wanted, out, err);
}

static void expect_in(const char *text, const char *part)
{
    ck_assert_msg(strstr(text, part) != NULL, "'%s' is not in:\n%s", part, text);
}

static void expect_not_in(const char *text, const char *part)
{
    ck_assert_msg(strstr(text, part) == NULL, "'%s' is in:\n%s", part, text);
}

/* ---- Verdicts -------------------------------------------------------------------------- */

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(scenario_with_met_expectations_passes)
{
    run_simulate("baton.xml good.lua --all");
    expect_code(BATON_DONE);
    ck_assert_str_eq(err, "");
    expect_in(out, "the primary dies");
    expect_in(out, "server01 crashes");
    expect_in(out, "server02 FailingOver → Active");
    expect_in(out, "  $ ip address add 10.");
    expect_in(out, "  (address.add)\n");
    expect_in(out, "\npassed  the primary dies  (good.lua)\n");
    expect_in(out, "1 move,");
    expect_not_in(out, "\033");
}

/* Two expectations fail; the first is the error message, with its line. */
TEST(first_failed_expectation_is_reported_with_its_line)
{
    run_simulate("baton.xml broken.lua");
    expect_code(BATON_NO);
    expect_in(out, "\nFAILED  too much is ? wanted <&> ?  (broken.lua)\n");
    expect_in(out, "  ok      server01 to serve at 30 s (line 3)\n");
    expect_in(out, "(line 4): ");
    expect_in(out, "(line 5): ");
    ck_assert_msg(strncmp(err, "baton: broken.lua:4: ", 21) == 0, "%s", err);
    ck_assert_ptr_eq(strchr(err, '\n'), err + strlen(err) - 1);
}

TEST(during_an_outage_lines_are_marked)
{
    const char *at;

    run_simulate("baton.xml good.lua --all");
    at = strstr(out, "server01 crashes");
    ck_assert_ptr_nonnull(at);
    while (at[-1] != '\n') {
        at--;
    }
    ck_assert_msg(strncmp(at, " 1:00.000 | server01 ", 21) == 0, "%.60s", at);
    at = strstr(out, "the client is served again");
    ck_assert_ptr_nonnull(at);
    while (at[-1] != '\n') {
        at--;
    }
    ck_assert_msg(strncmp(at + 10, "  ", 2) == 0, "%.60s", at);
}

TEST(json_has_the_same_verdicts_as_text)
{
    json_t *document, *scenario, *verdict;
    char *text;
    size_t i;

    run_simulate("baton.xml broken.lua --all");
    text = strdup(out);
    run_simulate("baton.xml broken.lua --json");
    expect_code(BATON_NO);
    ck_assert_msg(strncmp(err, "baton: broken.lua:4: ", 21) == 0, "%s", err);
    document = json_loads(out, JSON_REJECT_DUPLICATES, NULL);
    ck_assert_msg(document != NULL, "%.300s", out);
    ck_assert_int_eq(json_int_at(document, "failed"), 1);
    scenario = json_array_get(json_object_get(document, "scenarios"), 0);
    ck_assert_str_eq(json_text_at(scenario, "name"), "too much is ? wanted <&> ?");
    ck_assert_int_eq(json_int_at(scenario, "end_ms"), 100000);
    ck_assert(!json_bool_at(scenario, "passed"));
    ck_assert_uint_ge(json_array_size(json_object_get(scenario, "verdicts")), 3);
    json_array_foreach(json_object_get(scenario, "verdicts"), i, verdict)
    {
        char line[1024];

        snprintf(
            line, sizeof line, "\n  %s  %s", json_bool_at(verdict, "passed") ? "ok    " : "FAILED",
            json_text_at(verdict, "text"));
        expect_in(text, line);
        expect_in(text, json_text_at(verdict, "why"));
    }
    json_decref(document);
    free(text);
}

TEST(json_times_are_whole_and_in_order)
{
    json_t *document, *scenario, *entry, *span;
    json_int_t last = 0;
    size_t i;

    run_simulate("baton.xml good.lua --json");
    document = json_loads(out, 0, NULL);
    ck_assert_ptr_nonnull(document);
    scenario = json_array_get(json_object_get(document, "scenarios"), 0);
    json_array_foreach(json_object_get(scenario, "timeline"), i, entry)
    {
        ck_assert(json_is_integer(json_object_get(entry, "at_ms")));
        ck_assert_int_ge(json_int_at(entry, "at_ms"), last);
        last = json_int_at(entry, "at_ms");
        ck_assert_str_ne(json_text_at(entry, "text"), "");
    }
    ck_assert_uint_gt(i, 10);
    json_array_foreach(json_object_get(scenario, "spans"), i, span)
    {
        ck_assert_int_le(json_int_at(span, "from_ms"), json_int_at(span, "to_ms"));
    }
    ck_assert_int_eq(json_array_size(json_object_get(scenario, "outages")), 1);
    json_decref(document);
}

/* The text timeline shortens long commands. */
TEST(json_has_whole_commands)
{
    json_t *document, *scenario, *entry;
    int found = 0;
    size_t i;

    write_text(
        "long.xml",
        "<baton><state directory=\"state\"/><lua directory=\"" SOURCE_DIR "/lua\"/>\n"
        "<hooks directory=\"" SOURCE_DIR "/tests/scenario/config/hooks\"/>\n"
        "<group name=\"shop\"><resources><address ip=\"10.9.0.100/24\" "
        "interface=\"eth0\"/>\n"
        "<commands name=\"shop\" start=\"echo %0300d; start-the-shop\" "
        "stop=\"stop-the-shop\" status=\"look-at-the-shop\"/></resources>\n"
        "<node name=\"server01\" address=\"10.9.0.1\" priority=\"1\"><ssh/></node>\n"
        "<node name=\"server02\" address=\"10.9.0.2\" priority=\"2\"><ssh/></node>\n"
        "</group></baton>\n",
        0);
    run_simulate("long.xml good.lua --json");
    expect_code(BATON_DONE);
    document = json_loads(out, 0, NULL);
    ck_assert_ptr_nonnull(document);
    scenario = json_array_get(json_object_get(document, "scenarios"), 0);
    json_array_foreach(json_object_get(scenario, "timeline"), i, entry)
    {
        bool command = strcmp(json_text_at(entry, "kind"), "command") == 0;

        ck_assert_int_eq(command, json_text_at(entry, "command")[0] != '\0');
        if (strstr(json_text_at(entry, "command"), "; start-the-shop'") != NULL) {
            expect_in(json_text_at(entry, "text"), "0; start-the-shop");
            found++;
        }
    }
    ck_assert_int_eq(found, 1);
    json_decref(document);
}

TEST(long_list_of_node_states_is_abbreviated)
{
    write_text(
        "busy.lua", "local list = { ends(1300) }\n"
                    "for i = 1, 12 do\n"
                    "  list[i + 1] = { at(i * 100, crash 'server02'), at(i * 100 + 50, recover "
                    "'server02') }\n"
                    "end\n"
                    "return scenario 'a busy day' (list)\n");
    run_simulate("baton.xml busy.lua --all");
    expect_code(BATON_DONE);
    expect_in(out, ", 10 more, at the end Standby\n");
}

TEST(of_several_scenarios_only_failed_ones_show_a_timeline)
{
    run_simulate("baton.xml good.lua broken.lua good.lua");
    expect_code(BATON_NO);
    expect_in(out, "passed  the primary dies  (good.lua)\n");
    expect_not_in(out, "server01 crashes");
    expect_in(out, "the services on server01 crash");
    expect_in(out, "\n2 of 3 scenarios passed\n");
    run_simulate("baton.xml good.lua broken.lua good.lua --all");
    expect_in(out, "server01 crashes");
    write_text(
        "other.lua", "return scenario 'x' { expect.never 'a command', expect.owner 'nobody' }\n");
    run_simulate("baton.xml other.lua broken.lua");
    expect_in(out, "\n0 of 2 scenarios passed\n");
    ck_assert_msg(strncmp(err, "baton: other.lua:1: ", 20) == 0, "%s", err);
}

TEST(all_option_prints_more_entries)
{
    size_t len;

    run_simulate("baton.xml good.lua");
    len = strlen(out);
    run_simulate("baton.xml good.lua --all");
    expect_code(BATON_DONE);
    ck_assert_uint_gt(strlen(out), len);
}

static char *run_on_terminal(const char *words)
{
    char *text;
    int fd;
    pid_t pid = forkpty(&fd, NULL, NULL, NULL);

    ck_assert_int_ge(pid, 0);
    if (pid == 0) {
        exec_simulate(words);
    }
    text = read_all(fd);
    ck_assert_int_eq(wait_for_exit(pid), BATON_DONE);
    return text;
}

TEST(colours_are_for_terminals)
{
    char *text = run_on_terminal("baton.xml good.lua");

    expect_in(text, "\033[32mpassed");
    expect_in(text, "took ");
    free(text);
}

TEST(long_scenario_shows_progress)
{
    char *text;

    write_text("long.lua", "return scenario \"a quarter of a day\" { ends(21600) }\n");
    text = run_on_terminal("baton.xml long.lua");
    expect_in(text, " of 6 h");
    expect_in(text, "\r\033[K");
    free(text);
}

/* ---- Files ----------------------------------------------------------------------------- */

static double eval_xpath_number(xmlDoc *doc, const char *path)
{
    xmlXPathContext *context = xmlXPathNewContext(doc);
    xmlXPathObject *object = xmlXPathEvalExpression((const xmlChar *)path, context);
    double value;

    ck_assert_msg(object != NULL, "%s", path);
    value = xmlXPathCastToNumber(object);
    xmlXPathFreeObject(object);
    xmlXPathFreeContext(context);
    return value;
}

TEST(junit_counts_failures)
{
    xmlDoc *doc;

    run_simulate("baton.xml good.lua broken.lua --junit report.xml");
    expect_code(BATON_NO);
    doc = xmlReadFile("report.xml", NULL, XML_PARSE_NONET);
    ck_assert_ptr_nonnull(doc);
    ck_assert_double_eq(eval_xpath_number(doc, "count(/testsuites/testsuite)"), 2);
    ck_assert_double_eq(eval_xpath_number(doc, "count(//testcase) - /testsuites/@tests"), 0);
    ck_assert_double_eq(eval_xpath_number(doc, "sum(//testsuite/@tests) - /testsuites/@tests"), 0);
    ck_assert_double_eq(eval_xpath_number(doc, "/testsuites/@failures"), 2);
    ck_assert_double_eq(eval_xpath_number(doc, "/testsuites/@errors"), 0);
    ck_assert_double_eq(eval_xpath_number(doc, "count(//testcase/failure[@message != ''])"), 2);
    ck_assert_double_eq(eval_xpath_number(doc, "count(//testcase[@line = 4]/failure)"), 1);
    ck_assert_double_eq(
        eval_xpath_number(doc, "count(//testcase[not(@name) or not(@classname)])"), 0);
    ck_assert_double_eq(eval_xpath_number(doc, "//testsuite[2]/@time"), 100);
    ck_assert_double_eq(eval_xpath_number(doc, "count(//testcase[@classname = 'broken'])") > 0, 1);
    xmlFreeDoc(doc);
}

TEST(junit_reports_a_scenario_that_cannot_run_as_an_error)
{
    xmlDoc *doc;

    write_text(
        "stopped.lua", "return scenario 'stopped' {\n    at(10, crash_service('server01', "
                       "'nothing')),\n    ends(20),\n}\n");
    run_simulate("baton.xml stopped.lua --junit report.xml");
    doc = xmlReadFile("report.xml", NULL, XML_PARSE_NONET);
    ck_assert_msg(doc != NULL, "%s", err);
    ck_assert_double_eq(eval_xpath_number(doc, "/testsuites/@errors"), 1);
    ck_assert_double_eq(eval_xpath_number(doc, "count(//error[contains(., 'stopped.lua:2')])"), 1);
    ck_assert_double_eq(
        eval_xpath_number(doc, "count(//error[contains(@message, 'stopped.lua')])"), 0);
    xmlFreeDoc(doc);
}

TEST(invalid_characters_become_question_marks)
{
    char path[100];
    xmlDoc *doc;

    write_text(
        "odd.lua", "return scenario 'a\\tb\\127\\u{85}\\u{fffe}\\u{d800}ü' {\n"
                   "    expect.moves { exactly = 0 },\n    ends(10),\n}\n");
    snprintf(path, sizeof path, "baton.xml ..%s/odd.lua --junit report.xml", strrchr(folder, '/'));
    run_simulate(path);
    expect_code(BATON_DONE);
    doc = xmlReadFile("report.xml", NULL, XML_PARSE_NONET);
    ck_assert_ptr_nonnull(doc);
    ck_assert_double_eq(eval_xpath_number(doc, "count(//testsuite[@name = 'a b?????????ü'])"), 1);
    ck_assert_double_eq(
        eval_xpath_number(doc, "count(//testcase[not(contains(@classname, '.odd'))])"), 0);
    ck_assert_double_eq(
        eval_xpath_number(doc, "count(//testcase[starts-with(@classname, '.')])"), 0);
    xmlFreeDoc(doc);
}

/* The page is also well-formed XML, so parsing it proves that everything is escaped. */
TEST(the_page_has_a_lane_for_each_node)
{
    xmlDoc *doc;
    char *text;

    run_simulate("baton.xml broken.lua --html page.html");
    doc = xmlReadFile("page.html", NULL, XML_PARSE_NONET);
    ck_assert_ptr_nonnull(doc);
    ck_assert_double_eq(eval_xpath_number(doc, "count(//g[@class = 'lane'])"), 2);
    ck_assert_double_eq(
        eval_xpath_number(doc, "count(//g[@class = 'lane' and @data-node = 'server02'])"), 1);
    ck_assert_double_eq(eval_xpath_number(doc, "count(//g[@class = 'outage'])"), 1);
    ck_assert_double_eq(eval_xpath_number(doc, "count(//h1[. = 'too much is ? wanted <&> ?'])"), 1);
    ck_assert_double_eq(
        eval_xpath_number(doc, "count(//script | //link | //img | //iframe | //@src)"), 0);
    ck_assert_double_eq(eval_xpath_number(doc, "count(//tr[@class = 'failed'])"), 2);
    xmlFreeDoc(doc);
    text = read_text("page.html");
    expect_in(text, "default-src 'none'");
    expect_not_in(text, "http://");
    expect_not_in(text, "https://");
    expect_not_in(text, "@import");
    free(text);
}

static void assert_files_equal(const char *one, const char *two)
{
    char *left = read_text(one), *right = read_text(two);

    ck_assert_msg(strcmp(left, right) == 0, "%s and %s differ", one, two);
    ck_assert_uint_gt(strlen(left), 100);
    free(left);
    free(right);
}

TEST(same_seed_same_bytes)
{
    char *first;

    run_simulate("baton.xml good.lua broken.lua --json --junit 1.xml --html 1.html --seed 7");
    first = strdup(out);
    setenv("TZ", "Asia/Tokyo", 1);
    setenv("LC_ALL", "C", 1);
    run_simulate("baton.xml good.lua broken.lua --json --junit 2.xml --html 2.html --seed 7");
    unsetenv("LC_ALL");
    unsetenv("TZ");
    ck_assert_msg(strcmp(first, out) == 0, "the JSON differs");
    assert_files_equal("1.xml", "2.xml");
    assert_files_equal("1.html", "2.html");
    free(first);
}

TEST(a_file_is_replaced_and_keeps_its_mode)
{
    struct stat status;
    char *text;
    int files;

    write_text("page.html", "old");
    ck_assert_int_eq(chmod("page.html", 0640), 0);
    ck_assert_int_eq(symlink("page.html", "link.html"), 0);
    files = count_files();
    run_simulate("baton.xml good.lua --html link.html");
    expect_code(BATON_DONE);
    ck_assert_int_eq(count_files(), files);
    ck_assert_int_eq(lstat("link.html", &status), 0);
    ck_assert(S_ISLNK(status.st_mode));
    ck_assert_int_eq(stat("page.html", &status), 0);
    ck_assert_int_eq(status.st_mode & 0777, 0640);
    text = read_text("page.html");
    expect_in(text, "</html>");
    free(text);
}

/* /dev/stdout and the like are written to, never replaced. */
TEST(special_file_is_not_replaced)
{
    struct stat status;
    char *text;
    int fd;

    ck_assert_int_eq(mkfifo("pipe", 0600), 0);
    fd = open("pipe", O_RDWR | O_NONBLOCK | O_CLOEXEC);
    ck_assert_int_ge(fd, 0);
    run_simulate("baton.xml good.lua --junit pipe");
    expect_code(BATON_DONE);
    ck_assert_int_eq(lstat("pipe", &status), 0);
    ck_assert(S_ISFIFO(status.st_mode));
    text = read_all(fd);
    expect_in(text, "</testsuites>");
    free(text);
}

/* `baton simulate CONFIG --junit *.lua` would otherwise overwrite the first scenario. */
TEST(report_does_not_overwrite_an_input_file)
{
    struct stat was, is;

    ck_assert_int_eq(stat("good.lua", &was), 0);
    run_simulate("baton.xml broken.lua good.lua --junit ./good.lua");
    expect_code(BATON_NO);
    expect_in(err, "./good.lua is an input file: name another file for the report");
    ck_assert_int_eq(stat("good.lua", &is), 0);
    ck_assert(was.st_ino == is.st_ino && was.st_size == is.st_size);
}

TEST(unwritable_report_file_is_an_error)
{
    run_simulate("baton.xml good.lua --html none/page.html");
    expect_code(BATON_NO);
    expect_in(err, "none/page.html: can't be written: No such file or directory");
}

TEST(full_stdout_is_a_failure)
{
    int fd = open("/dev/full", O_WRONLY | O_CLOEXEC);
    pid_t pid = fd >= 0 ? fork() : -1;

    ck_assert_int_ge(pid, 0);
    if (pid == 0) {
        dup2(fd, STDOUT_FILENO);
        dup2(fd, STDERR_FILENO);
        exec_simulate("baton.xml good.lua");
    }
    close(fd);
    ck_assert_int_eq(wait_for_exit(pid), BATON_NO);
}

/* ---- Errors ---- */

TEST(invalid_arguments_are_a_usage_error)
{
    run_simulate("baton.xml");
    expect_code(BATON_USAGE);
    run_simulate("baton.xml good.lua --seed many");
    expect_code(BATON_USAGE);
    run_simulate("baton.xml good.lua --watch");
    expect_code(BATON_USAGE);
}

/* Asserts that the command fails with `message` before it runs a scenario or touches a file. */
static void assert_refused(const char *words, const char *message)
{
    int files;
    char *text;

    write_text("old.html", "old");
    files = count_files();
    run_simulate(words);
    expect_code(BATON_NO);
    ck_assert_str_eq(out, "");
    expect_in(err, message);
    ck_assert_int_eq(count_files(), files);
    text = read_text("old.html");
    ck_assert_str_eq(text, "old");
    free(text);
}

TEST(invalid_scenarios_are_refused)
{
    char *json;

    write_text("bad.lua", "return scenario 'x' {\n    at(1, crashh 'server01'),\n}\n");
    write_text("worse.lua", "return scenario 'x' {\n\n    at(1, crash 'server09'),\n}\n");
    assert_refused(
        "baton.xml good.lua bad.lua worse.lua --html old.html --junit new.xml",
        "baton: bad.lua:2: there is no fault 'crashh'; there are: crash, hang");
    expect_in(err, "\nworse.lua:3: there is no node 'server09'; there are: server01, server02\n");
    assert_refused("baton.xml none.lua --html old.html", "none.lua: can't be read: No such file");
    assert_refused("baton.xml . --html old.html", ".: is a directory");
    assert_refused("none.xml good.lua --html old.html", "none.xml");
    assert_refused("baton.xml good.lua --group web --html old.html", "mail");
    run_simulate("baton.xml bad.lua --json");
    expect_code(BATON_NO);
    json = strstr(out, "bad.lua:2: ");
    ck_assert_ptr_nonnull(json);
    ck_assert_int_eq(out[0], '{');
}

TEST(invalid_policy_is_refused)
{
    write_text("policy.lua", "local x = 1\nreturn policy { nonsense = x }\n");
    write_text(
        "other.xml", "<baton><state directory=\"state\"/><lua directory=\"" SOURCE_DIR "/lua\"/>"
                     "<group name=\"x\"><policy file=\"policy.lua\"/>"
                     "<node name=\"server01\" address=\"10.9.0.1\" priority=\"1\"><ssh/></node>"
                     "<node name=\"server02\" address=\"10.9.0.2\" priority=\"2\"><ssh/></node>"
                     "</group></baton>\n");
    assert_refused("other.xml good.lua --html old.html", "policy.lua:2: ");
}

/* ---- The axis -------------------------------------------------------------------------- */

/* Asserts that the axis covers the whole time range in order, and skips no event. */
static void check_axis(const struct axis *axis, const int64_t *times, int n, int64_t end_ms)
{
    double x = 0;
    int i, j;

    ck_assert_int_gt(axis->n, 0);
    ck_assert_int_eq(axis->piece[0].from_ms, 0);
    ck_assert_int_eq(axis->piece[axis->n - 1].to_ms, end_ms);
    for (i = 0; i < axis->n; i++) {
        const struct axis_piece *piece = &axis->piece[i];

        ck_assert_double_eq_tol(piece->x, x, 0.01);
        ck_assert_double_gt(piece->width, 0);
        ck_assert_int_lt(piece->from_ms, piece->to_ms);
        x += piece->width;
        for (j = 0; j < n && piece->skipped; j++) {
            ck_assert(times[j] <= piece->from_ms || times[j] >= piece->to_ms);
        }
    }
    ck_assert_double_eq_tol(axis->width, x, 0.01);
    ck_assert_double_lt(axis->width, 2500);
    for (i = 1; i < n; i++) {
        ck_assert_double_ge(axis_time_to_x(axis, times[i]), axis_time_to_x(axis, times[i - 1]));
    }
    ck_assert_double_ge(axis->px_per_ms * (double)axis->tick_ms, 58);
}

TEST(axis_fits_any_scenario)
{
    static const int64_t ends[] = {1, 500, 60000, 120000, 1020000, 86400000, INT64_C(31622400000)};
    int64_t times[400];
    struct axis axis;
    unsigned seed = 1;
    size_t e;
    int round, i;

    for (round = 0; round < 400; round++) {
        int n = rand_r(&seed) % 400;

        e = (size_t)round % (sizeof ends / sizeof ends[0]);
        for (i = 0; i < n; i++) {
            int64_t span = round % 3 == 0 ? ends[e] / 100 + 1 : ends[e] + 1;

            times[i] = (int64_t)(((uint64_t)rand_r(&seed) << 31 | (unsigned)rand_r(&seed)) %
                                 (uint64_t)span);
        }
        axis_lay_out(&axis, times, n, ends[e]);
        check_axis(&axis, times, n, ends[e]);
    }
}

/* A minute without events is skipped; the seconds around each event are kept. */
TEST(axis_skips_idle_periods)
{
    int64_t times[] = {0, 60000, 65000, 70000, 600000, 605000};
    struct axis axis;

    axis_lay_out(&axis, times, 6, 660000);
    ck_assert_int_eq(axis.n, 7);
    ck_assert(!axis.piece[0].skipped);
    ck_assert(axis.piece[1].skipped);
    ck_assert(axis.piece[3].skipped);
    ck_assert(axis.piece[5].skipped);
    ck_assert(!axis.piece[6].skipped);
    ck_assert_double_gt(axis_time_to_x(&axis, 70000) - axis_time_to_x(&axis, 60000), 100);
}
