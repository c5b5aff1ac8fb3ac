/* Converts the group's enums to and from the stable names that logs, JSON and hooks use. */
#include "internal.h"

#include <string.h>

#define NAME(names, value)                                                                         \
    ((unsigned)(value) < sizeof(names) / sizeof((names)[0]) ? (names)[(unsigned)(value)] : "?")

const char *group_move_kind_name(enum group_move_kind kind)
{
    static const char *const names[] = {
        [GROUP_MOVE_NONE] = "none",         [GROUP_MOVE_FAILOVER] = "failover",
        [GROUP_MOVE_FAILBACK] = "failback", [GROUP_MOVE_MANUAL] = "move",
        [GROUP_MOVE_RESTORE] = "restore",   [GROUP_MOVE_REMEDIATION] = "remediation",
        [GROUP_MOVE_EVICT] = "evict",       [GROUP_MOVE_START] = "start",
    };

    return NAME(names, kind);
}

enum group_move_kind group_parse_move_kind(const char *name)
{
    for (int kind = GROUP_MOVE_START; kind > GROUP_MOVE_NONE && name != NULL; kind--) {
        if (strcmp(group_move_kind_name((enum group_move_kind)kind), name) == 0) {
            return (enum group_move_kind)kind;
        }
    }
    return GROUP_MOVE_NONE;
}

bool group_move_is_planned(enum group_move_kind kind)
{
    return kind == GROUP_MOVE_FAILBACK || kind == GROUP_MOVE_MANUAL;
}

bool group_move_changes_owner(enum group_move_kind kind)
{
    return kind == GROUP_MOVE_FAILOVER || kind == GROUP_MOVE_START || group_move_is_planned(kind);
}

const char *group_step_name(enum group_step_kind kind)
{
    static const char *const names[] = {
        [GROUP_STEP_ASK] = "before-move",
        [GROUP_STEP_STOP] = "stop",
        [GROUP_STEP_STATUS] = "status",
        [GROUP_STEP_FENCE] = "fence",
        [GROUP_STEP_GRANT] = "grant",
        [GROUP_STEP_START] = "start",
        [GROUP_STEP_KILL] = "kill",
        [GROUP_STEP_SYNC] = "sync",
        [GROUP_STEP_REMEDIATION] = "remediation",
        [GROUP_STEP_POWER] = "fence-status",
        [GROUP_STEP_ARM] = "arm the watcher",
        [GROUP_STEP_DRAIN] = "drain the mail queue",
    };

    return NAME(names, kind);
}

static bool is_resource_step(enum group_step_kind kind)
{
    return kind == GROUP_STEP_START || kind == GROUP_STEP_STOP || kind == GROUP_STEP_KILL;
}

const char *group_step_action_name(const struct group *group, enum group_step_kind kind, int action)
{
    if (is_resource_step(kind)) {
        return group->rules.resource[action].name;
    }
    if (kind == GROUP_STEP_POWER || kind == GROUP_STEP_FENCE) {
        return group->rules.fence[action].name;
    }
    return kind == GROUP_STEP_REMEDIATION ? group->rules.remediation[action].action.name : "";
}

const char *group_format_step(
    const struct group *group, enum group_step_kind kind, int action, char *text, size_t size)
{
    const char *name = group_step_name(kind),
               *subject = group_step_action_name(group, kind, action);
    size_t len = strlen(name);

    if (subject[0] == '\0') {
        effects_format_text(text, size, "%s%s", name, kind == GROUP_STEP_SYNC ? " the share" : "");
    } else if (strncmp(subject, name, len) == 0 && subject[len] == ' ') {
        effects_format_text(text, size, "%s", subject);
    } else {
        effects_format_text(
            text, size, "%s%s %s", name, is_resource_step(kind) ? "" : ":", subject);
    }
    return text;
}

static bool is_step(const char *step, enum group_step_kind kind)
{
    size_t len = strlen(group_step_name(kind));

    return strncmp(step, group_step_name(kind), len) == 0 && strcspn(step, " :") == len;
}

bool group_describe_fence(const char *step, struct text_buffer *out)
{
    const char *colon = strstr(step, ": "), *method = colon != NULL ? colon + 2 : step;
    bool was_off = is_step(step, GROUP_STEP_POWER);

    if (!was_off && !is_step(step, GROUP_STEP_FENCE)) {
        return false;
    }
    text_append(
        out, "%s (%s)", was_off ? "is off already" : "is fenced",
        strcmp(method, "hook fence") == 0 ? "fence hook" : method);
    return true;
}

