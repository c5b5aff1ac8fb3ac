/* Chooses what Baton probes of each unit: a port and its greeting. Also says what
 * the probes will not notice. */
#include "baton/wizard/new.h"

#include "base/names.h"
#include "base/text.h"
#include "engine/known_ports.h"
#include "live/probe/smtp_quit.h"
#include "system/descriptor.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#define LISTEN_S       2     /* time for a greeting, or for a response */
#define GREETING_READS 8     /* in case a server never stops sending */
#define EPHEMERAL_PORT 32768 /* from here up, a UDP socket is usually that of a client */
#define RANK_UNKNOWN   1000  /* of a port whose protocol Baton does not speak */

/* Returns a low number for a port whose probe tells much. */
static int rank_port(int port)
{
    const char *place = known_ports_find("probed", port);

    return place != NULL ? (int)(place - known_ports_list("probed")) : RANK_UNKNOWN;
}

static bool is_protocol_known(const struct wizard *wizard, const struct new_unit *unit)
{
    return rank_port(unit->port) < RANK_UNKNOWN || new_is_in_mail_policy(wizard, unit);
}

/* Returns 0 unless the text is a port number. */
static int parse_port(const char *text)
{
    char *end;
    long port = strtol(text, &end, 10);

    return *end == '\0' && port >= 1 && port <= 65535 ? (int)port : 0;
}

/* Returns a socket whose reads and writes have the timeout too, or -1 with errno set. The last ACK
 * of the handshake is delayed, as in live/probe/tcp_client.c. */
static int connect_to(const char *address, int port, int timeout_s)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST}, *found;
    struct timeval timeout = {timeout_s, 0};
    char service[16];
    int fd, cause;
    bool ok;

    snprintf(service, sizeof service, "%d", port);
    if (getaddrinfo(address, service, &hints, &found) != 0) {
        errno = EINVAL;
        return -1;
    }
    fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ok = fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) == 0 &&
         setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) == 0 &&
         setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &(int){0}, sizeof(int)) == 0 &&
         connect(fd, found->ai_addr, found->ai_addrlen) == 0;
    cause = errno == EINPROGRESS ? ETIMEDOUT : errno;
    if (fd >= 0 && !ok) {
        close(fd);
    }
    freeaddrinfo(found);
    errno = cause;
    return ok ? fd : -1;
}

bool new_can_connect(const char *address, int port, int timeout_s)
{
    int fd = connect_to(address, port, timeout_s);

    if (fd >= 0) { /* The reset precedes that ACK, so the service sees no client. */
        setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger));
    }
    descriptor_close(fd);
    return fd >= 0;
}

bool new_greets_with(const char *address, int port, const char *greeting)
{
    char line[NEW_WORD_SIZE] = "";
    int fd = connect_to(address, port, LISTEN_S);

    if (fd >= 0) {
        recv(fd, line, sizeof line - 1, 0);
        close(fd);
    }
    return strncmp(line, greeting, strlen(greeting)) == 0;
}

/* ---- The port ---- */

/* The controller may have no route to the floating address, which clients use. */
static bool is_port_usable(const struct wizard *wizard, const struct new_unit *unit, int port)
{
    char address[INET6_ADDRSTRLEN];

    new_find_listener(wizard, unit, port, address);
    return new_is_at_floating(wizard, address) || new_can_connect(address, port, LISTEN_S);
}

/* Returns the best port that Baton can reach, else the best of the others, else 0. On the loopback,
 * a port whose protocol Baton does not speak may be for control, unless another unit uses it. */
static int propose_port(const struct wizard *wizard, const struct new_unit *unit, const char *kind)
{
    bool is_loopback = strcmp(kind, "loopback") == 0;
    bool can_test = !is_loopback && new_find_instance(wizard, unit) != NULL;
    json_t *ports = new_list_facts(wizard, unit->name, kind, NEW_REPORTED);
    const char *text;
    int best = 0, best_rank = 0;
    json_t *value;

    json_object_foreach(ports, text, value)
    {
        int port = parse_port(text), rank = rank_port(port);

        if (port == unit->used_port) {
            rank = MIN(rank, RANK_UNKNOWN - 1);
        }
        if ((best != 0 && rank >= best_rank) || (is_loopback && rank == RANK_UNKNOWN)) {
            continue;
        }
        if (can_test && json_object_size(ports) > 1 && !is_port_usable(wizard, unit, port)) {
            rank += RANK_UNKNOWN + 1;
        }
        if (best == 0 || rank < best_rank) {
            best = port;
            best_rank = rank;
        }
    }
    json_decref(ports);
    return best;
}

