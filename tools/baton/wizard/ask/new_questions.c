/* The questions of `baton new`. The same code validates option values and typed answers. */
#include "baton/wizard/new.h"

#include "base/names.h"
#include "base/text.h"

#include <string.h>

/* ---- The question about the shape of the service ---- */

static bool names_disk(const struct args *args)
{
    return args->device != NULL || args->directory != NULL;
}

static bool names_share(const struct args *args)
{
    return args->share != NULL && strcmp(args->share, NEW_NONE) != 0;
}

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
    if (wizard->shape != NEW_DISK && names_disk(args)) {
        return new_fail(wizard, BATON_INVALID, "--device and --directory need --shape disk");
    }
    return wizard->shape == NEW_SHARE || !names_share(args) ||
           new_fail(wizard, BATON_INVALID, "--share needs --shape share");
}

static const char *get_implied_shape(const struct args *args)
{
    if (args->device != NULL) {
        return "disk";
    }
    return args->share != NULL ? "share" : NULL;
}

/* Asks if the service has its data on a share or a disk, or is a proxy, unless an option says
 * it, or a share is seen in use. */
static bool prompt_shape(struct wizard *wizard, const char *used_share)
{
    const struct args *args = wizard->args;
    const char *implied = get_implied_shape(args);
    struct question shape = {
        "Which shape of service?", "--shape",           args->shape != NULL ? args->shape : implied,
        .suggestion = "share",     .fallback = "share", .set = set_shape};

    if (names_disk(args) && names_share(args)) {
        return new_fail(
            wizard, BATON_INVALID, "give --share, or --device and --directory, but not both");
    }
    if (wizard->on_windows) {
        return set_shape(wizard, shape.given != NULL ? shape.given : "share") &&
               (wizard->shape == NEW_SHARE ||
                new_fail(wizard, BATON_INVALID, "on Windows, only --shape share is supported"));
    }
    shape.is_in_table = used_share[0] != '\0' && args->units[0] == '\0';

    bool is_seen = shape.is_in_table && wizard->takes_proposals;

    if (shape.given == NULL && !is_seen && !args->yes && new_can_prompt(wizard)) {
        fprintf(
            wizard->out, "Baton supports these shapes of service:\n"
                         "  share  a service whose data are in a directory that all servers mount\n"
                         "  disk   a service on a disk that moves with it: a SAN, LVM or DRBD\n"
                         "  proxy  an address in front of a proxy that runs on all servers\n");
    }
    return new_get_answer(wizard, &shape);
}

/* ---- Questions about the service ---- */

/* Returns true for the address or service of another group. */
static bool is_taken(const struct wizard *wizard, const char *kind, const char *fact)
{
    if (strcmp(kind, "unit") == 0) {
        return new_find_unit_group(wizard, wizard->server, fact) != NULL;
    }
    return new_find_address_group(wizard, fact) != NULL;
}

/* Prints, as suggested answers, the values of the server property `kind` that have at least this
 * support. Returns the first value, or NULL. */
static const char *print_suggestions(
    struct wizard *wizard, const char *kind, enum new_support least, const char *title)
{
    json_t *values = new_list_facts(wizard, NULL, kind, least);
    const char *fact, *first = NULL;
    char list[1024] = "";

    for (int i = 0; i < wizard->n_servers; i++) {
        for (size_t j = 0; (fact = new_get_property(&wizard->server[i], kind, j)) != NULL; j++) {
            if (json_object_del(values, fact) == 0 && !is_taken(wizard, kind, fact)) {
                names_append(list, sizeof list, fact);
                first = first != NULL ? first : fact;
            }
        }
    }
    if (first != NULL) {
        fprintf(wizard->out, "%s: %s\n", title, list);
    }
    json_decref(values);
    return first;
}

/* A Windows server has reported its services at the first login. */
static bool find_candidate_units(struct wizard *wizard)
{
    bool ok = true;

    for (int i = 0; ok && !wizard->on_windows && i < wizard->n_servers; i++) {
        ok = new_inspect_server(
            wizard, &wizard->server[i], "list the services", "print_candidate_units", "", "");
    }
    return ok;
}

