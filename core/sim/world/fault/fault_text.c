/* Formats faults in scenario syntax and as sentences. */
#include "base/text.h"
#include "sim/world/internal.h"

#include <math.h>
#include <string.h>

/* Appends `before`, and then `text` as a Lua string. */
static void append_quoted(struct text_buffer *out, const char *before, const char *text)
{
    text_append(out, "%s\"", before);
    for (; *text != '\0'; text++) {
        if (*text == '"' || *text == '\\') {
            text_append(out, "\\%c", *text);
        } else if ((unsigned char)*text < ' ' || *text == 127) {
            text_append(out, "\\%03d", *text);
        } else {
            text_append(out, "%c", *text);
        }
    }
    text_append(out, "\"");
}

/* Appends `before`, and then the fault's numeric argument times `factor`, without trailing zeros
 * and regardless of the locale. Appends nothing if the fault has no such argument. */
static void append_magnitude(
    struct text_buffer *out, const char *before, const struct sim_fault *fault, int factor)
{
    const struct sim_fault_definition *row = sim_fault_definition(fault->kind);
    long long micro = factor * (row->in_ms ? fault->ms * 1000 : llround(fault->value * 1e6));
    long long magnitude = micro < 0 ? -micro : micro, part = magnitude % 1000000;
    int digits = 6;

    if (row->least == row->most) {
        return;
    }
    text_append(out, "%s%s%lld", before, micro < 0 ? "-" : "", magnitude / 1000000);
    while (part != 0 && part % 10 == 0) {
        part /= 10;
        digits--;
    }
    if (part != 0) {
        text_append(out, ".%0*lld", digits, part);
    }
}

static const char *get_service_name(const struct sim_fault *fault)
{
    const char *what = fault->what;

    if (strncmp(what, "service:", 8) == 0) {
        return what + 8;
    }
    return strcmp(what, "service") == 0 ? "" : what;
}

/* ---- Scenario syntax ---- */

static void append_command_options(
    struct text_buffer *out, const struct sim *sim, const struct sim_fault *fault)
{
    bool on = fault->place != SIM_NOWHERE, times = fault->times > 0;

    if (on) {
        append_quoted(out, ", { on = ", sim_host_name(sim, fault->place));
    }
    if (times) {
        text_append(out, "%stimes = %d", on ? ", " : ", { ", fault->times);
    }
    text_append(out, "%s", on || times ? " }" : "");
}

static void append_arguments(
    struct text_buffer *out, const struct sim *sim, const struct sim_fault *fault)
{
    const char *place = sim_host_name(sim, fault->place);

    switch (sim_fault_definition(fault->kind)->shape) {
    case SIM_SHAPE_NONE:
    case SIM_SHAPE_NODE:
    case SIM_SHAPE_SHARE:
        break;
    case SIM_SHAPE_ADDRESS:
        if (fault->what[0] != '\0') {
            append_quoted(out, "", fault->what);
        }
        break;
    case SIM_SHAPE_SERVICE:
    case SIM_SHAPE_SERVICE_TIME:
        append_quoted(out, "", place);
        append_magnitude(out, ", ", fault, 1);
        if (get_service_name(fault)[0] != '\0') {
            append_quoted(out, ", ", get_service_name(fault));
        }
        break;
    case SIM_SHAPE_SERVICES:
        append_quoted(out, "", place);
        append_quoted(out, ", ", get_service_name(fault));
        append_quoted(out, ", ", fault->needed);
        break;
    case SIM_SHAPE_RESOURCE:
        append_quoted(out, "", place);
        append_quoted(out, ", ", fault->what);
        break;
    case SIM_SHAPE_LINK:
    case SIM_SHAPE_LINK_VALUE:
        append_quoted(out, "", place);
        append_quoted(out, ", ", sim_host_name(sim, fault->other));
        append_magnitude(out, ", ", fault, 1);
        text_append(out, "%s", fault->one_way ? ", { one_way = true }" : "");
        break;
    case SIM_SHAPE_NODE_TIME:
    case SIM_SHAPE_CLOCK:
        append_quoted(out, "", place);
        append_magnitude(out, ", ", fault, 1);
        break;
    case SIM_SHAPE_ACTION:
    case SIM_SHAPE_ACTION_TIME:
        append_quoted(out, "", fault->what);
        append_magnitude(out, ", ", fault, 1);
        append_command_options(out, sim, fault);
        break;
    case SIM_SHAPE_TIME:
        append_magnitude(out, "", fault, 1);
        break;
    }
}

