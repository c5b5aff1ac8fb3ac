/* Arguments, help, and the choice of a command. */
#include "api/status/verdict.h"
#include "commands.h"
#include "engine/group/rules.h"

#include <errno.h>
#include <langinfo.h>
#include <locale.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#define USAGE_MAX 512

bool command_of_group(const struct command *command)
{
    return strncmp(command->arguments + strspn(command->arguments, "["), "GROUP", 5) == 0;
}

/* Is it a command's name, or the first of its two words? */
static bool begins(const struct command *command, const char *word)
{
    size_t len = strlen(word);

    return strncmp(command->name, word, len) == 0 &&
           (command->name[len] == ' ' || command->name[len] == '\0');
}

/* Of all commands, or of those that begin with this word. */
static void print_usage(FILE *out, const char *word)
{
    size_t i;

    fprintf(
        out, "usage: %s %s%s [ARGUMENTS]\n\n", commands_program, word != NULL ? word : "COMMAND",
        word != NULL ? " COMMAND" : "");
    for (i = 0; i < n_commands; i++) {
        if (word == NULL || begins(&commands[i], word)) {
            fprintf(out, "  %-12s  %s\n", commands[i].name, commands[i].about);
        }
    }
    fputs("\nOptions of every command:\n", out);
    options_print_help(out, NULL);
    fputs("Exit codes: 0 done, 1 refused or not true, 2 usage, 3 can't reach batond.\n", out);
}

static void print_help(const struct command *command)
{
    struct wrap fold;
    FILE *out = wrap_open(&fold);
    char usage[USAGE_MAX];

    options_format_usage(command->name, command->arguments, usage, sizeof usage);
    fprintf(
        out, "usage: baton %s %s\n\n%c%s%s\n\n", command->name, usage,
        command->about[0] - 'a' + 'A', command->about + 1,
        command->about[strlen(command->about) - 1] == '?' ? "" : ".");
    if (command->description != NULL) {
        fprintf(out, "%s\n", command->description);
    }
    options_print_help(out, command->name);
    fprintf(
        out, "Example%s:\n%s", strstr(command->examples, "\n ") != NULL ? "s" : "",
        command->examples);
    wrap_close(&fold);
}

/* What nobody could read was not done for whoever asked. A reader that has left has had enough. */
static bool all_is_said(const struct args *args)
{
    errno = 0;
    if ((fflush(stdout) == 0 && ferror(stdout) == 0) || errno == EPIPE) {
        return true;
    }
    print_error(
        args, BATON_NO, "io", "the output could not be written%s%s", errno != 0 ? ": " : "",
        errno != 0 ? strerror(errno) : "");
    return false;
}

static int misused(const struct args *args, const struct command *command, const char *what)
{
    char usage[USAGE_MAX];

    options_format_usage(command->name, command->arguments, usage, sizeof usage);
    return print_error(
        args, BATON_USAGE, "usage", "%s\nusage: baton %s %s\nTry: baton %s --help", what,
        command->name, usage, command->name);
}

static const struct command *find_command(int argc, char **argv, int *used)
{
    char two[64] = "";
    size_t i;

    if (argc > 2) {
        snprintf(two, sizeof two, "%.30s %.30s", argv[1], argv[2]);
    }
    for (i = 0; i < n_commands; i++) {
        if (strcmp(argv[1], commands[i].name) == 0) {
            *used = 1;
            return &commands[i];
        }
        if (strcmp(two, commands[i].name) == 0) {
            *used = 2;
            return &commands[i];
        }
    }
    return NULL;
}

/* True where the arguments are good; else `*code` is the exit code and all is said. */
static bool read_args(
    const struct command *command, int argc, char **argv, struct args *args, int *code)
{
    char what[192];

    if (!options_parse(command->name, argc, argv, args, what, sizeof what)) {
        *code = misused(args, command, what);
        return false;
    }
    if (args->help) {
        print_help(command);
        *code = BATON_DONE;
        return false;
    }
    args->of_group = command_of_group(command);
    if (args->n_words + args->of_group < command->words_min || args->n_words > command->words_max) {
        snprintf(
            what, sizeof what, "baton %s: too %s arguments", command->name,
            args->n_words < command->words_min ? "few" : "many");
        *code = misused(args, command, what);
        return false;
    }
    return true;
}

static void command_prepare(struct args *args)
{
    setlocale(LC_ALL, "");
    if (strcmp(nl_langinfo(CODESET), "UTF-8") != 0) {
        setlocale(LC_CTYPE, "C.UTF-8"); /* what batond says is UTF-8 */
    }
    signal(SIGPIPE, SIG_DFL);
    args->socket = getenv("BATON_SOCKET");
    if (args->socket == NULL || args->socket[0] == '\0') {
        args->socket = SOCKET_DEFAULT;
    }
}

/* Options may stand anywhere: the first word from argv[to] on that is no option is put there. */
static void bring_forward(int argc, char **argv, int to)
{
    int at = to;

    while (at < argc && argv[at][0] == '-' && strcmp(argv[at], "--") != 0) {
        at += options_need_value(argv[at]) ? 2 : 1;
    }
    if (at < argc && argv[at][0] != '-') {
        char *word = argv[at];

        memmove(argv + to + 1, argv + to, (size_t)(at - to) * sizeof argv[0]);
        argv[to] = word;
    }
}

