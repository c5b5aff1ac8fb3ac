/* Arguments, help, and the choice of a command. */
#include "commands.h"
#include "control/verdict.h"
#include "group/rules.h"

#include <errno.h>
#include <getopt.h>
#include <langinfo.h>
#include <locale.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

const struct option command_options[] = {
    /* clang-format off */
    {"socket", required_argument, NULL, 'S'},
    {"json", no_argument, NULL, 'J'},
    {"help", no_argument, NULL, 'h'},
    {"watch", no_argument, NULL, 'w'},
    {"wait", no_argument, NULL, 'W'},
    {"to", required_argument, NULL, 't'},
    {"force", no_argument, NULL, 'f'},
    {"reason", required_argument, NULL, 'r'},
    {"since", required_argument, NULL, 's'},
    {"limit", required_argument, NULL, 'n'},
    {"observations", no_argument, NULL, 'o'},
    {"follow", no_argument, NULL, 'F'},
    {"journal", required_argument, NULL, 'j'},
    {"format", required_argument, NULL, 'm'},
    {"config", required_argument, NULL, 'c'},
    {"group", required_argument, NULL, 'g'},
    {"lua", required_argument, NULL, 'l'},
    {"set", required_argument, NULL, 'e'},
    {"seed", required_argument, NULL, 'd'},
    {"all", no_argument, NULL, 'a'},
    {"junit", required_argument, NULL, 'x'},
    {"html", required_argument, NULL, 'H'},
    {"faults", required_argument, NULL, 'k'},
    {"depth", required_argument, NULL, 'D'},
    {"seeds", required_argument, NULL, 'N'},
    {"jobs", required_argument, NULL, 'P'},
    {"time", required_argument, NULL, 'T'},
    {"out", required_argument, NULL, 'O'},
    {"until", required_argument, NULL, 'U'},
    {"verbose", no_argument, NULL, 'v'},
    {"strict", no_argument, NULL, 'R'},
    {"dry-run", no_argument, NULL, 'q'},
    {"yes", no_argument, NULL, 'Y'},
    {"undo", no_argument, NULL, 'u'},
    {"clean", no_argument, NULL, 'A'},
    {"servers", required_argument, NULL, '0'},
    {"user", required_argument, NULL, '1'},
    {"ssh-port", required_argument, NULL, '2'},
    {"host-keys", required_argument, NULL, '3'},
    {"password-file", required_argument, NULL, '4'},
    {"unit", required_argument, NULL, '5'},
    {"port", required_argument, NULL, '6'},
    {"address", required_argument, NULL, '7'},
    {"share", required_argument, NULL, '8'},
    {"take-over", no_argument, NULL, '9'},
    {"node", required_argument, NULL, 'i'},
    {"kind", required_argument, NULL, 'K'},
    {"search", required_argument, NULL, 'y'},
    {"probe", required_argument, NULL, 'b'},
    {"role", required_argument, NULL, 'L'},
    {"expires", required_argument, NULL, 'E'},
    {"at", required_argument, NULL, 'z'},
    {"cancel", no_argument, NULL, 'C'},
    {"end", no_argument, NULL, 'Q'},
    {"really", no_argument, NULL, 'Z'},
    {"decisions", no_argument, NULL, 'M'},
    {NULL, 0, NULL, 0},
    /* clang-format on */
};

const char common_help[] = "  --json          print JSON, whose names are stable\n"
                           "  --socket PATH   default: $BATON_SOCKET, else " SOCKET_DEFAULT "\n"
                           "  --help          what it does, with examples\n";

bool command_takes(const struct command *command, int option)
{
    return strchr("SJh", option) != NULL || strchr(command->options, option) != NULL;
}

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
        out, "usage: baton %s%s [ARGUMENTS]\n\n", word != NULL ? word : "COMMAND",
        word != NULL ? " COMMAND" : "");
    for (i = 0; i < n_commands; i++) {
        if (word == NULL || begins(&commands[i], word)) {
            fprintf(out, "  %-13s %s\n", commands[i].name, commands[i].about);
        }
    }
    fprintf(
        out,
        "\nOptions of every command:\n%s\n"
        "Exit codes: 0 done, 1 refused or not true, 2 usage, 3 can't reach batond.\n",
        common_help);
}