void sim_fault_format(const struct sim *sim, const struct sim_fault *fault, char *text, size_t size)
{
    const struct sim_fault_definition *row = sim_fault_definition(fault->kind);
    struct text_buffer out = {text, size, 0};

    if (row->shape == SIM_SHAPE_NODE ||
        (row->shape == SIM_SHAPE_SHARE && fault->place != SIM_NOWHERE) ||
        (row->shape == SIM_SHAPE_SERVICE && get_service_name(fault)[0] == '\0')) {
        text_append(&out, "%s", row->name);
        append_quoted(&out, " ", sim_host_name(sim, fault->place));
        return;
    }
    text_append(&out, "%s(", row->name);
    append_arguments(&out, sim, fault);
    text_append(&out, ")");
}

/* ---- Sentences ---- */

/* The words before and after a fault's argument, which is its node, resource, address or number. */
static const struct {
    const char *before, *after;
    const char *plural; /* replaces `before` in a fault of all services of a node */
} phrases[SIM_FAULTS] = {
    [SIM_CRASH] = {"", " crashes", NULL},
    [SIM_HANG] = {"", " hangs", NULL},
    [SIM_HANG_DISK] = {"", " has a disk that hangs", NULL},
    [SIM_SLOW_DISK] = {"needs ", " s for a write to its disk", NULL},
    [SIM_SLOW_SHARE] = {"needs ", " s for a write to the share", NULL},
    [SIM_BLOCK_MAIL] = {"", " queues mail that waits for its content filter", NULL},
    [SIM_DEFER_MAIL] = {"", " queues mail that waits for another domain", NULL},
    [SIM_FILL_NODE_DISK] = {"", " has a full disk", NULL},
    [SIM_REFUSE_LOGIN] = {"", " refuses the login", NULL},
    [SIM_BLOCK_LOGIN] = {"", " rejects connections to its login port", NULL},
    [SIM_REPLACE] = {"", " is replaced by another machine", NULL},
    [SIM_DELAY_WRITES] = {"", " keeps written data in its page cache, unflushed", NULL},
    [SIM_SHUT_DOWN] = {"", " shuts down", NULL},
    [SIM_UNPLUG] = {"", " loses its network", NULL},
    [SIM_PLUG_IN] = {"", " has its network again", NULL},
    [SIM_LOSE_CARRIER] = {"", " loses its link to the clients' network", NULL},
    [SIM_RESTORE_CARRIER] = {"", " has its link to the clients' network again", NULL},
    [SIM_RESCUE] = {"", " gets the service by baton-node rescue", NULL},
    [SIM_HANG_WATCHER] = {"", " has a self-fencing watcher that hangs", NULL},
    [SIM_HIDE_PORTS] = {"", " hides its services' ports from the controller", NULL},
    [SIM_LOSE_EVENTS] = {"", " reports no events", NULL},
    [SIM_CLOSE_FIREWALL] = {"", " blocks its services' ports", NULL},
    [SIM_BAN] = {"", " bans the controller and the other nodes", NULL},
    [SIM_FILTER_BATON] = {"", " hides its services' ports from all but the clients", NULL},
    [SIM_LOSE_RESOLVER] = {"", " loses its DNS resolver", NULL},
    [SIM_LOSE_TABLES] = {"", " loses the server of its mail tables", NULL},
    [SIM_DELETE_MAILBOX] = {"", " no longer has the probe's mailbox", NULL},
    [SIM_EXHAUST_PORTS] = {"", " has no free port for its own connections", NULL},
    [SIM_OCCUPY_PORTS] = {"", " runs another program on its services' ports", NULL},
    [SIM_RESTART_SERVICE] =
        {"is restarted by hand, which takes ", " s", "are restarted by hand, which takes "},
    [SIM_UPGRADE_SERVICE] =
        {"is stopped for an upgrade of ", " s", "are stopped for an upgrade of "},
    [SIM_RECOVER] = {"", " resumes", NULL},
    [SIM_CRASH_SERVICE] = {"crashes", "", "crash"},
    [SIM_HANG_SERVICE] = {"hangs", "", "hang"},
    [SIM_SLOW_SERVICE] = {"answers 10 s late", "", "answer 10 s late"},
    [SIM_JAM_SERVICE] = {"hangs, also after a restart", "", "hang, also after a restart"},
    [SIM_BREAK_SERVICE] = {"responds with errors", "", "respond with errors"},
    [SIM_REFUSE_MAIL] = {"refuses all mail", "", "refuse all mail"},
    [SIM_GREYLIST] = {"greylists the controller", "", "greylist the controller"},
    [SIM_CRASH_LOOP] = {"crashes after each start", "", "crash after each start"},
    [SIM_LOCK_PACKAGES] = {"", " runs a package manager for something else", NULL},
    [SIM_TERMINATE_SERVICE] = {"gets SIGTERM", "", "get SIGTERM"},
    [SIM_LOSE_DAEMON] = {"dies, but its unit stays active", "", "die, but their units stay active"},
    [SIM_LOSE_BACKEND] = {"loses its backend", "", "lose their backend"},
    [SIM_NEED_SERVICE] = {"needs ", ""},
    [SIM_CONNECT_ONCE] = {"connects only at its start to ", ""},
    [SIM_REQUIRE_UNIT] = {"requires the unit ", ""},
    [SIM_RESTORE_BACKEND] = {"has its backend again", "", "have their backend again"},
    [SIM_HANG_STATUS] = {"has a status command that hangs", "", "have status commands that hang"},
    [SIM_BLIND_STATUS] =
        {"always has the status \"stopped\"", "", "always have the status \"stopped\""},
    [SIM_UNINSTALL_SERVICE] = {"is uninstalled", "", "are uninstalled"},
    [SIM_RECOVER_SERVICE] = {"recovers", "", "recover"},
    [SIM_FAIL_UNIT] =
        {"keeps running, but its unit has failed", "", "keep running, but their units have failed"},
    [SIM_RUN_OUTSIDE_UNIT] =
        {"is started by hand outside its systemd unit", "",
         "are started by hand outside their systemd units"},
    [SIM_END_OUTSIDE_UNIT] =
        {"no longer runs outside its systemd unit", "",
         "no longer run outside their systemd units"},
    [SIM_REFUSE_STOP] = {"refuses to stop", "", "refuse to stop"},
    [SIM_REFUSE_START] = {"refuses to start", "", "refuse to start"},
    [SIM_SLOW_START] = {"starts slowly: ", " s", "start slowly: "},
    [SIM_SLOW_WARM_UP] =
        {"answers with errors after each start: ", " s", "answer with errors after each start: "},
    [SIM_SLOW_STOP] = {"stops slowly: ", " s", "stop slowly: "},
    [SIM_QUEUE_START] =
        {"waits in systemd's job queue at each start: ", " s",
         "wait in systemd's job queue at each start: "},
    [SIM_SURVIVE_STOP] = {"survives a stop", "", "survive a stop"},
    [SIM_SURVIVE_KILL] = {"survives a stop and a kill", "", "survive a stop and a kill"},
    [SIM_ALLOW_START_STOP] =
        {"no longer fails to start or stop (the injected fault is removed)", "",
         "no longer fail to start or stop (the injected fault is removed)"},
    [SIM_BRING_UP] = {"somebody brings ", " up", NULL},
    [SIM_BRING_DOWN] = {"somebody takes ", " down", NULL},
    [SIM_CUT] = {"is cut", "", NULL},
    [SIM_LOSSY] = {"loses ", " % of its packets", NULL},
    [SIM_SLOW] = {"is slower by ", " s", NULL},
    [SIM_RESTORE_LINK] = {"is repaired", "", NULL},
    [SIM_LOSE_SHARE] = {"the share is gone", "", NULL},
    [SIM_READ_ONLY_SHARE] = {"the share is read-only", "", NULL},
    [SIM_FILL_SHARE] = {"the share is full", "", NULL},
    [SIM_REPLACE_SHARE] = {"another volume is mounted as the share", "", NULL},
    [SIM_RESTORE_SHARE] = {"the share is available again", "", NULL},
    [SIM_JUMP_CLOCK] = {"jumps by ", " s", NULL},
    [SIM_DRIFT_CLOCK] = {"drifts by ", " ppm", NULL},
    [SIM_ACTION_FAILS] = {"fails", "", NULL},
    [SIM_ACTION_SLOW] = {"takes ", " s longer", NULL},
    [SIM_ACTION_LATE] = {"arrives ", " s later", NULL},
    [SIM_ACTION_TWICE] = {"arrives once more ", " s later", NULL},
    [SIM_ACTION_LIES] = {"does nothing and reports success", "", NULL},
    [SIM_ACTION_DENIES] = {"reports failure though it works", "", NULL},
    [SIM_ACTION_WORKS] = {"works again", "", NULL},
    [SIM_FENCE_FAILS] = {"fencing fails", "", NULL},
    [SIM_FENCE_LIES] = {"fencing reports success and does nothing", "", NULL},
    [SIM_MISDIRECT_FENCE] = {"has the fence of a machine that is off in ", " s", NULL},
    [SIM_DELAY_FENCE] = {"has a fence whose status is ", " s late", NULL},
    [SIM_MIGRATE] = {"is migrated to another host, and pauses for ", " s", NULL},
    [SIM_BLIND_FENCE] = {"the fence calls every server off", "", NULL},
    [SIM_FENCE_WORKS] = {"fencing works", "", NULL},
    [SIM_LOCAL_QUEUE] = {"each server has its own mail queue", "", NULL},
    [SIM_LOCAL_DATA] = {"the service keeps its data on its server", "", NULL},
    [SIM_SHARED_DATA] = {"the service's data moves with it", "", NULL},
    [SIM_OPEN_SESSIONS] = {"clients work in open sessions", "", NULL},
    [SIM_IDLE_SESSIONS] = {"clients wait in open sessions", "", NULL},
    [SIM_BUSY_SESSIONS] = {"clients keep the server busy", "", NULL},
    [SIM_DOWNLOAD_SESSIONS] = {"clients download slowly", "", NULL},
    [SIM_FORKED_SESSIONS] = {"clients work with processes of their own", "", NULL},
    [SIM_REFUSE_SESSIONS] = {"a full SMTP server will greet with 421", "", NULL},
    [SIM_OVERLOAD] = {"clients want more sessions than the service allows", "", NULL},
    [SIM_CLOSE_SESSIONS] = {"the clients close their sessions", "", NULL},
    [SIM_VETO] = {"a hook vetoes planned moves", "", NULL},
    [SIM_NO_VETO] = {"hooks no longer veto moves", "", NULL},
    [SIM_STEAL_ADDRESS] = {"another machine answers for ", "", NULL},
    [SIM_RELEASE_ADDRESS] = {"no other machine answers for ", " any more", NULL},
    [SIM_MISS_ADDRESS] =
        {"the network's ARP caches miss the next move of ", " until the address is announced again",
         NULL},
    [SIM_FILL_DISK] = {"the journal's disk is full", "", NULL},
    [SIM_FREE_DISK] = {"the journal's disk has room again", "", NULL},
    [SIM_POSTPONE] = {"the next response arrives ", " s later", NULL},
    [SIM_LOSE_STORE] = {"the lease store stops responding", "", NULL},
    [SIM_RESTORE_STORE] =
        {"the lease store is available again, and each lease restarts its TTL", "", NULL},
    [SIM_RESTORE_STORE_LATE] =
        {"the lease store is available again, and leases that expired meanwhile are gone", "",
         NULL},
    [SIM_ROLL_BACK_STORE] =
        {"the lease store is rolled back to before the last change of owner", "", NULL},
};