static bool set_port(struct wizard *wizard, const char *answer)
{
    struct new_unit *unit = wizard->asked;

    unit->port = parse_port(answer);
    unit->is_port_chosen = unit->port != 0 || strcmp(answer, NEW_NONE) == 0;
    return unit->is_port_chosen ||
           new_fail(
               wizard, BATON_INVALID, "%s is not a port: give 1 to 65535, or " NEW_NONE, answer);
}

/* Gives a value of --port to the unit that listens on it, or else to the first that has none. */
static bool assign_port(struct wizard *wizard, const char *port)
{
    wizard->asked = NULL;
    for (struct new_unit *unit = wizard->units; unit < wizard->units + wizard->n_units; unit++) {
        bool listens = new_rate_fact(wizard, unit->name, "listens", port) != NEW_UNREPORTED ||
                       new_rate_fact(wizard, unit->name, "loopback", port) != NEW_UNREPORTED;
        bool is_better = wizard->asked == NULL || listens;

        if (is_better && !unit->is_port_chosen) {
            wizard->asked = unit;
        }
    }
    if (wizard->asked == NULL) {
        return new_fail(
            wizard, BATON_INVALID, "--port %s is one too many: give one for each unit", port);
    }
    return set_port(wizard, port) || new_discard_option(wizard);
}

static bool prompt_port(struct wizard *wizard, struct new_unit *unit)
{
    char text[2 * NEW_WORD_SIZE] = "Which TCP port shall Baton probe?", proposal[16] = NEW_NONE;
    struct question question = {text, "--port", NULL, proposal, proposal, set_port, true};
    const char *kind = new_find_instance(wizard, unit) != NULL ? "listens" : "configured";
    int port;

    if (new_is_in_mail_policy(wizard, unit) && unit->port == 0) {
        unit->port = new_choose_mail_port(wizard, unit);
        return true;
    }
    if (unit->is_port_chosen || strcmp(wizard->args->ports, NEW_NONE) == 0) {
        return true;
    }
    new_show_progress(wizard, "try the ports of %s", unit->name);
    port = propose_port(wizard, unit, kind);
    new_end_progress(wizard);
    if (port == 0) {
        kind = "loopback";
        port = propose_port(wizard, unit, kind);
    }
    if (port != 0 && !new_is_sshd(unit->name)) { /* Baton's own login probes sshd. */
        snprintf(proposal, sizeof proposal, "%d", port);
    }
    if (new_find_instance(wizard, unit) == NULL) {
        fprintf(wizard->out, "%s does not run, so its port can't be tested now.\n", unit->name);
    }
    if (wizard->n_units > 1) {
        snprintf(text, sizeof text, "Which TCP port shall Baton probe for %s?", unit->name);
    }
    wizard->asked = unit;
    if (strcmp(proposal, NEW_NONE) != 0 &&
        new_rate_fact(wizard, unit->name, kind, proposal) < NEW_UNOPPOSED) {
        return new_settle_dispute(wizard, &question, unit->name, kind, "the port");
    }
    return new_get_answer(wizard, &question);
}

/* Reads the rest of a greeting, and ends the session as its protocol demands. */
static void send_goodbye(int fd, const char *greeting)
{
    const char *goodbye = known_ports_goodbye(greeting);
    struct smtp_state state = {0};
    char rest[1024];

    smtp_count_replies(&state, greeting, strlen(greeting));
    for (int i = 0; i < GREETING_READS && goodbye[0] != '\0' && state.replies == 0; i++) {
        ssize_t n = recv(fd, rest, sizeof rest, 0);

        smtp_count_replies(&state, rest, n > 0 ? (size_t)n : 0);
    }
    if (state.replies > 0) {
        send(fd, goodbye, strlen(goodbye), MSG_NOSIGNAL);
    }
}

/* Reads the port's greeting, or else its response to an HTTP request. */
static void read_first_line(const struct new_unit *unit, char line[NEW_WORD_SIZE])
{
    static const char request[] = "HEAD / HTTP/1.0\r\n\r\n";
    int fd = connect_to(unit->address, unit->port, LISTEN_S);

    if (fd < 0) {
        return;
    }
    if (recv(fd, line, NEW_WORD_SIZE - 1, 0) >= 0) {
        send_goodbye(fd, line);
    } else if (send(fd, request, strlen(request), MSG_NOSIGNAL) > 0) {
        recv(fd, line, NEW_WORD_SIZE - 1, 0);
    }
    close(fd);
}

/* Like read_first_line, but on the server: the controller may have no route to the address. */
static void read_line_there(
    struct wizard *wizard, struct new_server *server, const struct new_unit *unit,
    char line[NEW_WORD_SIZE])
{
    char port[16];

    snprintf(port, sizeof port, "%d", unit->port);
    if (new_inspect_server(
            wizard, server, "probe the port", "print_first_line", unit->address, port) &&
        new_get_property(server, "first-line", 0) != NULL) {
        text_copy(line, NEW_WORD_SIZE, new_get_property(server, "first-line", 0));
    }
}

