/* The options of all commands, as one table. Parsing, help and completion come from it. */
#ifndef BATON_CLI_OPTIONS_H
#define BATON_CLI_OPTIONS_H

#include "baton.h"

enum option_type {
    OPTION_FLAG = 0, /* sets a bool */
    OPTION_TEXT,     /* sets a const char * */
    OPTION_NUMBER,   /* sets an int64_t */
    OPTION_SETTING,  /* adds NAME=VALUE to args.set */
};

/* An option has several rows if it means different things to different commands. */
struct option_row {
    const char *commands; /* their names, with commas between; NULL: every command */
    const char *name;     /* without "--" */
    struct {
        enum option_type type;
        const char *word; /* for help and completion: "FILE", "text|csv"; NULL for a flag */
        size_t offset;    /* in struct args */
        int64_t min, max; /* of a number */
    } value;
    const char *help; /* one line, or several */
};

/* Ends with a row whose name is NULL. */
extern const struct option_row option_rows[];

bool options_apply_to(const struct option_row *row, const char *command);
/* The row of that option for the command, or with `command` NULL for any. NULL if there is none. */
const struct option_row *options_find(const char *command, const char *name);

/* Is the argument after `word` its value? As for getopt_long, a prefix of the name is enough. */
bool options_need_value(const char *word);

/* Reads argv[1] and the following into `args`, and stops at --help. False: `why` says what is
 * wrong. Changes the order of argv, and `args` points into it. */
bool options_parse(
    const char *command, int argc, char **argv, struct args *args, char *why, size_t why_size);

/* Writes `synopsis`, and after it each option of the command that it does not mention. */
void options_format_usage(const char *command, const char *synopsis, char *text, size_t size);
/* Prints the command's own options, or with NULL those of every command, and an empty line. */
void options_print_help(FILE *out, const char *command);

#endif