static const char *description_suffix(const struct sim *sim, const struct sim_fault *fault)
{
    int node = fault->place - SIM_NODE;

    if (fault->kind == SIM_RECOVER && node >= 0 && node < sim->n_nodes) {
        if (sim->node[node].old.exists) {
            return " is swapped back to its original machine";
        }
        if (!sim->node[node].on) {
            return " boots";
        }
    }
    return phrases[fault->kind].after;
}

void sim_fault_describe(
    const struct sim *sim, const struct sim_fault *fault, char *text, size_t size)
{
    enum sim_shape shape = sim_fault_definition(fault->kind)->shape;
    const char *place = sim_host_name(sim, fault->place), *service = get_service_name(fault);
    const char *before = phrases[fault->kind].before, *argument = "";
    bool of_action = shape == SIM_SHAPE_ACTION || shape == SIM_SHAPE_ACTION_TIME;
    struct text_buffer out = {text, size, 0};

    if (shape == SIM_SHAPE_NODE) {
        text_append(&out, "%s", fault->place == SIM_CONTROLLER ? "the " : "");
        argument = place;
    } else if (shape == SIM_SHAPE_SERVICE || shape == SIM_SHAPE_SERVICE_TIME) {
        text_append(&out, "%s on %s ", service[0] != '\0' ? service : "the services", place);
        before = service[0] != '\0' ? before : phrases[fault->kind].plural;
    } else if (shape == SIM_SHAPE_SERVICES) {
        text_append(&out, "%s on %s ", service, place);
        argument = fault->needed;
    } else if (shape == SIM_SHAPE_RESOURCE) {
        argument = fault->what;
    } else if (shape == SIM_SHAPE_ADDRESS) {
        argument = fault->what[0] != '\0' ? fault->what : "the floating address";
    } else if (shape == SIM_SHAPE_LINK || shape == SIM_SHAPE_LINK_VALUE) {
        text_append(
            &out, "the link %s %s %s %s ", fault->one_way ? "from" : "between", place,
            fault->one_way ? "to" : "and", sim_host_name(sim, fault->other));
    } else if (shape == SIM_SHAPE_NODE_TIME) {
        text_append(&out, "%s ", place);
    } else if (shape == SIM_SHAPE_CLOCK) {
        text_append(&out, "the clock of %s ", place);
    } else if (of_action) {
        text_append(&out, "%s ", fault->what);
    }
    text_append(&out, "%s%s", before, argument);
    append_magnitude(&out, "", fault, fault->kind == SIM_LOSSY ? 100 : 1);
    text_append(&out, "%s", description_suffix(sim, fault));
    if (shape == SIM_SHAPE_RESOURCE ||
        ((shape == SIM_SHAPE_SHARE || of_action) && fault->place != SIM_NOWHERE)) {
        text_append(&out, " on %s", place);
    } else if (shape == SIM_SHAPE_SHARE) {
        text_append(&out, " everywhere");
    }
    if (of_action && fault->times > 0) {
        text_append(&out, ", %d time%s", fault->times, fault->times == 1 ? "" : "s");
    }
}