/* Asks batond for its group, if it has only one. `name` has room for GROUP_NAME_MAX bytes. */
static int find_only_group(const struct command *command, const struct args *args, char *name)
{
    json_t *answer;
    const json_t *groups, *group;
    char what[512] = "";
    int code, count;
    size_t i;

    answer = client_ask(args, client_status(NULL), &code);
    if (answer == NULL) {
        return code;
    }
    groups = json_object_get(answer, "groups");
    count = (int)int_at(json_object_get(answer, "controllers"), "groups");
    count = count > 0 ? count : (int)json_array_size(groups);
    snprintf(name, GROUP_NAME_MAX, "%s", text_at(json_array_get(groups, 0), "name"));
    json_array_foreach(groups, i, group)
    {
        if (i < 6) {
            snprintf(
                what + strlen(what), sizeof what - strlen(what), "%s%.63s",
                i == 0 ? "name the group: " : ", ", i < 5 ? text_at(group, "name") : "…");
        }
    }
    json_decref(answer);
    if (count != 1 || name[0] == '\0') {
        return misused(
            args, command, what[0] != '\0' ? what : "name the group: this batond has none");
    }
    if (args->n_words > 0 && strcmp(args->word[0], name) == 0) {
        return misused(args, command, "an argument is missing after the group");
    }
    return BATON_DONE;
}

/* With one group its name may be left out. Commands that read the configuration look there. */
static int run_command(const struct command *command, struct args *args)
{
    char name[GROUP_NAME_MAX], *words[2] = {name, args->n_words > 0 ? args->word[0] : NULL};
    struct args named = *args;
    int code;

    if (args->n_words >= command->words_min || options_find(command->name, "config") != NULL) {
        return command->run(args);
    }
    code = find_only_group(command, args, name);
    named.word = words;
    named.n_words++;
    return code == BATON_DONE ? command->run(&named) : code;
}

/* Errors are JSON then, too, from the first on. */
static bool wants_json(int argc, char **argv)
{
    int i;

    for (i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
        if (strcmp(argv[i], "--json") == 0) {
            return true;
        }
    }
    return false;
}

/* "help status" is "status --help". */
static void turn_help(int argc, char **argv)
{
    static char option[] = "--help";

    if (argc > 2 && strcmp(argv[1], "help") == 0 && argv[2][0] != '-') {
        memmove(argv + 1, argv + 2, (size_t)(argc - 2) * sizeof argv[0]);
        argv[argc - 1] = option;
    }
}

static bool asks_help(const char *word)
{
    return strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0 || strcmp(word, "help") == 0;
}

static int help(const char *word)
{
    struct wrap fold;

    print_usage(wrap_open(&fold), word);
    wrap_close(&fold);
    return BATON_DONE;
}

/* "token" alone, or what no command is called. */
static int no_command(const struct args *args, int argc, char **argv)
{
    const char *second = argc > 2 && argv[2][0] != '-' ? argv[2] : "", *meant;
    bool known = false;
    char typed[64];
    size_t i;

    for (i = 0; i < n_commands; i++) {
        known = known || begins(&commands[i], argv[1]);
    }
    if (known && argc > 2 && asks_help(argv[2])) {
        return help(argv[1]);
    }
    if (known && second[0] == '\0' && !args->json) {
        print_usage(stderr, argv[1]);
        return BATON_USAGE;
    }
    snprintf(typed, sizeof typed, "%.30s%s%.30s", argv[1], second[0] != '\0' ? " " : "", second);
    meant = command_nearest(typed);
    meant = meant != NULL ? meant : command_nearest(argv[1]);
    if (meant != NULL) {
        return print_error(
            args, BATON_USAGE, "usage", "there is no command \"%s\"; did you mean: baton %s",
            known ? typed : argv[1], meant);
    }
    return print_error(
        args, BATON_USAGE, "usage", "there is no command \"%s\"; see: baton %s%s--help",
        known ? typed : argv[1], known ? argv[1] : "", known ? " " : "");
}

int main(int argc, char **argv)
{
    const struct command *command;
    struct args args = {.argv = argv, .seed = 1, .faults = 2, .seeds = 1000};
    int used = 0, code = BATON_USAGE;

    command_prepare(&args);
    if (argc > 1 && strcmp(argv[1], "complete") == 0) { /* for the shells; not among the commands */
        return command_complete(&args, argc - 2, argv + 2);
    }
    bring_forward(argc, argv, 1);
    bring_forward(argc, argv, 2);
    turn_help(argc, argv);
    args.json = wants_json(argc, argv);
    if (argc > 1 && asks_help(argv[1])) {
        return help(NULL);
    }
    if (argc > 1 && strcmp(argv[1], "--version") == 0) {
        printf("%s %s\n", commands_program, BATON_VERSION);
        return BATON_DONE;
    }
    if (argc < 2 || argv[1][0] == '-') {
        print_usage(stderr, NULL);
        return BATON_USAGE;
    }
    command = find_command(argc, argv, &used);
    if (command == NULL) {
        return no_command(&args, argc, argv);
    }
    if (strcmp(command->name, "policy check") == 0) {
        args.faults = 1; /* the short exploration */
    }
    if (!read_args(command, argc - used, argv + used, &args, &code)) {
        /* 2 would be "critical" to who calls it. */
        return strcmp(command->name, "check") == 0 && code == BATON_USAGE ? VERDICT_UNKNOWN : code;
    }
    code = run_command(command, &args);
    return all_is_said(&args) || code != BATON_DONE ? code : BATON_NO;
}
