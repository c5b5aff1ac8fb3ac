/* The questions of `baton new`. A flag's value and a typed answer go through the same function. */
#include "new.h"

#include "base/names.h"
#include "base/text.h"

#include <netdb.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#define ALNUM "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

/* ---- The terminal ------------------------------------------------------------------------ */

bool new_can_ask(const struct wizard *wizard)
{
    return !wizard->args->json && isatty(STDIN_FILENO) == 1;
}

/* Signals are let in only while it waits: one that came just before a read would be slept over. */
static bool wait_for_line(void)
{
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    sigset_t all, before;
    bool typed;

    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &before);
    typed = !new_stopped && ppoll(&input, 1, NULL, &before) > 0;
    sigprocmask(SIG_SETMASK, &before, NULL);
    return typed;
}

static bool read_answer(struct wizard *wizard, char *line, size_t size)
{
    ssize_t got;

    fflush(wizard->out);
    got = wait_for_line() ? read(STDIN_FILENO, line, size - 1) : -1; /* One line at a time. */
    if (got <= 0) {
        fputc('\n', wizard->out);
        return new_fail(wizard, BATON_REFUSED, "the input ended before the answer");
    }
    line[got] = '\0';
    line[strcspn(line, "\r\n")] = '\0';
    return true;
}

static bool needs_flag(struct wizard *wizard, const char *question, const char *flag)
{
    return new_fail(
        wizard, BATON_INVALID, "%s Answer with %s, or run baton new on a terminal", question, flag);
}

bool new_ask_yes(struct wizard *wizard, const char *question, const char *flag)
{
    char line[NEW_WORD_SIZE];

    if (!new_can_ask(wizard)) {
        return needs_flag(wizard, question, flag);
    }
    fprintf(wizard->out, "%s [y/N] ", question);
    return read_answer(wizard, line, sizeof line) &&
           (strcasecmp(line, "y") == 0 || strcasecmp(line, "yes") == 0 ||
            new_fail(wizard, BATON_REFUSED, "the answer was no"));
}

char *new_ask_password(struct wizard *wizard, const char *question)
{
    struct termios before, hidden;
    char line[1024];
    bool ok;

    tcgetattr(STDIN_FILENO, &before);
    hidden = before;
    hidden.c_lflag = (hidden.c_lflag & ~(tcflag_t)ECHO) | ECHONL;
    tcsetattr(STDIN_FILENO, TCSANOW, &hidden);
    fprintf(wizard->out, "%s: ", question);
    ok = read_answer(wizard, line, sizeof line);
    tcsetattr(STDIN_FILENO, TCSANOW, &before);
    return ok ? strdup(line) : NULL;
}

struct question {
    const char *text, *flag;
    const char *given;      /* By the flag, or NULL. */
    const char *suggestion; /* What Enter answers, or NULL. */
    const char *fallback;   /* With --yes, or without a terminal. NULL: nothing is guessed. */
    bool (*take)(struct wizard *wizard, const char *answer);
};

/* A person whose answer is wrong hears why, and is asked again. */
static bool ask_question(struct wizard *wizard, const struct question *question)
{
    char line[4096];

    if (question->given != NULL) {
        return question->take(wizard, question->given);
    }
    if (question->fallback != NULL && (wizard->args->yes || !new_can_ask(wizard))) {
        return question->take(wizard, question->fallback);
    }
    if (!new_can_ask(wizard)) {
        return needs_flag(wizard, question->text, question->flag);
    }
    for (;;) {
        char *answer;
        size_t len;

        fprintf(wizard->out, "%s ", question->text);
        if (question->suggestion != NULL) {
            fprintf(wizard->out, "[%s] ", question->suggestion);
        }
        if (!read_answer(wizard, line, sizeof line)) {
            return false;
        }
        answer = line + strspn(line, " ");
        for (len = strlen(answer); len > 0 && answer[len - 1] == ' '; len--) {
            answer[len - 1] = '\0';
        }
        if (len == 0 && question->suggestion == NULL) {
            continue;
        }
        if (question->take(wizard, len > 0 ? answer : question->suggestion)) {
            return true;
        }
        fprintf(wizard->out, "%s\n", wizard->error.text);
    }
}

