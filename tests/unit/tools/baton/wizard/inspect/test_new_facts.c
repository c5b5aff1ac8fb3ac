/* Tests that `baton new` stores only valid facts, and trusts no single server. */
#include "unit.h"

#include "base/names.h"
#include "base/text.h"
#include "baton/wizard/new.h"
#include "fixtures/cli_fixture.h"

#include <pty.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* What a server prints if `function` is called for `argument`, or for any if that is NULL. */
struct report {
    int server;
    const char *function, *argument, *text;
};

#define ONE         0
#define TWO         1
#define BOTH        (-1)
#define LOADED(id)  "Id " id "\nLoadState loaded\nActiveState inactive\n"
#define SHELL       "debug-shell.service"
#define REPORTS_MAX 4

static const struct report ordinary_reports[REPORTS_MAX] = {
    {BOTH, "print_unit_state", SHELL, LOADED(SHELL)},
    {BOTH, "print_unit_state", NULL, LOADED("web.service")},
    {BOTH, "print_server_facts", NULL, "address 10.9.0.1/24 eth0"},
    {BOTH, "print_disk_facts", NULL, "identity 1\nfstype ext4"},
};

static struct args args;
static struct wizard wizard;
static const struct report *reports;
static char *printed;
static size_t printed_len;

static const char *find_report(
    const struct report *list, int server, const char *function, const char *argument)
{
    for (int i = 0; i < REPORTS_MAX && list[i].function != NULL; i++) {
        bool is_server = list[i].server == BOTH || list[i].server == server;
        bool is_argument = list[i].argument == NULL || strcmp(list[i].argument, argument) == 0;

        if (is_server && is_argument && strcmp(list[i].function, function) == 0) {
            return list[i].text;
        }
    }
    return NULL;
}

__typeof__(new_ssh_run) __wrap_new_ssh_run, __wrap_new_run_powershell;

bool __wrap_new_ssh_run(
    struct wizard *caller, struct new_server *server, const char *what, const char *function,
    const char *first, const char *second, struct new_output *output)
{
    int index = (int)(server - caller->server);
    const char *text = find_report(reports, index, function, first);

    (void)what;
    (void)second;
    if (text == nullptr && text_equals(function, "print_unit_state") &&
        strstr(first, ".service") != nullptr && !text_equals(first, SHELL)) {
        snprintf(output->out, sizeof output->out, LOADED("%s") "set-up yes\n", first);
        return true;
    }
    if (text == NULL) {
        text = find_report(ordinary_reports, index, function, first);
    }
    snprintf(output->out, sizeof output->out, "%s", text != NULL ? text : "");
    return true;
}

bool __wrap_new_run_powershell(
    struct wizard *caller, struct new_server *server, const char *what, const char *function,
    const char *first, const char *second, struct new_output *output)
{
    return __wrap_new_ssh_run(caller, server, what, function, first, second, output);
}

static void set_up(void)
{
    args = (struct args){.yes = true, .json = true}; /* --json rules out a prompt. */
    wizard = (struct wizard){.args = &args,
                             .out = open_memstream(&printed, &printed_len),
                             .n_servers = 2,
                             .server = {
                                 {.host = "10.9.0.1", .name = "one", .facts = json_object()},
                                 {.host = "10.9.0.2", .name = "two", .facts = json_object()}}};
}