static void print_help(const struct command *command)
{
    struct fold fold;

    fprintf(
        fold_open(&fold), "usage: baton %s %s\n\n%c%s%s\n\n%s", command->name, command->arguments,
        command->about[0] - 'a' + 'A', command->about + 1,
        command->about[strlen(command->about) - 1] == '?' ? "" : ".", command->help);
    fold_close(&fold);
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
    return print_error(
        args, BATON_USAGE, "usage", "%s\nusage: baton %s %s\nTry: baton %s --help", what,
        command->name, command->arguments, command->name);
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

/* The options that take a number. */
static const struct number {
    int option;
    int64_t least, most;
    size_t at; /* in struct args, an int64_t */
    const char *wrong;
} numbers[] = {
    {'n', 1, 5000, offsetof(struct args, limit), "--limit takes a number from 1 to 5000"},
    {'d', 0, INT64_MAX, offsetof(struct args, seed), "--seed takes a number from 0 on"},
    {'k', 1, 4, offsetof(struct args, faults), "--faults takes a number from 1 to 4"},
    {'D', 1, 10000, offsetof(struct args, depth), "--depth takes a number from 1 to 10000"},
    {'N', 0, INT64_MAX, offsetof(struct args, seeds), "--seeds takes a number from 0 on"},
    {'2', 1, 65535, offsetof(struct args, ssh_port), "--ssh-port takes a number from 1 to 65535"},
    {'P', 1, 256, offsetof(struct args, jobs), "--jobs takes a number from 1 to 256"},
    {'T', 1, 7 * 24 * 3600, offsetof(struct args, time_s),
     "--time takes seconds, from 1 to a week"},
};

static const struct number *find_number(int option)
{
    size_t i;

    for (i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        if (numbers[i].option == option) {
            return &numbers[i];
        }
    }
    return NULL;
}

static bool take_number(struct args *args, const struct number *number)
{
    char *end;
    long long value;

    errno = 0;
    value = strtoll(optarg, &end, 10);
    if (end == optarg || *end != '\0' || errno != 0 || value < number->least ||
        value > number->most) {
        return false;
    }
    *(int64_t *)((char *)args + number->at) = value;
    return true;
}

static bool take_set(struct args *args)
{
    char *equals = strchr(optarg, '=');

    if (args->n_sets == ARGS_SETS_MAX || equals == NULL || equals == optarg) {
        return false;
    }
    *equals = '\0';
    args->set[args->n_sets].name = optarg;
    args->set[args->n_sets].value = equals + 1;
    args->n_sets++;
    return true;
}

/* The options that take nothing, and those that take any text. */
static const struct plain_option {
    int option;
    size_t at; /* in struct args, a bool or a const char * */
} flags[] =
    {
        {'J', offsetof(struct args, json)},    {'w', offsetof(struct args, watch)},
        {'W', offsetof(struct args, wait)},    {'f', offsetof(struct args, force)},
        {'a', offsetof(struct args, all)},     {'R', offsetof(struct args, strict)},
        {'F', offsetof(struct args, follow)},  {'o', offsetof(struct args, observations)},
        {'q', offsetof(struct args, dry_run)}, {'Y', offsetof(struct args, yes)},
        {'u', offsetof(struct args, undo)},    {'A', offsetof(struct args, clean)},
        {'Q', offsetof(struct args, end)},     {'C', offsetof(struct args, cancel)},
        {'Z', offsetof(struct args, really)},  {'M', offsetof(struct args, decisions)},
        {'v', offsetof(struct args, verbose)}, {'9', offsetof(struct args, take_over)},
},
  texts[] = {
      {'S', offsetof(struct args, socket)},    {'t', offsetof(struct args, to)},
      {'r', offsetof(struct args, reason)},    {'s', offsetof(struct args, since)},
      {'x', offsetof(struct args, junit)},     {'H', offsetof(struct args, html)},
      {'O', offsetof(struct args, out)},       {'U', offsetof(struct args, until)},
      {'j', offsetof(struct args, journal)},   {'m', offsetof(struct args, format)},
      {'c', offsetof(struct args, config)},    {'g', offsetof(struct args, group)},
      {'l', offsetof(struct args, lua)},       {'i', offsetof(struct args, node)},
      {'K', offsetof(struct args, kind)},      {'y', offsetof(struct args, search)},
      {'b', offsetof(struct args, probe)},     {'L', offsetof(struct args, role)},
      {'E', offsetof(struct args, expires)},   {'z', offsetof(struct args, at)},
      {'0', offsetof(struct args, servers)},   {'1', offsetof(struct args, user)},
      {'3', offsetof(struct args, host_keys)}, {'4', offsetof(struct args, password_file)},
      {'5', offsetof(struct args, unit)},      {'6', offsetof(struct args, port)},
      {'7', offsetof(struct args, address)},   {'8', offsetof(struct args, share)},
};

/* One option of this command. False where its value is wrong. */
static bool take_option(struct args *args, int option)
{
    const struct number *number = find_number(option);
    size_t i;

    if (number != NULL) {
        return take_number(args, number);
    }
    for (i = 0; i < sizeof flags / sizeof flags[0]; i++) {
        if (flags[i].option == option) {
            *(bool *)((char *)args + flags[i].at) = true;
            return true;
        }
    }
    for (i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        if (texts[i].option == option) {
            *(const char **)((char *)args + texts[i].at) = optarg;
            return true;
        }
    }
    return take_set(args);
}

/* True where the arguments are good; else `*code` is the exit code and all is said. */
static bool read_args(
    const struct command *command, int argc, char **argv, struct args *args, int *code)
{
    char what[192];
    int option, index = 0;

    opterr = 0;
    while ((option = getopt_long(argc, argv, ":h", command_options, &index)) != -1) {
        if (option == 'h') {
            print_help(command);
            *code = BATON_DONE;
            return false;
        }
        if (option == '?' || option == ':') {
            const char *typed = argv[optind - 1];
            bool given = optopt != 0 && strchr(typed, '=') != NULL; /* "--watch=no" */

            snprintf(
                what, sizeof what, "%.80s: %s", typed,
                option == ':' ? "its value is missing"
                : given       ? "it takes no value"
                              : "there is no such option");
            *code = misused(args, command, what);
            return false;
        }
        if (!command_takes(command, option)) {
            snprintf(
                what, sizeof what, "--%s is not an option of baton %s", command_options[index].name,
                command->name);
            *code = misused(args, command, what);
            return false;
        }
        if (!take_option(args, option)) {
            const struct number *number = find_number(option);

            *code = misused(
                args, command,
                number != NULL ? number->wrong : "--set takes NAME=VALUE, 64 times at most");
            return false;
        }
    }
    args->n_words = argc - optind;
    args->word = argv + optind;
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

/* Is the word behind this option its value? As getopt_long does, a beginning of its name will do.
 */
static bool takes_next_word(const char *word)
{
    const struct option *option, *found = NULL;

    for (option = command_options; word[1] == '-' && option->name != NULL; option++) {
        if (strcmp(option->name, word + 2) == 0 ||
            (found == NULL && strncmp(option->name, word + 2, strlen(word + 2)) == 0)) {
            found = option;
        }
    }
    return found != NULL && found->has_arg == required_argument;
}

/* Options may stand anywhere: the first word from argv[to] on that is no option is put there. */
static void bring_forward(int argc, char **argv, int to)
{
    int at = to;

    while (at < argc && argv[at][0] == '-' && strcmp(argv[at], "--") != 0) {
        at += takes_next_word(argv[at]) ? 2 : 1;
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

    if (args->n_words >= command->words_min || command_takes(command, 'c')) {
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
    struct fold fold;

    print_usage(fold_open(&fold), word);
    fold_close(&fold);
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
    struct args args = {.seed = 1, .faults = 2, .seeds = 1000};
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
        printf("baton %s\n", BATON_VERSION);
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
    if (command->run == command_policy_check) {
        args.faults = 1; /* the short exploration */
    }
    if (!read_args(command, argc - used, argv + used, &args, &code)) {
        /* 2 would be "critical" to who calls it. */
        return command->run == command_check && code == BATON_USAGE ? VERDICT_UNKNOWN : code;
    }
    code = run_command(command, &args);
    return all_is_said(&args) || code != BATON_DONE ? code : BATON_NO;
}