/* Sets the unit's `address`, and its `greeting` or `speaks_http`. Only a standard greeting is used,
 * because any other may differ between servers or versions. An sshd would penalise each reading. */
static void find_protocol(struct wizard *wizard, struct new_unit *unit)
{
    static const char *const greetings[] = {"220", "* OK", "+OK", NULL};
    const struct new_server *server = new_find_instance(wizard, unit);
    char line[NEW_WORD_SIZE] = "";

    new_find_listener(wizard, unit, unit->port, unit->address);
    unit->speaks_http =
        known_ports_find("http", unit->port) != NULL || new_is_https_port(unit->port);
    if (server == NULL || unit->port == 0 || is_protocol_known(wizard, unit)) {
        return;
    }
    if (strcmp(unit->address, server->address) == 0) {
        new_show_progress(wizard, "%s: probe the port", server->host);
        read_first_line(unit, line);
        new_end_progress(wizard);
    } else {
        read_line_there(wizard, &wizard->server[server - wizard->server], unit, line);
    }
    for (int i = 0; greetings[i] != NULL; i++) {
        if (strstr(line, greetings[i]) == line) {
            unit->greeting = greetings[i];
        }
    }
    unit->speaks_http = strstr(line, "HTTP/") == line;
}

bool new_prompt_probes(struct wizard *wizard)
{
    char given[ARGS_LIST_SIZE], *rest;

    text_copy(given, sizeof given, wizard->args->ports);
    for (char *port = strtok_r(given, ", ", &rest); port != NULL;
         port = strtok_r(NULL, ", ", &rest)) {
        if (!assign_port(wizard, port)) {
            return false;
        }
    }
    for (int i = 0; i < wizard->n_units; i++) {
        if (!prompt_port(wizard, &wizard->units[i])) {
            return false;
        }
        find_protocol(wizard, &wizard->units[i]);
    }
    return new_prompt_page(wizard);
}

bool new_settle_probes(struct wizard *wizard)
{
    for (struct new_unit *unit = wizard->units; unit < wizard->units + wizard->n_units; unit++) {
        if (!new_is_in_mail_policy(wizard, unit) && !new_choose_listen(wizard, unit)) {
            return false;
        }
        if (unit->speaks_http && unit->page[0] == '\0' && !is_protocol_known(wizard, unit)) {
            unit->greeting = "HTTP/";
        }
    }
    return true;
}

/* ---- What Baton will not notice ---- */

static void print_unit_limits(const struct wizard *wizard, const struct new_unit *unit)
{
    FILE *out = wizard->out;

    if (unit->page[0] != '\0' && unit->page_redirects) {
        fprintf(
            out, "  - an error on every page: %s only redirects; give its target to --page\n",
            unit->page);
    } else if (unit->page[0] == '\0' && unit->speaks_http && unit->used_port == 0) {
        fprintf(out, "  - an error such as 503 on every page of %s; use --page\n", unit->name);
    }
}

void new_print_unnoticed(const struct wizard *wizard)
{
    fprintf(wizard->out, "Baton will not notice:\n");
    for (int i = 0; !new_is_smartermail(wizard) && i < wizard->n_units; i++) {
        print_unit_limits(wizard, &wizard->units[i]);
    }
    fprintf(
        wizard->out,
        "  - a hang that leaves no client waiting at a socket\n"
        "  - local files that the service writes briefly, unless a drill observes that\n"
        "  - wrong answers, failing logins, or the failure of another service\n\n");
}

/* A UDP service may also reply from the server's own address, which its clients ignore. */
static void print_udp_test(const struct wizard *wizard, const struct new_unit *unit)
{
    json_t *ports = new_list_facts(wizard, unit->name, "udp", NEW_REPORTED), *value;
    char list[NEW_WORD_SIZE] = "";
    const char *port;

    json_object_foreach(ports, port, value)
    {
        if (unit->port == 0 || parse_port(port) < EPHEMERAL_PORT) {
            names_append(list, sizeof list, port);
        }
    }
    if (list[0] != '\0') {
        fprintf(
            wizard->out,
            "%sBaton can't test whether %s answers at the floating address %s on UDP port %s.\n"
            "  do this: use that address from a client, now and after a move. If no reply comes "
            "from it, let the service bind that address.\n",
            unit->port == 0 ? "warning: " : "", unit->name, wizard->floating, list);
    }
    json_decref(ports);
}

void new_print_udp_tests(const struct wizard *wizard)
{
    for (int i = 0; i < wizard->n_units && wizard->floating[0] != '\0'; i++) {
        print_udp_test(wizard, &wizard->units[i]);
    }
}
