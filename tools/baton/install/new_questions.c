/* The questions of `baton new`. The same code validates option values and typed answers. */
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

/* ---- Prompts on the terminal ---- */

bool new_can_prompt(const struct wizard *wizard)
{
    return !wizard->args->json && isatty(STDIN_FILENO) == 1;
}

/* Waits for input. Signals are unblocked only inside ppoll, so that none is missed. */
static bool wait_for_input(void)
{
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    sigset_t all, before;
    bool typed;

    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &before);
    typed = !new_interrupted && ppoll(&input, 1, NULL, &before) > 0;
    sigprocmask(SIG_SETMASK, &before, NULL);
    return typed;
}

static bool read_answer(struct wizard *wizard, char *line, size_t size)
{
    ssize_t got;

    fflush(wizard->out);
    got = wait_for_input() ? read(STDIN_FILENO, line, size - 1) : -1;
    if (got <= 0) {
        fputc('\n', wizard->out);
        return new_fail(wizard, BATON_REFUSED, "the input ended before the question was answered");
    }
    line[got] = '\0';
    line[strcspn(line, "\r\n")] = '\0';
    return true;
}

static bool report_missing_option(struct wizard *wizard, const char *question, const char *flag)
{
    return new_fail(
        wizard, BATON_INVALID, "%s Answer with %s, or run baton new on a terminal", question, flag);
}

bool new_prompt_yes_no(struct wizard *wizard, const char *question, const char *flag)
{
    char line[NEW_WORD_SIZE];

    if (!new_can_prompt(wizard)) {
        return report_missing_option(wizard, question, flag);
    }
    fprintf(wizard->out, "%s [y/N] ", question);
    return read_answer(wizard, line, sizeof line) &&
           (strcasecmp(line, "y") == 0 || strcasecmp(line, "yes") == 0 ||
            new_fail(wizard, BATON_REFUSED, "the answer was no"));
}

char *new_prompt_password(struct wizard *wizard, const char *question)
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
    const char *given;      /* The value of the option, or NULL. */
    const char *suggestion; /* The default if only Enter is pressed, or NULL. */
    const char *fallback;   /* The default with --yes or without a terminal; NULL: none. */
    bool (*set)(struct wizard *wizard, const char *answer);
};

/* Gets the answer from the option, the default or a prompt; prompts again after invalid input. */
static bool get_answer(struct wizard *wizard, const struct question *question)
{
    char line[4096];

    if (question->given != NULL) {
        return question->set(wizard, question->given);
    }
    if (question->fallback != NULL && (wizard->args->yes || !new_can_prompt(wizard))) {
        return question->set(wizard, question->fallback);
    }
    if (!new_can_prompt(wizard)) {
        return report_missing_option(wizard, question->text, question->flag);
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
        if (question->set(wizard, len > 0 ? answer : question->suggestion)) {
            return true;
        }
        fprintf(wizard->out, "%s\n", wizard->error.text);
    }
}

/* Checks the length and characters of a name. The first must be a letter or digit, so that no
 * program mistakes the name for an option. */
static bool is_valid_name(const char *text, const char *allowed, size_t size)
{
    return text[0] != '\0' && strchr(ALNUM, text[0]) != NULL && strlen(text) < size &&
           text[strspn(text, allowed)] == '\0';
}

/* ---- Questions about the servers ---- */