const char *group_step_status_name(enum group_step_status status)
{
    static const char *const names[] = {
        [GROUP_STEP_PENDING] = "pending", [GROUP_STEP_RECORDING] = "recording",
        [GROUP_STEP_RUNNING] = "running", [GROUP_STEP_RESTING] = "resting",
        [GROUP_STEP_DONE] = "done",       [GROUP_STEP_FAILED] = "failed",
        [GROUP_STEP_SKIPPED] = "skipped",
    };

    return NAME(names, status);
}

const char *group_resource_state_name(enum group_resource_state state)
{
    static const char *const names[] = {"unknown",  "stopped", "starting", "running",
                                        "stopping", "failed",  "pending",  "waiting"};

    return NAME(names, state);
}

const char *group_outcome_name(enum group_outcome outcome)
{
    static const char *const names[] = {"unknown", "ok", "fail"};

    return NAME(names, outcome);
}

const char *group_answer_name(enum group_answer answer)
{
    static const char *const names[] = {"unsure", "yes", "no"};

    return NAME(names, answer);
}

const char *group_blocked_name(enum group_blocked blocked)
{
    static const char *const names[] = {
        [GROUP_BLOCKED_NONE] = "none",
        [GROUP_BLOCKED_SPLIT_BRAIN] = "split-brain",
        [GROUP_BLOCKED_UNCONFIRMED] = "unconfirmed",
        [GROUP_BLOCKED_JOURNAL] = "journal",
        [GROUP_BLOCKED_FROZEN] = "frozen",
        [GROUP_BLOCKED_EPOCH] = "epoch",
        [GROUP_BLOCKED_ASK] = "ask",
    };

    return NAME(names, blocked);
}

const char *group_notice_name(enum group_notice notice)
{
    static const char *const names[] = {
        [GROUP_NOTICE_TRANSITION] = "transition",
        [GROUP_NOTICE_FAILOVER] = "failover",
        [GROUP_NOTICE_FAILBACK] = "failback",
        [GROUP_NOTICE_COMPLETED] = "completed",
        [GROUP_NOTICE_CANCELLED] = "cancelled",
        [GROUP_NOTICE_FAILED] = "failed",
        [GROUP_NOTICE_UNEXPECTED] = "unexpected-instance",
        [GROUP_NOTICE_REMEDIATION] = "remediation",
        [GROUP_NOTICE_BLOCKED] = "blocked",
        [GROUP_NOTICE_PAUSED] = "paused",
        [GROUP_NOTICE_RESUMED] = "resumed",
        [GROUP_NOTICE_ADOPTED] = "adopted",
        [GROUP_NOTICE_STALE] = "stale",
        [GROUP_NOTICE_UNREADY] = "unready",
        [GROUP_NOTICE_READY] = "ready",
        [GROUP_NOTICE_DRILLED] = "drilled",
        [GROUP_NOTICE_DRILL_FAILED] = "drill-failed",
        [GROUP_NOTICE_MAINTENANCE] = "maintenance",
        [GROUP_NOTICE_MAINTENANCE_END] = "maintenance-end",
        [GROUP_NOTICE_MAINTENANCE_REMINDER] = "maintenance-reminder",
        [GROUP_NOTICE_DOWN] = "down",
        [GROUP_NOTICE_UP] = "up",
        [GROUP_NOTICE_SHADOWED] = "shadowed",
        [GROUP_NOTICE_ALERT] = "alert",
        [GROUP_NOTICE_NOTED] = "noted",
    };

    return NAME(names, notice);
}

const char *group_record_kind_name(enum group_record_kind kind)
{
    static const char *const names[] = {
        [GROUP_REC_TRANSITION] = "transition", [GROUP_REC_MOVE_BEGIN] = "move-begin",
        [GROUP_REC_STEP_BEGIN] = "step-begin", [GROUP_REC_STEP_END] = "step-end",
        [GROUP_REC_GRANT] = "grant",           [GROUP_REC_RELEASE] = "release",
        [GROUP_REC_MOVE_END] = "move-end",     [GROUP_REC_PAUSE] = "pause",
        [GROUP_REC_RESUME] = "resume",         [GROUP_REC_BLOCKED] = "blocked",
        [GROUP_REC_BELIEF] = "belief",         [GROUP_REC_NOTE] = "note",
        [GROUP_REC_DRILL] = "drill",
    };

    return NAME(names, kind);
}