static void tear_down(void)
{
    fclose(wizard.out);
    free(printed);
    json_decref(wizard.server[ONE].facts);
    json_decref(wizard.server[TWO].facts);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

/* ---- Validation ---- */

/* Returns the stored value, after the first server has printed "KIND VALUE". */
static const char *inspect(const char *function, const char *kind, const char *value)
{
    char *line = text_format_alloc("%s %s\n", kind, value);

    reports = (struct report[REPORTS_MAX]){{ONE, function, NULL, line}};
    new_inspect_server(&wizard, wizard.server, "inspect", function, "", "");
    reports = NULL;
    free(line);
    return new_get_property(wizard.server, kind, 0);
}

static const char *find_sample(bool (*is_valid)(const char *))
{
    static const char *const samples[] = {"ext4", "/dev/sdb", "25", "10.9.0.1", "C:\\Mail"};

    for (int i = 0; i < COUNT(samples); i++) {
        if (is_valid(samples[i])) {
            return samples[i];
        }
    }
    ck_abort_msg("a type of field has no sample");
}

/* Puts `format`, with a valid sample for %s, into one field, and samples into the others. */
static const char *inspect_field(const struct new_fact_kind *kind, int field, const char *format)
{
    const char *mark = strstr(format, "%s");
    char value[NEW_WORD_SIZE];
    struct text_buffer out = {value, sizeof value, 0};

    for (int i = 0; kind->field[i] != NULL; i++) {
        text_append(
            &out, "%s%.*s%s%s", i > 0 ? " " : "", i == field ? (int)(mark - format) : 0, format,
            find_sample(kind->field[i]), i == field ? mark + 2 : "");
    }
    return inspect(kind->function, kind->name, value);
}

static void check_field(const struct new_fact_kind *kind, int field)
{
    /* The last field of these never enters a command or the configuration. */
    static const char *const messages[] = {
        "uses",     "beside", "first-line",    "redirect",       "identity",   "serial",
        "obstacle", "result", "local-mailbox", "queue-obstacle", "replicates", NULL};
    static const char *const hostile[] = {
        "%s\033[2J", "%s\xC2\x9B;", "%s'", "%s\"", "%s\xE2\x80\x99", "%s$(id)",
        "%s`id`",    "%s;id",       "-%s", "%s,x", "%s/><set/>",     "%s*"};
    bool is_last = kind->field[field + 1] == NULL;
    bool is_message = is_name_listed(kind->name, messages);
    bool (*last)(const char *) = kind->field[is_last ? field : field + 1];
    /* A name or path on Windows need not be plain. */
    bool is_quoted = wizard.on_windows && last("C:\\Mail & Data");
    const char *stored = inspect_field(kind, field, "%s");

    ck_assert_msg(stored != NULL, "a valid %s is dropped", kind->name);
    for (int i = 0; i < COUNT(hostile); i++) {
        stored = inspect_field(kind, field, hostile[i]);
        if (is_message && stored != NULL) {
            ck_assert(is_last || text_is_plain(strndupa(stored, strcspn(stored, " "))));
            ck_assert_ptr_null(strpbrk(stored, "\033\x9B"));
        } else if (is_quoted && stored != NULL) {
            ck_assert(is_last || text_is_plain(strndupa(stored, strcspn(stored, " "))));
            ck_assert_ptr_null(strpbrk(stored, "\033\x9B\"<>*"));
        } else {
            ck_assert_msg(stored == NULL, "stored: %s %s", kind->name, stored);
        }
    }
    stored = inspect_field(kind, field, "%s\nextra 1");
    ck_assert(stored == NULL || strchr(stored, '\n') == NULL);
    ck_assert_ptr_null(new_get_property(wizard.server, "extra", 0));
    if (!wizard.on_windows && !is_message) {
        stored = inspect_field(kind, field, "%s /srv/other.service");
        ck_assert_msg(stored == NULL, "stored: %s %s", kind->name, stored);
    }
}

TEST_EACH(no_kind_of_fact_admits_a_hostile_name, 2)
{
    const struct new_fact_kind *kind = _i == 0 ? new_linux_facts : new_windows_facts;

    wizard.on_windows = kind == new_windows_facts;
    for (; kind->name != NULL; kind++) {
        for (int field = 0; kind->field[field] != NULL; field++) {
            check_field(kind, field);
        }
    }
    fflush(wizard.out);
    ck_assert_ptr_nonnull(strstr(printed, "reports an invalid Id"));
    ck_assert_ptr_null(strpbrk(printed, "\033\x9B"));
}

TEST(a_later_inspection_cannot_replace_a_fact)
{
    inspect("print_disk_facts", "fstype", "ext4");
    ck_assert_str_eq(inspect("test_self_fencing", "fstype", "xfs"), "ext4");
}

TEST(a_plain_word_of_another_type_is_dropped)
{
    ck_assert_ptr_null(inspect("print_unit_state", "Id", "/srv/shared/tuning.service"));
    ck_assert_ptr_null(inspect("print_server_facts", "disk", "/dev/../srv/image"));
    ck_assert_ptr_null(inspect("print_disk_facts", "fstype", "fuse.sh"));
}

TEST(windows_names_need_not_be_plain)
{
    wizard.on_windows = true;
    ck_assert_ptr_nonnull(inspect("print_unit_state", "Id", "MSSQL$ERP"));
    ck_assert_ptr_nonnull(inspect("print_unit_state", "service_folder", "C:\\PROGRA~2\\A (x86)"));
    ck_assert_ptr_nonnull(inspect("print_unit_state", "mail_folder", "D:\\Bob's Mail, & Data"));
    ck_assert_ptr_nonnull(inspect("print_server_facts", "address", "10.9.0.1/24 Réseau – #2"));
}

TEST(an_invalid_mail_folder_is_an_error)
{
    wizard.on_windows = true;
    reports = (struct report[REPORTS_MAX]){
        {ONE, "print_unit_state", NULL, LOADED("Mail") "mail_folder D:\\Mail\\..\\Windows"}};
    ck_assert(!new_set_units(&wizard, "Mail"));
    ck_assert_ptr_nonnull(strstr(wizard.error.text, "invalid mail_folder"));
}

TEST(a_secondary_address_has_no_prefix)
{
    ck_assert_ptr_null(inspect("print_server_facts", "secondary", "10.9.0.100/1"));
}

/* The second group of a pattern is the first word of a text that the script prints. */
static const struct {
    const char *file, *pattern;
    const struct new_fact_kind *kinds;
} scripts[] = {
    {SOURCE_DIR "/tools/baton/wizard/scripts/new_server.sh",
     "(echo ['\"]|print \"|printf ['\"]|printf '%s.n' \"|s/\\^[ *]*/|s/\\.\\*/)([A-Za-z-]+)[ \"]",
     new_linux_facts},
    {SOURCE_DIR "/tools/baton/wizard/scripts/new_server.ps1",
     "(^ +|\\{ |return )['\"]([A-Za-z_]+) ", new_windows_facts},
};

TEST_EACH(each_kind_that_a_script_prints_is_in_the_table, COUNT(scripts))
{
    static const char *const other_words[] = {"the", "HEAD", NULL};
    char *text = new_read_file(&wizard, scripts[_i].file);
    regmatch_t match[3];
    regex_t pattern;
    int count = 0;

    ck_assert_int_eq(regcomp(&pattern, scripts[_i].pattern, REG_EXTENDED | REG_NEWLINE), 0);
    for (char *at = text; regexec(&pattern, at, COUNT(match), match, 0) == 0;
         at += match[0].rm_eo) {
        const char *name = strndupa(at + match[2].rm_so, (size_t)(match[2].rm_eo - match[2].rm_so));
        const struct new_fact_kind *kind = scripts[_i].kinds;

        while (kind->name != NULL && strcmp(kind->name, name) != 0) {
            kind++;
        }
        ck_assert_msg(kind->name != NULL || is_name_listed(name, other_words), "no row: %s", name);
        count++;
    }
    ck_assert_int_gt(count, 20);
    regfree(&pattern);
    free(text);
}

/* ---- Agreement ---- */

static bool choose_units(void)
{
    return new_set_units(&wizard, "web") && new_prompt_companions(&wizard);
}

static bool choose_port(void)
{
    return choose_units() && new_prompt_probes(&wizard);
}

static bool choose_disk(void)
{
    return new_set_disk(&wizard, "/dev/sdb");
}

static bool inspect_servers(void)
{
    return new_inspect_server(&wizard, &wizard.server[ONE], "", "print_server_facts", "", "") &&
           new_inspect_server(&wizard, &wizard.server[TWO], "", "print_server_facts", "", "");
}

static bool choose_address(void)
{
    return inspect_servers() && new_set_address(&wizard, "10.9.0.100");
}

static bool choose_smartermail(void)
{
    wizard.on_windows = true;
    return inspect_servers() && new_set_units(&wizard, "Mail") && new_review_smartermail(&wizard);
}

static bool choose_nlb(void)
{
    wizard.on_windows = true;
    return choose_address() && new_prompt_nlb(&wizard);
}

static const struct {
    bool (*choose)(void);
    struct report reports[REPORTS_MAX];
    const char *error;
} disputes[] = {
    {choose_units,
     {{ONE, "print_unit_state", NULL, LOADED(SHELL)}},
     "one reports \"" SHELL "\"; two reports \"web.service\". Give --unit"},
    {choose_units,
     {{TWO, "print_unit_state", NULL, LOADED(SHELL)}},
     "one reports \"web.service\"; two reports \"" SHELL "\". Give --unit"},
    {choose_units,
     {{TWO, "print_instances", NULL, "instance web " SHELL "\nserving-instance web " SHELL}},
     "one reports nothing; two reports \"" SHELL "\". Name the instance to guard with --unit"},
    {choose_units,
     {{TWO, "print_site_facts", NULL, "uses web.service " SHELL " 22 connected"}},
     "not all servers have enabled or configured it. Answer with --with"},
    {choose_port,
     {{ONE, "print_service_facts", NULL, "configured web.service 7000"},
      {TWO, "print_service_facts", NULL, "configured web.service 25"}},
     "one reports \"7000\"; two reports \"25\". Answer with --port"},
    {choose_port,
     {{ONE, "print_service_facts", NULL, "configured web.service 7000"},
      {TWO, "print_service_facts", NULL, "configured web.service 025"}},
     "one reports \"7000\"; two reports \"025\". Answer with --port"},
    {choose_nlb,
     {{TWO, "print_server_facts", NULL, "cluster 10.9.0.100/24 LAN"}},
     "one reports nothing; two reports \"10.9.0.100/24 LAN\". Answer with --nlb yes"},
    {choose_disk,
     {{ONE, "print_disk_facts", NULL, "identity 1\nfstype xfs"}},
     "one reports \"xfs\"; two reports \"ext4\""},
    {choose_disk,
     {{TWO, "print_disk_facts", NULL, "identity 1\nvolume-group system"}},
     "one reports nothing; two reports \"system\""},
    {choose_address,
     {{TWO, "print_server_facts", NULL, "address 10.9.0.2/1 eth0"}},
     "--address IP/PREFIX"},
    {choose_smartermail,
     {{BOTH, "print_server_facts", NULL, "smartermail Mail"},
      {ONE, "print_unit_state", NULL, LOADED("Mail") "pool Other"},
      {TWO, "print_unit_state", NULL, LOADED("Mail") "pool Mail"}},
     "one reports \"Other\"; two reports \"Mail\""},
};

TEST_EACH(a_dispute_ends_with_both_answers, COUNT(disputes))
{
    reports = disputes[_i].reports;
    ck_assert(!disputes[_i].choose());
    ck_assert_msg(strstr(wizard.error.text, disputes[_i].error), "%s", wizard.error.text);
}

TEST(an_alias_may_be_missing_where_the_unit_is_disabled)
{
    reports = (struct report[REPORTS_MAX]){
        {TWO, "print_unit_state", "www", "Id www.service\nLoadState not-found"},
        {TWO, "print_unit_names", "web.service", "unit-name www.service"}};
    ck_assert(new_set_units(&wizard, "www"));
    ck_assert_str_eq(wizard.unit, "web.service");
}

static const struct {
    int server;
    const char *facts, *first;
} orders[] = {
    {BOTH, "", SHELL},
    {BOTH, "after " SHELL " web.service", "web.service"},
    {TWO, "after " SHELL " web.service", SHELL},
    {BOTH, "after " SHELL " web.service\nafter web.service " SHELL, "web.service"},
};

TEST_EACH(a_companion_starts_first_unless_all_servers_order_it_later, COUNT(orders))
{
    reports = (struct report[REPORTS_MAX]){
        {orders[_i].server, "print_service_facts", NULL, orders[_i].facts}};
    args.with = SHELL;
    ck_assert(choose_units());
    ck_assert_str_eq(new_get_ordered_unit(&wizard, 0)->name, orders[_i].first);
    ck_assert_str_ne(new_get_ordered_unit(&wizard, 1)->name, orders[_i].first);
}

/* ---- The whole site ---- */

#define MAIL_SITE                                                                                  \
    "running mta.service\nrunning imap.service\nrunning db.service\nrunning spam.service\n"        \
    "running cache.service\nrunning php.service\nrunning www.service\n"                            \
    "serves mta.service 25\nserves imap.service 143\nserves www.service 443\n"                     \
    "uses mta.service imap.service /run/lmtp x\nuses mta.service spam.service 11332 x\n"           \
    "uses imap.service db.service 3306 x\nuses spam.service cache.service 6379 x\n"                \
    "uses www.service php.service /run/php.sock x\nuses www.service db.service 3306 x\n"           \
    "opens db.service writes\n"
#define WEB_SITE                                                                                   \
    "running web.service\nserves web.service 80\nrunning db.service\n"                             \
    "uses web.service db.service 3306 x\naccount web.service shop\n"
#define WATCHER "running watch.service\nserves watch.service 9104\n"
#define RELAY   "running mta.service\nrelays mta.service\n"

/* `units` is the start order, with "?" after an optional unit. */
static const struct {
    const char *named, *active, *standby, *units;
} sites[] = {
    {"mta.service", MAIL_SITE, "", "db imap cache spam mta php? www?"},
    {"www.service", MAIL_SITE, "", "db php www imap? cache? spam? mta?"},
    /* Clients reach the named unit only through another. */
    {"db.service", WEB_SITE, "", "db web"},
    {"web.service", WEB_SITE "uses db.service web.service 80 x", "", "db web"},
    {"web.service", WEB_SITE WATCHER "uses watch.service db.service 3306 x", WATCHER, "db web"},
    {"web.service", WEB_SITE "running push.service\nuses push.service db.service 3306 x", "",
     "db web"},
    {"web.service",
     WEB_SITE "running job.service\nuses job.service db.service 3306 x\naccount job.service shop",
     "", "db web job?"},
    {"web.service", WEB_SITE "running ftp.service\nserves ftp.service 21", "", "db web"},
    {"web.service", WEB_SITE "running ftp.service\nopens ftp.service writes", "", "ftp db web"},
    {"web.service", WEB_SITE WATCHER "opens watch.service reads", WATCHER, "db web"},
    {"web.service", WEB_SITE RELAY "uses web.service mta.service 25 x", RELAY, "db web"},
};

TEST_EACH(the_site_is_found_by_what_its_units_do, COUNT(sites))
{
    char units[NEW_WORD_SIZE] = "";
    struct text_buffer out = {units, sizeof units, 0};

    reports = (struct report[REPORTS_MAX]){{ONE, "print_site_facts", nullptr, sites[_i].active},
                                           {TWO, "print_site_facts", nullptr, sites[_i].standby}};
    ck_assert(new_set_units(&wizard, sites[_i].named) && new_prompt_companions(&wizard));
    for (int i = 0; i < wizard.n_units; i++) {
        const struct new_unit *unit = new_get_ordered_unit(&wizard, i);

        text_append(
            &out, "%s%.*s%s", i > 0 ? " " : "", (int)strcspn(unit->name, "."), unit->name,
            unit->is_optional ? "?" : "");
    }
    ck_assert_str_eq(units, sites[_i].units);
}

TEST_EACH(a_proxy_requires_only_what_runs_on_all_servers, 2)
{
    reports = (struct report[REPORTS_MAX]){
        {ONE, "print_site_facts", nullptr, WEB_SITE},
        {TWO, "print_site_facts", nullptr, _i == 0 ? "" : "running db.service"}};
    wizard.shape = NEW_PROXY;
    ck_assert(choose_units());
    ck_assert_int_eq(wizard.n_units, 1 + _i);
}

TEST(a_used_unit_that_replicates_itself_keeps_running_on_all_servers)
{
    reports = (struct report[REPORTS_MAX]){
        {BOTH, "print_site_facts", nullptr, WEB_SITE},
        {TWO, "print_replication", "db.service", "replicates db.service it is connected"}};
    ck_assert(choose_units());
    ck_assert_str_eq(wizard.unit, "web.service");
}

TEST_EACH(a_person_is_offered_a_web_server_that_runs_only_with_the_service, 2)
{
    static const char web[] = "running www.service\nserves www.service 80";
    int keyboard, terminal;

    reports = (struct report[REPORTS_MAX]){
        {ONE, "print_unit_state", "web", "Id web.service\nLoadState loaded\nActiveState active"},
        {ONE, "print_site_facts", nullptr, web},
        {TWO, "print_site_facts", nullptr, _i == 0 ? web : ""}};
    ck_assert_int_eq(openpty(&keyboard, &terminal, nullptr, nullptr, nullptr), 0);
    dup2(terminal, STDIN_FILENO);
    args = (struct args){};
    wizard.takes_proposals = true;
    ck_assert(choose_units());
    ck_assert_int_eq(wizard.n_units, 1 + _i);
    ck_assert_int_eq(wizard.units[1].is_optional, _i);
    close(terminal);
    close(keyboard);
}

TEST(a_used_unit_must_be_installed_on_all_servers)
{
    reports = (struct report[REPORTS_MAX]){
        {ONE, "print_site_facts", nullptr, WEB_SITE},
        {TWO, "print_unit_state", "db.service", "Id db.service\nLoadState not-found"}};
    ck_assert(!choose_units());
    ck_assert_msg(strstr(wizard.error.text, "two has no unit db.service"), "%s", wizard.error.text);
}

TEST_EACH(a_standby_confirms_a_local_unit_by_naming_its_port, 2)
{
    reports = (struct report[REPORTS_MAX]){
        {ONE, "print_site_facts", nullptr, WEB_SITE},
        {TWO, "print_site_facts", nullptr, _i == 0 ? "" : "wants web.service 3306"},
        {TWO, "print_unit_state", "db.service", LOADED("db.service") "set-up local"}};
    ck_assert_int_eq(choose_units(), _i);
}

TEST(the_options_overrule_the_proposals)
{
    reports = (struct report[REPORTS_MAX]){{ONE, "print_site_facts", nullptr, MAIL_SITE}};
    args.with = "db.service,www.service";
    args.optional = "db";
    ck_assert(new_set_units(&wizard, "mta.service") && new_prompt_companions(&wizard));
    ck_assert_str_eq(wizard.unit, "mta.service, db.service, www.service");
    ck_assert(wizard.units[1].is_optional);
    ck_assert(!wizard.units[2].is_optional);
}

/* ---- NLB ---- */

TEST(a_refused_cluster_leaves_no_plan)
{
    args.nlb = "yes";
    reports = (struct report[REPORTS_MAX]){{TWO, "print_nlb_state", NULL, "obstacle DHCP"}};
    ck_assert(!choose_nlb());
    ck_assert(!wizard.server[ONE].joins_nlb);
    ck_assert(!wizard.server[TWO].joins_nlb);
    ck_assert_ptr_null(new_get_property(wizard.server, "cluster", 0));
}

TEST(a_printed_command_has_typed_hosts_and_only_plain_interfaces)
{
    args.nlb = "yes";
    reports = (struct report[REPORTS_MAX]){
        {TWO, "print_server_facts", NULL, "cluster 10.9.0.100/24 a'; b’ (LAN)"}};
    ck_assert(choose_nlb());
    new_print_nlb_plan(&wizard);
    fflush(wizard.out);
    ck_assert_ptr_nonnull(strstr(printed, "# OTHER_INTERFACE stands for 'a''; b'’ (LAN)'\n"));
    ck_assert_ptr_nonnull(strstr(
        printed, "-HostName 10.9.0.2 -InterfaceName OTHER_INTERFACE -NewNodeName 10.9.0.1 "
                 "-NewNodeInterface 'eth0'\n"));
}

/* ---- Warnings and pages ---- */

TEST(an_existing_alarm_that_is_relayed_through_the_group_is_warned_of)
{
    struct config_receiver receiver = {.settings = (char *)"mail_server = 127.0.0.1:25\n"};
    struct config config = {.n_receivers = 1, .receiver = &receiver};

    cli_set_up();
    cli_write_file("postconf", "#!/bin/sh\necho '[10.9.0.100]:25'\n");
    chmod(cli_path("postconf"), 0700);
    setenv("PATH", cli_path(""), 1);
    wizard.existing = &config;
    text_copy(wizard.floating, sizeof wizard.floating, "10.9.0.100");
    new_check_alarms(&wizard);
    fflush(wizard.out);
    ck_assert_msg(strstr(printed, "10.9.0.100 is the floating address") != NULL, "%s", printed);
    cli_tear_down();
}

TEST(a_server_requests_a_page_that_the_controller_does_not_reach)
{
    struct new_unit *unit = wizard.units;

    *unit = (struct new_unit){.name = "web.service",
                              .address = "10.9.0.100",
                              .port = 80,
                              .can_test_page = true,
                              .page_tester = wizard.server};
    wizard.n_units = 1;
    args.page = "/health";
    reports = (struct report[REPORTS_MAX]){
        {ONE, "print_redirect", "10.9.0.100", "redirect http://shop.test/\n"}};
    ck_assert_msg(new_prompt_page(&wizard), "%s", wizard.error.text);
    ck_assert(unit->page_redirects);
    reports = NULL;
}