/* It begins with a letter or a digit, so no program takes it for an option. */
static bool is_word(const char *text, const char *allowed, size_t size)
{
    return text[0] != '\0' && strchr(ALNUM, text[0]) != NULL && strlen(text) < size &&
           text[strspn(text, allowed)] == '\0';
}

/* ---- Servers ----------------------------------------------------------------------------- */

static bool add_server(struct wizard *wizard, const char *host)
{
    struct new_server *server = &wizard->server[wizard->n_servers];
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found;
    int err;

    if (wizard->n_servers == SITE_NODES_MAX) {
        return new_fail(wizard, BATON_INVALID, "a group has %d servers at most", SITE_NODES_MAX);
    }
    if (!is_word(host, ALNUM ".-_:", sizeof server->host)) {
        return new_fail(
            wizard, BATON_INVALID,
            "%s is not a host name or address; give the user name separately", host);
    }
    err = getaddrinfo(host, NULL, &hints, &found);
    if (err != 0) {
        return new_fail(
            wizard, BATON_INVALID, "%s: %s. Give the server's IP address", host, gai_strerror(err));
    }
    getnameinfo(
        found->ai_addr, found->ai_addrlen, server->address, sizeof server->address, NULL, 0,
        NI_NUMERICHOST);
    freeaddrinfo(found);
    text_copy(server->host, sizeof server->host, host);
    wizard->n_servers++;
    return true;
}

static bool take_servers(struct wizard *wizard, const char *answer)
{
    char *list = strdup(answer), *rest, *host = strtok_r(list, ", ", &rest);

    wizard->n_servers = 0;
    while (host != NULL && add_server(wizard, host)) {
        host = strtok_r(NULL, ", ", &rest);
    }
    free(list);
    return host == NULL &&
           (wizard->n_servers >= 2 ||
            new_fail(wizard, BATON_INVALID, "name two servers or more, like 10.9.0.1,10.9.0.2"));
}

static bool check_user(struct wizard *wizard, const char *name)
{
    return (wizard->on_windows ? name[0] != '\0' && strlen(name) < NEW_WORD_SIZE
                               : is_word(name, ALNUM ".-_@\\", NEW_WORD_SIZE)) ||
           new_fail(wizard, BATON_INVALID, "%s is not a user name", name);
}

static bool take_user(struct wizard *wizard, const char *answer)
{
    text_copy(wizard->user, sizeof wizard->user, answer);
    return check_user(wizard, answer);
}

/* malloc'd; NULL with an error. */
static char *ask_windows_password(struct wizard *wizard, const char *user, const char *flag)
{
    char question[2 * NEW_WORD_SIZE];

    snprintf(question, sizeof question, "Password of %s%s", user, new_can_ask(wizard) ? "" : "?");
    if (new_can_ask(wizard)) {
        return new_ask_password(wizard, question);
    }
    needs_flag(wizard, question, flag);
    return NULL;
}

/* A node is named as the server calls itself. Clones often share a name; then it is numbered. */
static bool meet_server(struct wizard *wizard, struct new_server *server)
{
    const struct new_server *other;
    const char *name;

    if (wizard->on_windows) {
        fprintf(wizard->out, "Looking at %s.\n", server->host);
    }
    if ((!wizard->on_windows && !(new_trust_host(wizard, server) && new_log_in(wizard, server))) ||
        !new_look_at_server(wizard, server)) {
        return false;
    }
    name = new_fact(server, "name", 0);
    name = name != NULL && is_word(name, ALNUM "-_", sizeof server->name - 4) ? name : "server";
    text_copy(server->name, sizeof server->name, name);
    for (other = wizard->server; other < server; other++) {
        if (new_has_ip(server, other->address) || strcmp(server->address, other->address) == 0) {
            return new_fail(
                wizard, BATON_INVALID, "%s and %s are the same machine. Name each server once",
                other->host, server->host);
        }
        if (strcmp(other->name, name) == 0) {
            snprintf(
                server->name, sizeof server->name, "%s.%d", name,
                (int)(server - wizard->server) + 1);
        }
    }
    return true;
}