static bool add_server(struct wizard *wizard, const char *host)
{
    struct new_server *server = &wizard->server[wizard->n_servers];
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found;
    int err;

    if (wizard->n_servers == SITE_NODES_MAX) {
        return new_fail(wizard, BATON_INVALID, "a group has %d servers at most", SITE_NODES_MAX);
    }
    if (!is_valid_name(host, ALNUM ".-_:", sizeof server->host)) {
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

static bool set_servers(struct wizard *wizard, const char *answer)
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

static bool check_user_name(struct wizard *wizard, const char *name)
{
    return (wizard->on_windows ? name[0] != '\0' && strlen(name) < NEW_WORD_SIZE
                               : is_valid_name(name, ALNUM ".-_@\\", NEW_WORD_SIZE)) ||
           new_fail(wizard, BATON_INVALID, "%s is not a user name", name);
}

static bool set_login_user(struct wizard *wizard, const char *answer)
{
    text_copy(wizard->user, sizeof wizard->user, answer);
    return check_user_name(wizard, answer);
}

/* Prompts for a password and returns it malloc'd. On failure, sets the error and returns NULL. */
static char *prompt_windows_password(struct wizard *wizard, const char *user, const char *flag)
{
    char question[2 * NEW_WORD_SIZE];

    snprintf(
        question, sizeof question, "Password of %s%s", user, new_can_prompt(wizard) ? "" : "?");
    if (new_can_prompt(wizard)) {
        return new_prompt_password(wizard, question);
    }
    report_missing_option(wizard, question, flag);
    return NULL;
}

/* Logs in to a server, inspects it, and names the node after its host name. Cloned servers often
 * share a host name, so a duplicate gets a number. */
static bool connect_server(struct wizard *wizard, struct new_server *server)
{
    const struct new_server *other;
    const char *name;

    if (wizard->on_windows) {
        fprintf(wizard->out, "Inspecting %s.\n", server->host);
    }
    server->facts = json_object();
    if ((!wizard->on_windows &&
         !(new_verify_host_key(wizard, server) && new_ssh_log_in(wizard, server))) ||
        !new_inspect_server(wizard, server, "list the services", "print_server_facts", "", "")) {
        return false;
    }
    name = new_get_property(server, "name", 0);
    name =
        name != NULL && is_valid_name(name, ALNUM "-_", sizeof server->name - 4) ? name : "server";
    text_copy(server->name, sizeof server->name, name);
    for (other = wizard->server; other < server; other++) {
        if (new_server_has_ip(server, other->address) ||
            strcmp(server->address, other->address) == 0) {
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

static bool prompt_servers(struct wizard *wizard)
{
    const char *user = getenv("SUDO_USER") != NULL ? getenv("SUDO_USER") : "root";
    struct question servers = {
        "Which servers, the preferred one first?",
        "--servers",
        wizard->args->servers,
        NULL,
        NULL,
        set_servers};
    struct question login = {
        "Log in as whom (root, or a user with sudo)?",
        "--user",
        wizard->args->user,
        user,
        user,
        set_login_user};
    bool ok = get_answer(wizard, &servers);
    int i;

    wizard->on_windows = ok && new_detect_winrm(wizard);
    if (wizard->on_windows) {
        login.text = "These are Windows servers. As which administrator shall Baton log in?";
        login.suggestion = login.fallback = NULL;
    }
    ok = ok && get_answer(wizard, &login);
    if (ok && wizard->on_windows && wizard->password == NULL) {
        wizard->password = prompt_windows_password(wizard, wizard->user, "--password-file");
        ok = wizard->password != NULL;
    }
    for (i = 0; ok && i < wizard->n_servers; i++) {
        ok = connect_server(wizard, &wizard->server[i]);
    }
    return ok;
}

/* ---- The question about the shape of the service ---- */

static bool set_shape(struct wizard *wizard, const char *answer)
{
    static const char *const names[] = {
        [NEW_SHARE] = "share", [NEW_DISK] = "disk", [NEW_PROXY] = "proxy"};
    const struct args *args = wizard->args;

    for (wizard->shape = NEW_SHARE; strcmp(answer, names[wizard->shape]) != 0; wizard->shape++) {
        if (wizard->shape == NEW_PROXY) {
            return new_fail(
                wizard, BATON_INVALID, "%s is not a valid --shape: it must be share, disk or proxy",
                answer);
        }
    }
    if (wizard->shape != NEW_DISK && (args->device != NULL || args->directory != NULL)) {
        return new_fail(wizard, BATON_INVALID, "--device and --directory need --shape disk");
    }
    return wizard->shape == NEW_SHARE || args->share == NULL ||
           strcmp(args->share, NEW_NONE) == 0 ||
           new_fail(wizard, BATON_INVALID, "--share needs --shape share");
}

/* Asks if the service has its data on a share or a disk, or is a proxy, unless an option says. */
static bool prompt_shape(struct wizard *wizard)
{
    const struct args *args = wizard->args;
    const char *implied = args->device != NULL ? "disk" : args->share != NULL ? "share" : NULL;
    struct question shape = {
        "Which shape of service?", "--shape",           args->shape != NULL ? args->shape : implied,
        .suggestion = "share",     .fallback = "share", .set = set_shape};

    if (wizard->on_windows) {
        return set_shape(wizard, shape.given != NULL ? shape.given : "share") &&
               (wizard->shape == NEW_SHARE ||
                new_fail(wizard, BATON_INVALID, "on Windows, only --shape share is supported"));
    }
    if (shape.given == NULL && !args->yes && new_can_prompt(wizard)) {
        fprintf(
            wizard->out, "Baton supports these shapes of service:\n"
                         "  share  a service whose data are in a directory that all servers mount\n"
                         "  disk   a service on a disk that moves with it: a SAN, LVM or DRBD\n"
                         "  proxy  an address in front of a proxy that runs on all servers\n");
    }
    return get_answer(wizard, &shape);
}

/* ---- Questions about the service ---- */

/* Returns whether the group's configuration names the systemd unit or Windows service. */
static bool group_manages_service(const struct config_group *group, const char *unit)
{
    for (int i = 0; i < group->n_resources; i++) {
        const char *name = site_element_attribute(&group->resource[i], "name");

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

/* Fails if another group manages the service on this server, since it could then run twice. */
static bool check_unmanaged(struct wizard *wizard, const struct new_server *server)
{
    for (int i = 0; wizard->existing != NULL && i < wizard->existing->n_groups; i++) {
        const struct config_group *group = &wizard->existing->group[i];

        for (int j = 0; j < group->n_nodes; j++) {
            if (group_manages_service(group, wizard->unit) &&
                new_server_has_ip(server, group->node[j].address)) {
                return new_fail(
                    wizard, BATON_REFUSED, "the group %s already manages %s on %s; see %s",
                    group->name, wizard->unit, server->name, wizard->file);
            }
        }
    }
    return true;
}

/* A service also starts at boot if its socket or another of its units does. */
static void read_autostart(const struct wizard *wizard, struct new_server *server)
{
    const char *units = new_get_property(server, "boots", 0);

    units = units != NULL && units[0] != '\0' ? units : NULL;
    server->enabled = units != NULL || new_has_property(server, "UnitFileState", "enabled");
    snprintf(
        server->boot_units, sizeof server->boot_units, "%s", units != NULL ? units : wizard->unit);
}

static bool set_service(struct wizard *wizard, const char *answer)
{
    int i;

    if (!is_valid_name(
            answer, wizard->on_windows ? ALNUM ".-_$#() " : ALNUM ".-_@:\\", sizeof wizard->unit)) {
        return new_fail(
            wizard, BATON_INVALID, "%s is not the name of a %s", answer,
            wizard->on_windows ? "Windows service" : "systemd unit");
    }
    for (i = 0; i < wizard->n_servers; i++) {
        struct new_server *server = &wizard->server[i];

        if (!new_inspect_server(
                wizard, server, "inspect the unit", "print_unit_state",
                i == 0 ? answer : wizard->unit, "")) {
            return false;
        }
        if (!new_has_property(server, "LoadState", "loaded") ||
            new_get_property(server, "Id", 0) == NULL) {
            return new_fail(
                wizard, BATON_REFUSED,
                wizard->on_windows
                    ? "%s has no service %s. Install it on all servers"
                    : "%s has no unit %s, or it is masked. Install it on all servers",
                server->name, answer);
        }
        if (new_has_property(server, "hollow", "yes")) {
            return new_fail(
                wizard, BATON_REFUSED,
                "%s only starts other units, and stays active when they die. Name one of those; "
                "on %s: systemctl list-units --all '%.*s@*'",
                answer, server->name, (int)strcspn(answer, "."), answer);
        }
        /* Use the real name: an alias like redis.service vanishes when the unit is disabled. */
        if (i == 0) {
            text_copy(wizard->unit, sizeof wizard->unit, new_get_property(server, "Id", 0));
        }
        server->runs = !new_has_property(server, "ActiveState", "inactive") &&
                       !new_has_property(server, "ActiveState", "failed");
        read_autostart(wizard, server);
        if (!check_unmanaged(wizard, server)) {
            return false;
        }
    }
    return true;
}

/* Prints, as suggested answers, the values of the server property `kind` that at least `least`
 * servers have. Returns the first value, or NULL. */
static const char *print_suggestions(
    struct wizard *wizard, const char *kind, int least, const char *title)
{
    json_t *counts = json_object();
    const char *fact, *first = NULL;
    char list[1024] = "";
    size_t j;
    int i, k;

    for (i = 0; i < wizard->n_servers; i++) {
        for (j = 0; (fact = new_get_property(&wizard->server[i], kind, j)) != NULL; j++) {
            int count = 0;

            for (k = 0; k < wizard->n_servers; k++) {
                count += new_has_property(&wizard->server[k], kind, fact);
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

static bool set_probe_port(struct wizard *wizard, const char *answer)
{
    char *end;
    long port = strtol(answer, &end, 10);

    wizard->port = (int)port;
    return strcmp(answer, NEW_NONE) == 0 || (*end == '\0' && port >= 1 && port <= 65535) ||
           new_fail(
               wizard, BATON_INVALID, "%s is not a port: give 1 to 65535, or " NEW_NONE, answer);
}

/* Returns the service's TCP port from the server property `kind`, or NULL if no server has one. */
static const char *find_service_port(const struct wizard *wizard, const char *kind)
{
    const char *port = NULL;

    for (int i = 0; port == NULL && i < wizard->n_servers; i++) {
        port = new_find_property(&wizard->server[i], kind, wizard->unit, ' ');
    }
    return port;
}

static bool prompt_service(struct wizard *wizard)
{
    struct question unit = {"Which service?", "--unit", wizard->args->unit, .set = set_service};

    if (unit.given == NULL) {
        unit.suggestion = print_suggestions(wizard, "unit", 1, "Services found");
        unit.fallback = new_get_property(wizard->server, "smartermail", 0);
    }
    if (!get_answer(wizard, &unit)) {
        return false;
    }
    if (new_is_smartermail(wizard)) {
        new_report_smartermail(wizard);
    }
    return true;
}

static bool prompt_probe_port(struct wizard *wizard)
{
    struct question port = {
        "Which TCP port shall Baton probe?", "--port", wizard->args->port, .set = set_probe_port};

    port.suggestion = find_service_port(wizard, "listens");
    port.suggestion =
        port.suggestion != NULL ? port.suggestion : find_service_port(wizard, "usual");
    port.suggestion = port.fallback = port.suggestion != NULL ? port.suggestion : NEW_NONE;
    return get_answer(wizard, &port);
}

/* ---- Storage, address, fence and group name ---- */

static bool set_share_path(struct wizard *wizard, const char *answer)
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
        json_object_del(wizard->server[i].facts, "mounted");
        if (!new_inspect_server(
                wizard, &wizard->server[i], "use the shared directory", "print_mount_state", answer,
                "")) {
            return false;
        }
        wizard->share_mounted =
            wizard->share_mounted && new_has_property(&wizard->server[i], "mounted", "yes");
    }
    text_copy(wizard->share, sizeof wizard->share, answer);
    return true;
}

/* Checks only the UNC path's syntax. Preflight tests the share later, with the share's login. */
static bool set_unc_path(struct wizard *wizard, const char *answer)
{
    const char *name = strncmp(answer, "\\\\", 2) == 0 ? strchr(answer + 2, '\\') : NULL;

    wizard->share_mounted = true;
    if (strcmp(answer, NEW_NONE) == 0 && !new_uses_nlb_policy(wizard)) {
        return true;
    }
    if (name == NULL || name[1] == '\0' || strlen(answer) >= sizeof wizard->share) {
        return new_fail(
            wizard, BATON_INVALID, "%s is not a share, like \\\\NAS01\\SmarterMail", answer);
    }
    text_copy(wizard->share, sizeof wizard->share, answer);
    return true;
}

static bool set_share_login(struct wizard *wizard, const char *answer)
{
    static const char flag[] = "--share-password-file";
    const char *file = wizard->args->share_password_file;

    text_copy(wizard->share_user, sizeof wizard->share_user, answer);
    if (!check_user_name(wizard, answer)) {
        return false;
    }
    if (file == NULL && strcasecmp(answer, wizard->user) == 0) {
        return true;
    }
    wizard->share_password = file != NULL ? new_read_password(wizard, flag, file)
                                          : prompt_windows_password(wizard, answer, flag);
    return wizard->share_password != NULL;
}

/* Asks for the share and its account. Windows does not forward a remote login to a third machine,
 * so the share needs a login of its own. */
static bool prompt_windows_share(struct wizard *wizard)
{
    struct question share = {
        "Which share holds the service's data?", "--share", wizard->args->share,
        .set = set_unc_path};
    struct question user = {
        "Which account may write to that share?",
        "--share-user",
        wizard->args->share_user,
        wizard->user,
        wizard->user,
        set_share_login};

    share.suggestion =
        print_suggestions(wizard, "share", 1, "Share in SmarterMail's failover settings");
    if (share.suggestion == NULL && !new_uses_nlb_policy(wizard)) {
        share.suggestion = NEW_NONE;
    }
    share.fallback = share.suggestion;
    return get_answer(wizard, &share) && (wizard->share[0] == '\0' || get_answer(wizard, &user));
}

static bool prompt_share_path(struct wizard *wizard)
{
    struct question share = {
        "Which shared directory holds the service's data?",
        "--share",
        wizard->args->share,
        NULL,
        NEW_NONE,
        set_share_path};

    if (share.given == NULL) {
        share.suggestion =
            print_suggestions(wizard, "mount", wizard->n_servers, "Mounted on all servers");
        share.suggestion = share.suggestion != NULL ? share.suggestion : NEW_NONE;
    }
    return get_answer(wizard, &share);
}

static bool prompt_disk(struct wizard *wizard)
{
    struct question device = {
        "Which device holds the service's data?", "--device", wizard->args->device,
        .set = new_set_disk};
    struct question directory = {
        "On which directory is the device mounted?", "--directory", wizard->args->directory,
        .set = new_set_mount_point};

    if (device.given == NULL) {
        device.suggestion =
            print_suggestions(wizard, "disk", wizard->n_servers, "Disks that all servers see");
    }
    if (!get_answer(wizard, &device)) {
        return false;
    }
    directory.suggestion = directory.fallback = new_disk_property(wizard, "target");
    return get_answer(wizard, &directory);
}

/* Asks whether to enable self-fencing or ARP fencing. The default is no, even with --yes. */
static bool prompt_fence(struct wizard *wizard)
{
    struct question fence = {
        wizard->shape == NEW_PROXY ? "Turn the ARP fence on (y or n)?"
                                   : "Turn self-fencing on (y or n)?",
        "--fence",
        wizard->args->fence,
        "n",
        NEW_NONE,
        new_set_fence};
    bool offered = false;

    return (fence.given == NULL || new_set_fence(wizard, fence.given)) &&
           new_review_fencing(wizard, &offered) && (!offered || get_answer(wizard, &fence));
}

static bool set_group_name(struct wizard *wizard, const char *answer)
{
    text_copy(wizard->group, sizeof wizard->group, answer);
    if (!is_valid_name(answer, ALNUM ".-_", sizeof wizard->group)) {
        return new_fail(
            wizard, BATON_INVALID, "%s is not a valid group name: use letters, digits, . - and _",
            answer);
    }
    return wizard->existing == NULL ||
           names_find(NAMES_OF(wizard->existing->group, wizard->existing->n_groups), answer) < 0 ||
           new_fail(
               wizard, BATON_REFUSED, "%s already has a group %s. Choose another name",
               wizard->file, answer);
}

/* Asks for the floating address. The default is the NLB cluster's address, if there is only one. */
static bool prompt_address(struct wizard *wizard)
{
    struct question address = {
        "Which floating address shall clients use (a free one, or none)?", "--address",
        wizard->args->address, .set = new_set_address};
    const char *cluster =
        print_suggestions(wizard, "cluster", 1, "NLB clusters and their interfaces");
    char ip[INET6_ADDRSTRLEN];

    if (cluster != NULL) {
        snprintf(ip, sizeof ip, "%.*s", (int)strcspn(cluster, "/"), cluster);
        address.text = "Which address shall clients use?";
        address.suggestion = ip;
        address.fallback = new_get_property(wizard->server, "cluster", 1) == NULL ? ip : NULL;
    } else if (address.given == NULL) {
        print_suggestions(wizard, "address", 1, "Addresses of the servers");
        address.suggestion = print_suggestions(
            wizard, "secondary", 1,
            "Secondary IP addresses, which may already serve as floating addresses");
    }
    return get_answer(wizard, &address);
}

/* Asks for floating address, probe port and storage. On Windows the address comes first, because
 * the port is not needed for SmarterMail with Network Load Balancing. */
static bool prompt_resources(struct wizard *wizard)
{
    if (wizard->on_windows) {
        return prompt_address(wizard) &&
               (new_uses_nlb_policy(wizard) || prompt_probe_port(wizard)) &&
               prompt_windows_share(wizard);
    }
    return prompt_probe_port(wizard) && prompt_address(wizard) &&
           (wizard->shape != NEW_SHARE || prompt_share_path(wizard)) &&
           (wizard->shape != NEW_DISK || prompt_disk(wizard));
}

bool new_prompt_all(struct wizard *wizard)
{
    char name[sizeof wizard->group] = "mail";
    struct question group = {
        "Name of the group?", "GROUP", args_group_name(wizard->args), name, name, set_group_name};

    if (!prompt_servers(wizard) || !prompt_shape(wizard) || !prompt_service(wizard) ||
        !prompt_resources(wizard)) {
        return false;
    }
    if (!new_is_smartermail(wizard)) {
        snprintf(name, sizeof name, "%.*s", (int)strspn(wizard->unit, ALNUM "-_"), wizard->unit);
    }
    return prompt_fence(wizard) && get_answer(wizard, &group);
}