static bool prompt_service(struct wizard *wizard, const char *used_share)
{
    struct question unit = {"Which service?", "--unit", .set = new_set_units};

    if (wizard->args->units[0] != '\0') {
        unit.given = wizard->args->units;
    } else if (!find_candidate_units(wizard)) {
        return false;
    } else {
        unit.suggestion = print_suggestions(wizard, "unit", NEW_REPORTED, "Services found");
        if (unit.suggestion != NULL && !wizard->on_windows &&
            new_rate_fact(wizard, NULL, "likely", unit.suggestion) == NEW_UNREPORTED) {
            unit.suggestion = NULL;
        }
        unit.fallback = new_get_fact(wizard, "smartermail", NEW_AGREED);
        wizard->is_mail_site = unit.is_in_table =
            unit.suggestion != nullptr && strstr(unit.suggestion, "postfix") == unit.suggestion &&
            new_rate_fact(wizard, nullptr, "likely", "dovecot.service") != NEW_UNREPORTED &&
            used_share[0] != '\0';
    }
    return new_get_answer(wizard, &unit) && new_review_smartermail(wizard) &&
           new_prompt_companions(wizard);
}

/* ---- Storage, address and group name ---- */

static bool set_share_path(struct wizard *wizard, const char *answer)
{
    wizard->share[0] = '\0';
    wizard->share_mounted = true;
    if (strcmp(answer, NEW_NONE) == 0) {
        return true;
    }
    if (answer[0] != '/' || strlen(answer) >= sizeof wizard->share) {
        return new_fail(
            wizard, BATON_INVALID, "%s is not an absolute path, like /srv/shared", answer);
    }
    for (int i = 0; i < wizard->n_servers; i++) {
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
    if (strcmp(answer, NEW_NONE) == 0 && !new_is_smartermail(wizard)) {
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
    text_copy(wizard->share_user, sizeof wizard->share_user, answer);
    return new_check_user_name(wizard, answer);
}

static bool get_share_password(struct wizard *wizard)
{
    static const char flag[] = "--share-password-file";
    const char *file = wizard->args->share_password_file;

    if (file == NULL && strcasecmp(wizard->share_user, wizard->user) == 0) {
        return true;
    }
    wizard->share_password = file != NULL ? new_read_password(wizard, flag, file)
                                          : new_require_password(wizard, wizard->share_user, flag);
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
        .set = set_share_login};
    bool is_disputed, ok;

    share.suggestion = print_suggestions(
        wizard, "share", NEW_REPORTED, "Share in SmarterMail's failover settings");
    is_disputed = share.suggestion != NULL &&
                  new_rate_fact(wizard, NULL, "share", share.suggestion) != NEW_AGREED;
    if (share.given == NULL && !new_is_smartermail(wizard)) {
        fprintf(
            wizard->out,
            "Baton can't see where a Windows service keeps its data. Answer \"" NEW_NONE
            "\" only if the standby\nneeds nothing that the service has stored on its server.\n");
    }
    share.fallback = share.suggestion;
    ok = is_disputed ? new_settle_dispute(wizard, &share, NULL, "share", "the share")
                     : new_get_answer(wizard, &share);
    if (!ok || wizard->share[0] == '\0') {
        return ok;
    }
    return new_get_answer(wizard, &user) && get_share_password(wizard);
}

static bool prompt_share_path(struct wizard *wizard, const char *used_share)
{
    struct question share = {
        "Which shared directory holds the service's data?",
        "--share",
        wizard->args->share,
        NULL,
        NEW_NONE,
        .set = set_share_path};

    if (share.given == nullptr && used_share[0] != '\0') {
        share.suggestion = used_share;
        share.is_in_table = wizard->args->units[0] == '\0';
    } else if (share.given == NULL) {
        share.suggestion = print_suggestions(wizard, "mount", NEW_AGREED, "Mounted on all servers");
        share.suggestion = share.suggestion != NULL ? share.suggestion : NEW_NONE;
    }
    return new_get_answer(wizard, &share);
}

static bool prompt_device(struct wizard *wizard)
{
    struct question device = {
        "Which device holds the service's data?", "--device", wizard->args->device,
        .set = new_set_disk};

    if (device.given == NULL) {
        device.suggestion =
            print_suggestions(wizard, "disk", NEW_AGREED, "Disks that all servers see");
    }
    return new_get_answer(wizard, &device);
}

static bool prompt_mount_point(struct wizard *wizard)
{
    struct question directory = {
        "On which directory is the device mounted?", "--directory", wizard->args->directory,
        .set = new_set_mount_point};

    /* Only one server has mounted the disk. Its word could put its files into another's /etc. */
    directory.suggestion = new_get_fact(wizard, "target", NEW_REPORTED);
    if (directory.suggestion != NULL &&
        new_rate_fact(wizard, NULL, "place", directory.suggestion) != NEW_AGREED) {
        return new_settle_dispute(wizard, &directory, NULL, "target", "the mount point");
    }
    directory.fallback = directory.suggestion;
    return new_get_answer(wizard, &directory);
}

static bool set_group_name(struct wizard *wizard, const char *answer)
{
    text_copy(wizard->group, sizeof wizard->group, answer);
    if (!new_is_valid_name(answer, NEW_ALNUM ".-_", sizeof wizard->group)) {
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
        print_suggestions(wizard, "cluster", NEW_REPORTED, "NLB clusters and their interfaces");
    char ip[INET6_ADDRSTRLEN];

    if (cluster != NULL) {
        snprintf(ip, sizeof ip, "%.*s", (int)strcspn(cluster, "/"), cluster);
        address.text = "Which address shall clients use?";
        address.suggestion = ip;
        address.fallback = new_get_property(wizard->server, "cluster", 1) == NULL ? ip : NULL;
        if (!new_is_on_all(wizard, "cluster", ip, '/')) {
            return new_settle_dispute(wizard, &address, NULL, "cluster", "the NLB cluster");
        }
    } else if (address.given == NULL) {
        print_suggestions(wizard, "address", NEW_REPORTED, "Addresses of the servers");
        address.suggestion = print_suggestions(
            wizard, "secondary", NEW_REPORTED,
            "Secondary IP addresses, which may already serve as floating addresses");
    }
    return new_get_answer(wizard, &address);
}

/* On Windows the address comes first, because the port is not needed for SmarterMail. */
static bool prompt_windows_service(struct wizard *wizard)
{
    if (!prompt_shape(wizard, "") || !prompt_service(wizard, "") ||
        !new_prompt_mail_policy(wizard)) {
        return false;
    }
    new_sum_up_units(wizard);
    return prompt_address(wizard) && new_prompt_nlb(wizard) &&
           (new_is_smartermail(wizard) ||
            (new_prompt_probes(wizard) && new_settle_probes(wizard))) &&
           prompt_windows_share(wizard);
}

/* Gets all that the table shows. The storage comes first, because the units that use it belong to
 * the service. */
static bool prompt_table(struct wizard *wizard, const char *used_share)
{
    wizard->share[0] = wizard->device[0] = '\0';
    wizard->has_mail_policy = false;
    for (int i = 0; i < wizard->n_servers; i++) {
        wizard->server[i].has_disk = false;
    }
    if (!prompt_shape(wizard, used_share) ||
        (wizard->shape == NEW_DISK && !prompt_device(wizard)) ||
        (wizard->shape == NEW_SHARE && !prompt_share_path(wizard, used_share)) ||
        !prompt_service(wizard, used_share) || !new_prompt_mail_policy(wizard) ||
        !new_check_replication(wizard)) {
        return false;
    }
    new_sum_up_units(wizard);
    return new_prompt_probes(wizard);
}

/* A person first gets the proposals as a table, and the single questions only if it is wrong. */
static bool prompt_linux_service(struct wizard *wizard)
{
    char used_share[NEW_WORD_SIZE] = "";

    if (wizard->args->nlb != NULL) {
        return new_fail(wizard, BATON_INVALID, "--nlb is only for Windows servers");
    }
    wizard->takes_proposals = !wizard->args->yes && new_can_prompt(wizard);
    if (wizard->takes_proposals && !new_find_used_share(wizard, used_share)) {
        return false;
    }
    for (bool is_right = false; !is_right; wizard->takes_proposals = false) {
        if (!prompt_table(wizard, used_share)) {
            return false;
        }
        new_print_table(wizard);
        is_right = wizard->n_taken == 0;
        if (!is_right && !new_propose(wizard, "Is this table right", true, &is_right)) {
            return false;
        }
    }
    return prompt_address(wizard) && new_settle_probes(wizard) &&
           (wizard->shape != NEW_DISK || prompt_mount_point(wizard));
}

bool new_prompt_all(struct wizard *wizard)
{
    char name[sizeof wizard->group] = "mail";
    struct question group = {
        "Name of the group?", "GROUP", args_group_name(wizard->args), name, name,
        .set = set_group_name};

    if (!new_prompt_servers(wizard) ||
        !(wizard->on_windows ? prompt_windows_service(wizard) : prompt_linux_service(wizard))) {
        return false;
    }
    if (group.given == nullptr && wizard->is_mail_site && wizard->has_mail_policy &&
        (wizard->existing == nullptr || config_find_group(wizard->existing, name) == nullptr)) {
        group.given = name;
    }
    if (!new_is_smartermail(wizard) && !wizard->has_mail_policy) {
        snprintf(
            name, sizeof name, "%.*s", (int)strspn(wizard->unit, NEW_ALNUM "-_"), wizard->unit);
    }
    if (!new_choose_same_files(wizard) || !new_prompt_fences(wizard) ||
        !new_get_answer(wizard, &group)) {
        return false;
    }
    new_plan_power_secret(wizard);
    return new_prompt_receiver(wizard);
}