static bool ask_servers(struct wizard *wizard)
{
    const char *user = getenv("SUDO_USER") != NULL ? getenv("SUDO_USER") : "root";
    struct question servers = {
        "Which servers, the preferred one first?",
        "--servers",
        wizard->args->servers,
        NULL,
        NULL,
        take_servers};
    struct question login = {"Log in as whom (root, or a user with sudo)?",
                             "--user",
                             wizard->args->user,
                             user,
                             user,
                             take_user};
    bool ok = ask_question(wizard, &servers);
    int i;

    wizard->on_windows = ok && new_has_winrm(wizard);
    if (wizard->on_windows) {
        login.text = "These are Windows servers. As which administrator shall Baton log in?";
        login.suggestion = login.fallback = NULL;
    }
    ok = ok && ask_question(wizard, &login);
    if (ok && wizard->on_windows && wizard->password == NULL) {
        wizard->password = ask_windows_password(wizard, wizard->user, "--password-file");
        ok = wizard->password != NULL;
    }
    for (i = 0; ok && i < wizard->n_servers; i++) {
        ok = meet_server(wizard, &wizard->server[i]);
    }
    return ok;
}

/* ---- The shape --------------------------------------------------------------------------- */

static bool take_shape(struct wizard *wizard, const char *answer)
{
    static const char *const names[] = {
        [NEW_SHARE] = "share", [NEW_DISK] = "disk", [NEW_PROXY] = "proxy"};
    const struct args *args = wizard->args;

    for (wizard->shape = NEW_SHARE; strcmp(answer, names[wizard->shape]) != 0; wizard->shape++) {
        if (wizard->shape == NEW_PROXY) {
            return new_fail(
                wizard, BATON_INVALID, "%s is not a shape: give share, disk or proxy", answer);
        }
    }
    if (wizard->shape != NEW_DISK && (args->device != NULL || args->directory != NULL)) {
        return new_fail(wizard, BATON_INVALID, "--device and --directory need the shape disk");
    }
    return wizard->shape == NEW_SHARE || args->share == NULL ||
           strcmp(args->share, NEW_NONE) == 0 ||
           new_fail(wizard, BATON_INVALID, "--share needs the shape share");
}

/* An option of one shape answers this question too. */
static bool ask_shape(struct wizard *wizard)
{
    const struct args *args = wizard->args;
    const char *implied = args->device != NULL ? "disk" : args->share != NULL ? "share" : NULL;
    struct question shape = {"Which shape?", "--shape", args->shape != NULL ? args->shape : implied,
                             "share",        "share",   take_shape};

    if (wizard->on_windows) {
        return take_shape(wizard, shape.given != NULL ? shape.given : "share") &&
               (wizard->shape == NEW_SHARE ||
                new_fail(wizard, BATON_INVALID, "on Windows the only shape is share"));
    }
    if (shape.given == NULL && !args->yes && new_can_ask(wizard)) {
        fprintf(
            wizard->out, "Baton guards these shapes:\n"
                         "  share  a service whose data are in a directory that all servers mount\n"
                         "  disk   a service on a disk that moves with it: a SAN, LVM or DRBD\n"
                         "  proxy  an address in front of a proxy that runs on all servers\n");
    }
    return ask_question(wizard, &shape);
}

/* ---- The service ------------------------------------------------------------------------- */

/* In <resources>, or in a setting of its policy. */
static bool names_unit(const struct config_group *group, const char *unit)
{
    for (int i = 0; i < group->n_resources; i++) {
        const char *name = site_attribute(&group->resource[i], "name");

        if (name != NULL && strcmp(name, unit) == 0) {
            return true;
        }
    }
    for (int i = 0; i < group->n_params; i++) {
        if (strcmp(group->param[i].value, unit) == 0) {
            return true;
        }
    }
    return strcmp(unit, "MailService") == 0 && group->policy_file != NULL &&
           strstr(group->policy_file, "smartermail") != NULL;
}