bool group_parse_record_kind(const char *name, enum group_record_kind *kind)
{
    for (int i = GROUP_REC_TRANSITION; i <= GROUP_REC_DRILL; i++) {
        if (strcmp(group_record_kind_name((enum group_record_kind)i), name) == 0) {
            *kind = (enum group_record_kind)i;
            return true;
        }
    }
    return false;
}

const char *group_wanted_name(enum group_wanted wanted)
{
    static const char *const names[] = {
        [GROUP_WANT_RUNNING] = "running",
        [GROUP_WANT_STOPPED] = "stopped",
        [GROUP_WANT_PAUSED] = "paused",
    };

    return names[wanted];
}

const char *group_command_name(enum group_command command)
{
    static const char *const names[] = {
        [GROUP_CMD_FAILOVER] = "failover",
        [GROUP_CMD_FAILBACK] = "failback",
        [GROUP_CMD_PAUSE] = "pause",
        [GROUP_CMD_RESUME] = "resume",
        [GROUP_CMD_CONFIRM_STOPPED] = "confirm-stopped",
        [GROUP_CMD_MAINTENANCE] = "maintenance",
        [GROUP_CMD_MAINTAINED] = "end of maintenance",
        [GROUP_CMD_DRILL] = "drill",
        [GROUP_CMD_OBSERVE] = "observation",
        [GROUP_CMD_FENCE_DRILL] = "fence drill",
        [GROUP_CMD_RELOAD] = "reload",
        [GROUP_CMD_STOP] = "stop",
        [GROUP_CMD_START] = "start",
        [GROUP_CMD_RESTART] = "restart",
        [GROUP_CMD_CONFIRM_RESET] = "confirm-stopped --reset",
        [GROUP_CMD_REMOVE] = "removal",
    };

    return NAME(names, command);
}

const char *group_node_name(const struct group *group, int node)
{
    return node >= 0 && node < group->n_nodes ? group->node[node].name : "nobody";
}

int group_find_node(const struct group *group, const char *name)
{
    return names_find(NODES_OF(group), name);
}

bool group_is_notice_name(const char *event)
{
    for (int i = 0; i < GROUP_NOTICES; i++) {
        if (strcmp(event, group_notice_name((enum group_notice)i)) == 0) {
            return true;
        }
    }
    return strcmp(event, "move-end") == 0 || strcmp(event, "before-stop") == 0;
}

const char *const group_reply_names[GROUP_REPLIES + 1] = {
    [GROUP_REPLY_NONE] = "none",
    [GROUP_REPLY_CLOSED] = "closed",
    [GROUP_REPLY_FAILED] = "failed",
    [GROUP_REPLY_OK] = "ok",
    [GROUP_REPLY_REDIRECT] = "redirect",
    [GROUP_REPLY_LIMITED] = "limited",
    [GROUP_REPLY_WARNING] = "warning",
    [GROUP_REPLY_FULL] = "full",
    [GROUP_REPLY_NO_SPACE] = "no_space",
    [GROUP_REPLY_MISFIT] = "misfit",
    [GROUP_REPLY_NO_MAILBOX] = "no_mailbox",
    [GROUP_REPLY_UNAVAILABLE] = "unavailable",
    [GROUP_REPLY_DEFERRED] = "deferred",
    [GROUP_REPLY_REFUSED] = "refused",
    [GROUP_REPLY_BUSY] = "busy",
    [GROUP_REPLY_STALLED] = "stalled",
    [GROUP_REPLY_ERROR] = "error",
    [GROUP_REPLY_NO_BACKEND] = "no_backend",
    [GROUP_REPLY_NO_STORAGE] = "no_storage",
    [GROUP_REPLY_LOCAL_ERROR] = "local_error",
    [GROUP_REPLY_SLOW] = "slow",
    [GROUP_REPLY_UNMOUNTED] = "unmounted",
    [GROUP_REPLY_STALE] = "stale",
    [GROUP_REPLY_READ_ONLY] = "read_only",
    [GROUP_REPLY_CROWDED] = "crowded",
    [GROUP_REPLY_WITNESSED] = "witnessed",
    [GROUP_REPLY_SERVES_CLIENTS] = "serves_clients",
};
