/* baton fsm: prints the state machine and the decision table that batond uses. */
#include "baton/cli/baton.h"

#include "api/status/fsm_json.h"
#include "engine/fsm/fsm.h"
#include "engine/group/hold.h"
#include "engine/group/knowledge/health/condition.h"
#include "engine/group/tables/decision.h"
#include "system/descriptor.h"
#include "system/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

static char *format_to_string(size_t (*print)(char *, size_t))
{
    size_t size = print(NULL, 0) + 1;
    char *text = malloc(size);

    print(text, size);
    return text;
}

/* Renders the graph as SVG on stdout by piping it through Graphviz's dot. */
static int render_svg(const struct args *args, const char *graph)
{
    char *const argv[] = {(char *)"dot", (char *)"-Tsvg", NULL};
    posix_spawn_file_actions_t actions;
    int pipe_fd[2], status = 0, failed;
    bool written;
    pid_t pid;

    if (pipe2(pipe_fd, O_CLOEXEC) != 0) {
        return print_error(args, BATON_NO, "io", "can't create a pipe: %s", strerror(errno));
    }
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, pipe_fd[0], STDIN_FILENO);
    failed = posix_spawnp(&pid, argv[0], &actions, NULL, argv, environ);
    posix_spawn_file_actions_destroy(&actions);
    close(pipe_fd[0]);
    if (failed != 0) {
        close(pipe_fd[1]);
        return print_error(
            args, BATON_NO, "not-found",
            "svg is drawn by Graphviz, and `dot` can't be run (%s): %s install graphviz, or use "
            "--format dot and draw it elsewhere",
            strerror(failed), spawn_package_manager());
    }
    written = descriptor_write_all(pipe_fd[1], graph, strlen(graph));
    close(pipe_fd[1]);
    if (waitpid(pid, &status, 0) != pid || status != 0 || !written) {
        return print_error(args, BATON_NO, "io", "`dot -Tsvg` failed");
    }
    return BATON_DONE;
}

static void print_table(size_t (*print)(char *buffer, size_t size))
{
    char *text = format_to_string(print);

    fputs(text, stdout);
    free(text);
}

static json_t *table_to_json(const struct args *args)
{
    if (args->holds) {
        return fsm_json_holds();
    }
    if (args->conditions) {
        return fsm_json_conditions();
    }
    return args->decisions ? fsm_json_decisions() : fsm_json_transitions();
}

int command_fsm(const struct args *args)
{
    const char *format = args->format == NULL ? "text" : args->format;
    bool is_graph = strcmp(format, "dot") == 0 || strcmp(format, "svg") == 0;
    bool names_table = args->conditions || args->decisions || args->holds;
    int code = BATON_DONE;

    if (args->json) {
        print_owned_json(table_to_json(args));
    } else if (!is_graph && strcmp(format, "text") != 0) {
        code = print_error(
            args, BATON_USAGE, "usage", "--format %s: must be text, dot or svg", format);
    } else if (names_table && is_graph) {
        code = print_error(
            args, BATON_USAGE, "usage",
            "that option prints a table, not a graph: use text or --json");
    } else if (args->holds) {
        print_table(holds_print_text);
    } else if (names_table) {
        print_table(args->conditions ? condition_print_text : decision_print_text);
    } else if (strcmp(format, "svg") == 0) {
        char *dot = format_to_string(fsm_print_dot);

        code = render_svg(args, dot);
        free(dot);
    } else if (is_graph) {
        print_table(fsm_print_dot);
    } else {
        print_table(fsm_print_text);
        putchar('\n');
        print_table(condition_print_text);
    }
    return code;
}