/* Two groups would start one unit on two servers. */
static bool is_unguarded(struct wizard *wizard, const struct new_server *server)
{
    for (int i = 0; wizard->existing != NULL && i < wizard->existing->n_groups; i++) {
        const struct config_group *group = &wizard->existing->group[i];

        for (int j = 0; j < group->n_nodes; j++) {
            if (names_unit(group, wizard->unit) && new_has_ip(server, group->node[j].address)) {
                return new_fail(
                    wizard, BATON_REFUSED, "the group %s guards %s on %s already; see %s",
                    group->name, wizard->unit, server->name, wizard->file);
            }
        }
    }
    return true;
}

static bool take_unit(struct wizard *wizard, const char *answer)
{
    int i;

    if (!is_word(
            answer, wizard->on_windows ? ALNUM ".-_$#() " : ALNUM ".-_@:\\", sizeof wizard->unit)) {
        return new_fail(
            wizard, BATON_INVALID, "%s is not the name of a %s", answer,
            wizard->on_windows ? "Windows service" : "systemd unit");
    }
    for (i = 0; i < wizard->n_servers; i++) {
        struct new_server *server = &wizard->server[i];

        if (!new_look_at_unit(wizard, server, i == 0 ? answer : wizard->unit)) {
            return false;
        }
        if (!new_has_fact(server, "LoadState", "loaded") || new_fact(server, "Id", 0) == NULL) {
            return new_fail(
                wizard, BATON_REFUSED,
                wizard->on_windows
                    ? "%s has no service %s. Install it on all servers"
                    : "%s has no unit %s, or it is masked. Install it on all servers",
                server->name, answer);
        }
        if (new_has_fact(server, "hollow", "yes")) {
            return new_fail(
                wizard, BATON_REFUSED,
                "%s only starts other units, and stays active when they die. Name one of those; "
                "on %s: systemctl list-units --all '%.*s@*'",
                answer, server->name, (int)strcspn(answer, "."), answer);
        }
        if (i == 0) { /* An alias, like redis.service, vanishes when the unit is disabled. */
            text_copy(wizard->unit, sizeof wizard->unit, new_fact(server, "Id", 0));
        }
        server->runs = !new_has_fact(server, "ActiveState", "inactive") &&
                       !new_has_fact(server, "ActiveState", "failed");
        server->enabled = new_has_fact(server, "UnitFileState", "enabled");
        if (!is_unguarded(wizard, server)) {
            return false;
        }
    }
    return true;
}

/* Prints the facts of a kind that at least `least` servers have. Returns the first, or NULL. */
static const char *show_found(struct wizard *wizard, const char *kind, int least, const char *title)
{
    json_t *counts = json_object();
    const char *fact, *first = NULL;
    char list[1024] = "";
    size_t j;
    int i, k;

    for (i = 0; i < wizard->n_servers; i++) {
        for (j = 0; (fact = new_fact(&wizard->server[i], kind, j)) != NULL; j++) {
            int count = 0;

            for (k = 0; k < wizard->n_servers; k++) {
                count += new_has_fact(&wizard->server[k], kind, fact);
            }
            if (count >= least && json_object_get(counts, fact) == NULL) {
                json_object_set_new(counts, fact, json_true());
                names_append(list, sizeof list, fact);
                first = first != NULL ? first : fact;
            }
        }
    }
    if (first != NULL) {
        fprintf(wizard->out, "%s: %s\n", title, list);
    }
    json_decref(counts);
    return first;
}

static bool take_port(struct wizard *wizard, const char *answer)
{
    char *end;
    long port = strtol(answer, &end, 10);

    wizard->port = (int)port;
    return strcmp(answer, NEW_NONE) == 0 || (*end == '\0' && port >= 1 && port <= 65535) ||
           new_fail(
               wizard, BATON_INVALID, "%s is not a port: give 1 to 65535, or " NEW_NONE, answer);
}

/* NULL if no server has a fact of that kind about the unit. */
static const char *port_of_unit(const struct wizard *wizard, const char *kind)
{
    size_t j, len = strlen(wizard->unit);
    const char *fact;
    int i;

    for (i = 0; i < wizard->n_servers; i++) {
        for (j = 0; (fact = new_fact(&wizard->server[i], kind, j)) != NULL; j++) {
            if (strncmp(fact, wizard->unit, len) == 0 && fact[len] == ' ') {
                return fact + len + 1;
            }
        }
    }
    return NULL;
}

