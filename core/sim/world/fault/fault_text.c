/* Faults as a scenario writes them, and in words. */
#include "sim/world/internal.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

struct writer {
    char *text;
    size_t size, len;
};

static void put_formatted(struct writer *w, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void put_formatted(struct writer *w, const char *format, ...)
{
    va_list args;
    int len;

    if (w->len + 1 >= w->size) {
        return;
    }
    va_start(args, format);
    len = vsnprintf(w->text + w->len, w->size - w->len, format, args);
    va_end(args);
    w->len += len > 0 ? (size_t)len : 0;
    if (w->len >= w->size) {
        w->len = w->size - 1;
    }
}

static void put_quoted_text(struct writer *w, const char *text)
{
    put_formatted(w, "\"");
    for (; *text != '\0'; text++) {
        if (*text == '"' || *text == '\\') {
            put_formatted(w, "\\%c", *text);
        } else if ((unsigned char)*text < ' ' || *text == 127) {
            put_formatted(w, "\\%03d", *text);
        } else {
            put_formatted(w, "%c", *text);
        }
    }
    put_formatted(w, "\"");
}

/* With a point whatever the locale, and no more digits than it has. */
static void put_micro(struct writer *w, int64_t micro)
{
    unsigned long long whole, part;
    int digits = 6;

    put_formatted(w, "%s", micro < 0 ? "-" : "");
    whole = (unsigned long long)(micro < 0 ? -micro : micro);
    part = whole % 1000000;
    whole /= 1000000;
    put_formatted(w, "%llu", whole);
    while (part != 0 && part % 10 == 0) {
        part /= 10;
        digits--;
    }
    if (part != 0) {
        put_formatted(w, ".%0*llu", digits, part);
    }
}

static int64_t micro_of(const struct sim_fault *fault)
{
    return sim_fault_row(fault->kind)->in_ms ? fault->ms * 1000
                                             : (int64_t)llround(fault->value * 1e6);
}

static const char *service_of(const struct sim_fault *fault)
{
    const char *what = fault->what;

    return strncmp(what, "service:", 8) == 0 ? what + 8 : strcmp(what, "service") == 0 ? "" : what;
}

/* ---- As it is written ------------------------------------------------------------------------ */

static void put_options(struct writer *w, const struct sim *sim, const struct sim_fault *fault)
{
    bool on = fault->place != SIM_NOWHERE, times = fault->times > 0;

    if (!on && !times) {
        return;
    }
    put_formatted(w, ", { ");
    if (on) {
        put_formatted(w, "on = ");
        put_quoted_text(w, sim_place_name(sim, fault->place));
    }
    put_formatted(w, "%s", on && times ? ", " : "");
    if (times) {
        put_formatted(w, "times = %d", fault->times);
    }
    put_formatted(w, " }");
}

static void put_arguments(struct writer *w, const struct sim *sim, const struct sim_fault *fault)
{
    enum sim_shape shape = sim_fault_row(fault->kind)->shape;
    const char *place = sim_place_name(sim, fault->place);

    switch (shape) {
    case SIM_SHAPE_NONE:
    case SIM_SHAPE_NODE:
    case SIM_SHAPE_SHARE:
    case SIM_SHAPE_JOURNAL:
        break;
    case SIM_SHAPE_ADDRESS:
        if (fault->what[0] != '\0') {
            put_quoted_text(w, fault->what);
        }
        break;
    case SIM_SHAPE_SERVICE:
    case SIM_SHAPE_SERVICE_TIME:
    case SIM_SHAPE_THING:
        put_quoted_text(w, place);
        if (shape == SIM_SHAPE_SERVICE_TIME) {
            put_formatted(w, ", ");
            put_micro(w, micro_of(fault));
        }
        if (service_of(fault)[0] != '\0' || shape == SIM_SHAPE_THING) {
            put_formatted(w, ", ");
            put_quoted_text(w, shape == SIM_SHAPE_THING ? fault->what : service_of(fault));
        }
        break;
    case SIM_SHAPE_LINK:
    case SIM_SHAPE_LINK_VALUE:
        put_quoted_text(w, place);
        put_formatted(w, ", ");
        put_quoted_text(w, sim_place_name(sim, fault->other));
        if (shape == SIM_SHAPE_LINK_VALUE) {
            put_formatted(w, ", ");
            put_micro(w, micro_of(fault));
        }
        put_formatted(w, "%s", fault->one_way ? ", { one_way = true }" : "");
        break;
    case SIM_SHAPE_CLOCK:
        put_quoted_text(w, place);
        put_formatted(w, ", ");
        put_micro(w, micro_of(fault));
        break;
    case SIM_SHAPE_ACTION:
    case SIM_SHAPE_ACTION_TIME:
        put_quoted_text(w, fault->what);
        if (shape == SIM_SHAPE_ACTION_TIME) {
            put_formatted(w, ", ");
            put_micro(w, micro_of(fault));
        }
        put_options(w, sim, fault);
        break;
    case SIM_SHAPE_TIME:
        put_micro(w, micro_of(fault));
        break;
    }
}

void sim_fault_print(const struct sim *sim, const struct sim_fault *fault, char *text, size_t size)
{
    const struct sim_fault_row *row = sim_fault_row(fault->kind);
    struct writer w = {text, size, 0};

    if (row->shape == SIM_SHAPE_NODE ||
        (row->shape == SIM_SHAPE_SHARE && fault->place != SIM_NOWHERE) ||
        (row->shape == SIM_SHAPE_JOURNAL && fault->place >= SIM_NODE) ||
        (row->shape == SIM_SHAPE_SERVICE && service_of(fault)[0] == '\0')) {
        put_formatted(&w, "%s ", row->name);
        put_quoted_text(&w, sim_place_name(sim, fault->place));
        return;
    }
    put_formatted(&w, "%s(", row->name);
    put_arguments(&w, sim, fault);
    put_formatted(&w, ")");
}

/* ---- In words -------------------------------------------------------------------------------- */

static void say_service(struct writer *w, const struct sim *sim, const struct sim_fault *fault)
{
    static const struct {
        enum sim_fault_kind kind;
        const char *one, *all; /* what happens to it, to them */
    } words[] = {
        {SIM_CRASH_SERVICE, "crashes", "crash"},
        {SIM_HANG_SERVICE, "hangs", "hang"},
        {SIM_SLOW_SERVICE, "answers 10 s late", "answer 10 s late"},
        {SIM_JAM_SERVICE, "hangs, also after a restart", "hang, also after a restart"},
        {SIM_BREAK_SERVICE, "answers and does no work", "answer and do no work"},
        {SIM_RECOVER_SERVICE, "is well again", "are well again"},
        {SIM_REFUSE_STOP, "refuses to stop", "refuse to stop"},
        {SIM_REFUSE_START, "refuses to start", "refuse to start"},
        {SIM_CRASH_LOOP, "crashes after each start", "crash after each start"},
        {SIM_FAIL_UNIT, "keeps running, but its unit has failed",
         "keep running, but their units have failed"},
        {SIM_RUN_OUTSIDE_UNIT, "is started by hand outside its unit",
         "are started by hand outside their units"},
        {SIM_END_OUTSIDE_UNIT, "no longer runs outside its unit",
         "no longer run outside their units"},
        {SIM_SLOW_START, "starts slowly", "start slowly"},
        {SIM_SLOW_STOP, "stops slowly", "stop slowly"},
        {SIM_QUEUE_START, "waits in the job queue at each start",
         "wait in the job queue at each start"},
        {SIM_SURVIVE_STOP, "survives a stop", "survive a stop"},
        {SIM_SURVIVE_KILL, "survives a stop and a kill", "survive a stop and a kill"},
        {SIM_OBEY, "can be stopped and started again", "can be stopped and started again"},
    };
    const char *service = service_of(fault);
    size_t i = 0;

    while (words[i].kind != fault->kind) {
        i++;
    }
    put_formatted(
        w, "%s on %s %s", service[0] != '\0' ? service : "the services",
        sim_place_name(sim, fault->place), service[0] != '\0' ? words[i].one : words[i].all);
    if (sim_fault_row(fault->kind)->in_ms) {
        put_formatted(w, ": ");
        put_micro(w, micro_of(fault));
        put_formatted(w, " s");
    }
}

static void say_link(struct writer *w, const struct sim *sim, const struct sim_fault *fault)
{
    put_formatted(
        w, "the link %s %s %s %s ", fault->one_way ? "from" : "between",
        sim_place_name(sim, fault->place), fault->one_way ? "to" : "and",
        sim_place_name(sim, fault->other));
    if (fault->kind == SIM_CUT) {
        put_formatted(w, "is cut");
    } else if (fault->kind == SIM_RESTORE_LINK) {
        put_formatted(w, "is repaired");
    } else if (fault->kind == SIM_LOSSY) {
        put_formatted(w, "loses ");
        put_micro(w, micro_of(fault) * 100);
        put_formatted(w, " %% of its packets");
    } else {
        put_formatted(w, "is slower by ");
        put_micro(w, micro_of(fault));
        put_formatted(w, " s");
    }
}

static void say_share(struct writer *w, const struct sim *sim, const struct sim_fault *fault)
{
    const char *what = fault->kind == SIM_LOSE_SHARE        ? "is gone"
                       : fault->kind == SIM_READ_ONLY_SHARE ? "can only be read"
                                                            : "is there again";

    put_formatted(
        w, "the share %s %s%s", what, fault->place == SIM_NOWHERE ? "everywhere" : "on ",
        fault->place == SIM_NOWHERE ? "" : sim_place_name(sim, fault->place));
}

static void say_clock(struct writer *w, const struct sim *sim, const struct sim_fault *fault)
{
    put_formatted(
        w, "the clock of %s %s ", sim_place_name(sim, fault->place),
        fault->kind == SIM_JUMP_CLOCK ? "jumps by" : "drifts by");
    put_micro(w, micro_of(fault));
    put_formatted(w, fault->kind == SIM_JUMP_CLOCK ? " s" : " ppm");
}

static void say_action(struct writer *w, const struct sim *sim, const struct sim_fault *fault)
{
    put_formatted(w, "%s ", fault->what);
    if (fault->kind == SIM_ACTION_FAILS) {
        put_formatted(w, "fails");
    } else if (fault->kind == SIM_ACTION_LIES) {
        put_formatted(w, "does nothing and reports success");
    } else if (fault->kind == SIM_ACTION_DENIES) {
        put_formatted(w, "reports failure though it works");
    } else if (fault->kind == SIM_ACTION_WORKS) {
        put_formatted(w, "works again");
    } else if (fault->kind == SIM_ACTION_LATE || fault->kind == SIM_ACTION_TWICE) {
        put_formatted(w, "arrives %s", fault->kind == SIM_ACTION_TWICE ? "once more " : "");
        put_micro(w, micro_of(fault));
        put_formatted(w, " s later");
    } else {
        put_formatted(w, "takes ");
        put_micro(w, micro_of(fault));
        put_formatted(w, " s longer");
    }
    if (fault->place != SIM_NOWHERE) {
        put_formatted(w, " on %s", sim_place_name(sim, fault->place));
    }
    if (fault->times > 0) {
        put_formatted(w, ", %d time%s", fault->times, fault->times == 1 ? "" : "s");
    }
}

static void say_address(struct writer *w, const struct sim_fault *fault)
{
    const char *which = fault->what[0] != '\0' ? fault->what : "the floating address";

    if (fault->kind == SIM_STEAL_ADDRESS) {
        put_formatted(w, "another machine answers for %s", which);
    } else if (fault->kind == SIM_GIVE_ADDRESS_BACK) {
        put_formatted(w, "no other machine answers for %s any more", which);
    } else {
        put_formatted(w, "the next move of %s is missed until it is announced again", which);
    }
}

static const char *plain(enum sim_fault_kind kind)
{
    switch (kind) {
    case SIM_FENCE_FAILS:
        return "fencing fails";
    case SIM_FENCE_LIES:
        return "fencing reports success and does nothing";
    case SIM_FENCE_WORKS:
        return "fencing works";
    case SIM_VETO:
        return "a hook says no to planned moves";
    case SIM_NO_VETO:
        return "no hook says no any more";
    case SIM_LOSE_STORE:
        return "the lease store answers nobody";
    case SIM_RESTORE_STORE:
        return "the lease store is there again, and leases start their ttl again";
    case SIM_RESTORE_STORE_LATE:
        return "the lease store is there again, and what ran out meanwhile is gone";
    case SIM_ROLL_BACK_STORE:
        return "the lease store is put back to what it was before the last grant";
    case SIM_FILL_DISK:
        return "the journal's disk is full";
    default:
        return "the journal's disk has room again";
    }
}

static const char *node_words(const struct sim *sim, const struct sim_fault *fault)
{
    int node = fault->place - SIM_NODE;

    if (fault->kind == SIM_CRASH) {
        return "crashes";
    }
    if (fault->kind == SIM_HANG) {
        return "hangs";
    }
    if (fault->kind == SIM_HANG_DISK) {
        return "has a disk that hangs";
    }
    if (fault->kind == SIM_FILL_NODE_DISK) {
        return "has a full disk";
    }
    if (fault->kind == SIM_DELAY_WRITES) {
        return "keeps its writes in its cache";
    }
    if (fault->kind == SIM_HANG_WATCHER) {
        return "has a watcher that hangs";
    }
    if (fault->kind == SIM_SHUT_DOWN) {
        return "shuts down";
    }
    if (fault->kind == SIM_REFUSE_LOGIN) {
        return "refuses the login";
    }
    if (fault->kind == SIM_REPLACE) {
        return "is another machine from now on";
    }
    if (node >= 0 && node < sim->n_nodes && sim->node[node].old.exists) {
        return "is the old machine again";
    }
    return node >= 0 && node < sim->n_nodes && !sim->node[node].on ? "boots" : "goes on";
}

/* False: it is none of a Baton's. */
static bool say_baton(struct writer *w, const char *place, enum sim_fault_kind kind)
{
    switch (kind) {
    case SIM_HANG_BATON:
        put_formatted(w, "the Baton of %s hangs", place);
        return true;
    case SIM_RECOVER_BATON:
        put_formatted(w, "the Baton of %s goes on", place);
        return true;
    case SIM_KILL_GUARDIAN:
        put_formatted(w, "the guardian of %s is killed", place);
        return true;
    case SIM_FORGET_FENCING_TOKEN:
        put_formatted(w, "%s forgets its fencing token", place);
        return true;
    default:
        return false;
    }
}

void sim_fault_describe(
    const struct sim *sim, const struct sim_fault *fault, char *text, size_t size)
{
    const char *place = sim_place_name(sim, fault->place);
    struct writer w = {text, size, 0};

    if (say_baton(&w, place, fault->kind)) {
        return;
    }
    switch (sim_fault_row(fault->kind)->shape) {
    case SIM_SHAPE_ADDRESS:
        say_address(&w, fault);
        break;
    case SIM_SHAPE_NONE:
        put_formatted(&w, "%s", plain(fault->kind));
        break;
    case SIM_SHAPE_JOURNAL:
        put_formatted(&w, "%s", plain(fault->kind));
        if (fault->place >= SIM_NODE) {
            put_formatted(&w, " on %s", place);
        }
        break;
    case SIM_SHAPE_NODE:
        put_formatted(
            &w, "%s%s %s", fault->place == SIM_CONTROLLER ? "the " : "", place,
            node_words(sim, fault));
        break;
    case SIM_SHAPE_SERVICE:
    case SIM_SHAPE_SERVICE_TIME:
        say_service(&w, sim, fault);
        break;
    case SIM_SHAPE_THING:
        put_formatted(
            &w, "somebody %s %s %s on %s", fault->kind == SIM_BRING_UP ? "brings" : "takes",
            fault->what, fault->kind == SIM_BRING_UP ? "up" : "down", place);
        break;
    case SIM_SHAPE_LINK:
    case SIM_SHAPE_LINK_VALUE:
        say_link(&w, sim, fault);
        break;
    case SIM_SHAPE_SHARE:
        say_share(&w, sim, fault);
        break;
    case SIM_SHAPE_CLOCK:
        say_clock(&w, sim, fault);
        break;
    case SIM_SHAPE_ACTION:
    case SIM_SHAPE_ACTION_TIME:
        say_action(&w, sim, fault);
        break;
    case SIM_SHAPE_TIME:
        put_formatted(&w, "the answer that is due next comes ");
        put_micro(&w, micro_of(fault));
        put_formatted(&w, " s later");
        break;
    }
}