static bool ask_service(struct wizard *wizard)
{
    struct question unit = {"Which service?", "--unit", wizard->args->unit, .take = take_unit};

    if (unit.given == NULL) {
        unit.suggestion = show_found(wizard, "unit", 1, "Services found");
        unit.fallback = new_fact(wizard->server, "smartermail", 0);
    }
    if (!ask_question(wizard, &unit)) {
        return false;
    }
    if (new_is_smartermail(wizard)) {
        new_print_smartermail(wizard);
    }
    return true;
}

static bool ask_port(struct wizard *wizard)
{
    struct question port = {
        "Which TCP port shall Baton probe?", "--port", wizard->args->port, .take = take_port};

    port.suggestion = port_of_unit(wizard, "listens");
    port.suggestion = port.suggestion != NULL ? port.suggestion : port_of_unit(wizard, "usual");
    port.suggestion = port.fallback = port.suggestion != NULL ? port.suggestion : NEW_NONE;
    return ask_question(wizard, &port);
}

/* ---- The rest ---------------------------------------------------------------------------- */

static bool take_share(struct wizard *wizard, const char *answer)
{
    int i;

    wizard->share[0] = '\0';
    wizard->share_mounted = true;
    if (strcmp(answer, NEW_NONE) == 0) {
        return true;
    }
    if (answer[0] != '/' || strlen(answer) >= sizeof wizard->share) {
        return new_fail(
            wizard, BATON_INVALID, "%s is not an absolute path, like /srv/shared", answer);
    }
    for (i = 0; i < wizard->n_servers; i++) {
        if (!new_look_at_share(wizard, &wizard->server[i], answer)) {
            return false;
        }
        wizard->share_mounted =
            wizard->share_mounted && new_has_fact(&wizard->server[i], "mounted", "yes");
    }
    text_copy(wizard->share, sizeof wizard->share, answer);
    return true;
}

/* Preflight tries it later, because that needs the share's login. */
static bool take_windows_share(struct wizard *wizard, const char *answer)
{
    const char *name = strncmp(answer, "\\\\", 2) == 0 ? strchr(answer + 2, '\\') : NULL;

    wizard->share_mounted = true;
    if (strcmp(answer, NEW_NONE) == 0 && !new_has_policy(wizard)) {
        return true;
    }
    if (name == NULL || name[1] == '\0' || strlen(answer) >= sizeof wizard->share) {
        return new_fail(
            wizard, BATON_INVALID, "%s is not a share, like \\\\NAS01\\SmarterMail", answer);
    }
    text_copy(wizard->share, sizeof wizard->share, answer);
    return true;
}

static bool take_share_user(struct wizard *wizard, const char *answer)
{
    static const char flag[] = "--share-password-file";
    const char *file = wizard->args->share_password_file;

    text_copy(wizard->share_user, sizeof wizard->share_user, answer);
    if (!check_user(wizard, answer)) {
        return false;
    }
    if (file == NULL && strcasecmp(answer, wizard->user) == 0) {
        return true;
    }
    wizard->share_password = file != NULL ? new_read_password_file(wizard, flag, file)
                                          : ask_windows_password(wizard, answer, flag);
    return wizard->share_password != NULL;
}

/* Windows passes no remote login on to a third machine, so the share needs a login of its own. */
static bool ask_windows_share(struct wizard *wizard)
{
    struct question share = {
        "Which share holds its data?", "--share", wizard->args->share, .take = take_windows_share};
    struct question user = {
        "Which account may write to that share?",
        "--share-user",
        wizard->args->share_user,
        wizard->user,
        wizard->user,
        take_share_user};

    share.suggestion = show_found(wizard, "share", 1, "SmarterMail's failover settings name");
    if (share.suggestion == NULL && !new_has_policy(wizard)) {
        share.suggestion = NEW_NONE;
    }
    share.fallback = share.suggestion;
    return ask_question(wizard, &share) &&
           (wizard->share[0] == '\0' || ask_question(wizard, &user));
}

static bool ask_share(struct wizard *wizard)
{
    struct question share = {
        "Which shared directory holds its data?",
        "--share",
        wizard->args->share,
        NULL,
        NEW_NONE,
        take_share};

    if (share.given == NULL) {
        share.suggestion = show_found(wizard, "mount", wizard->n_servers, "Mounted on all servers");
        share.suggestion = share.suggestion != NULL ? share.suggestion : NEW_NONE;
    }
    return ask_question(wizard, &share);
}

static bool ask_disk(struct wizard *wizard)
{
    struct question device = {
        "Which device holds its data?", "--device", wizard->args->device, .take = new_take_device};
    struct question directory = {
        "On which directory is it mounted?", "--directory", wizard->args->directory,
        .take = new_take_directory};

    if (device.given == NULL) {
        device.suggestion = show_found(wizard, "disk", wizard->n_servers, "Disks of all servers");
    }
    if (!ask_question(wizard, &device)) {
        return false;
    }
    directory.suggestion = directory.fallback = new_disk_fact(wizard, "target");
    return ask_question(wizard, &directory);
}

/* Each of these fences has a price, so neither Enter nor --yes turns it on. */
static bool ask_fence(struct wizard *wizard)
{
    struct question fence = {
        wizard->shape == NEW_PROXY ? "Turn the ARP fence on (y or n)?"
                                   : "Turn self-fencing on (y or n)?",
        "--fence",
        wizard->args->fence,
        "n",
        NEW_NONE,
        new_take_fence};
    bool offered = false;

    return (fence.given == NULL || new_take_fence(wizard, fence.given)) &&
           new_offer_fence(wizard, &offered) && (!offered || ask_question(wizard, &fence));
}

static bool take_group(struct wizard *wizard, const char *answer)
{
    text_copy(wizard->group, sizeof wizard->group, answer);
    if (!is_word(answer, ALNUM ".-_", sizeof wizard->group)) {
        return new_fail(
            wizard, BATON_INVALID, "%s is not a valid group name: use letters, digits, . - and _",
            answer);
    }
    return wizard->existing == NULL ||
           names_find(NAMES_OF(wizard->existing->group, wizard->existing->n_groups), answer) < 0 ||
           new_fail(
               wizard, BATON_REFUSED, "%s has a group %s. Take another name", wizard->file, answer);
}

/* The address of the only NLB cluster needs no answer. */
static bool ask_address(struct wizard *wizard)
{
    struct question address = {
        "Which floating address shall clients use (a free one, or none)?", "--address",
        wizard->args->address, .take = new_take_address};
    const char *cluster = show_found(wizard, "cluster", 1, "NLB clusters and their interfaces");
    char ip[INET6_ADDRSTRLEN];

    if (cluster != NULL) {
        snprintf(ip, sizeof ip, "%.*s", (int)strcspn(cluster, "/"), cluster);
        address.text = "Which address shall clients use?";
        address.suggestion = ip;
        address.fallback = new_fact(wizard->server, "cluster", 1) == NULL ? ip : NULL;
    } else if (address.given == NULL) {
        show_found(wizard, "address", 1, "Addresses of the servers");
        address.suggestion = show_found(wizard, "secondary", 1, "May be floating already");
    }
    return ask_question(wizard, &address);
}

/* On Windows the address decides whether SmarterMail's policy probes the ports. */
static bool ask_resources(struct wizard *wizard)
{
    if (wizard->on_windows) {
        return ask_address(wizard) && (new_has_policy(wizard) || ask_port(wizard)) &&
               ask_windows_share(wizard);
    }
    return ask_port(wizard) && ask_address(wizard) &&
           (wizard->shape != NEW_SHARE || ask_share(wizard)) &&
           (wizard->shape != NEW_DISK || ask_disk(wizard));
}

bool new_ask_all(struct wizard *wizard)
{
    char name[sizeof wizard->group] = "mail";
    struct question group = {
        "Name of the group?", "GROUP", args_group(wizard->args), name, name, take_group};

    if (!ask_servers(wizard) || !ask_shape(wizard) || !ask_service(wizard) ||
        !ask_resources(wizard)) {
        return false;
    }
    if (!new_is_smartermail(wizard)) {
        snprintf(name, sizeof name, "%.*s", (int)strspn(wizard->unit, ALNUM "-_"), wizard->unit);
    }
    return ask_fence(wizard) && ask_question(wizard, &group);
}
