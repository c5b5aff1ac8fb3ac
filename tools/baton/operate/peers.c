/* Prints the status lines for a group with batond on every node: which daemon makes the decisions,
 * the group's etcd lease, and the guardian process that stops the service if batond fails. */
#include "baton/cli/baton.h"

#include <string.h>

static void print_controller(FILE *out, const json_t *peers)
{
    fprintf(out, "  this is %s; ", json_text_at(peers, "self"));
    if (json_int_at(peers, "stale_ms") > 0) {
        fprintf(
            out, "%sno update from the other nodes for %s%s\n", ansi_status_colour("fail"),
            json_duration_text(peers, "stale_ms").text, ansi_reset());
    } else if (json_text_at(json_object_get(peers, "failsafe"), "active_node")[0] != '\0') {
        fputs("this node won't take over while the active node asks to serve without etcd\n", out);
    } else if (json_bool_at(peers, "unknown_owner")) {
        fprintf(
            out,
            "%setcd names an active node that is not configured here%s, so no node takes over\n",
            ansi_status_colour("fail"), ansi_reset());
    } else if (!json_bool_at(peers, "has_snapshot")) {
        fprintf(
            out, "%setcd has not answered yet%s\n", ansi_status_colour("unknown"), ansi_reset());
    } else if (json_text_at(peers, "owner")[0] == '\0') {
        fputs("no node owns the group: each batond decides whether its node takes over\n", out);
    } else if (strcmp(json_text_at(peers, "owner"), json_text_at(peers, "self")) == 0) {
        fputs("the local batond controls the group\n", out);
    } else {
        fprintf(out, "batond on %s controls the group\n", json_text_at(peers, "owner"));
    }
}

static void print_lease(FILE *out, const json_t *peers)
{
    const json_t *lease = json_object_get(peers, "lease");
    bool mine = json_bool_at(peers, "is_owner");

    fputs("    lease     ", out);
    if (mine && json_is_integer(json_object_get(lease, "valid_for_ms"))) {
        fprintf(out, "valid for another %s; ", json_duration_text(lease, "valid_for_ms").text);
    } else if (mine) {
        fprintf(out, "%smay have expired%s; ", ansi_status_colour("fail"), ansi_reset());
    }
    if (json_is_integer(json_object_get(lease, "renewed_ago_ms"))) {
        fprintf(out, "renewed %s ago", json_duration_text(lease, "renewed_ago_ms").text);
    } else {
        fputs("not renewed yet", out);
    }
    if (json_text_at(lease, "store")[0] != '\0') {
        fprintf(out, " at %s", json_text_at(lease, "store"));
    }
    fprintf(
        out, ", %lld renewals, %lld failed\n", (long long)json_int_at(lease, "renewals"),
        (long long)json_int_at(lease, "failures"));
    if (json_text_at(lease, "error")[0] != '\0') {
        fprintf(
            out, "              %s%s%s\n", ansi_status_colour("fail"), json_text_at(lease, "error"),
            ansi_reset());
    } else if (json_text_at(lease, "refusal")[0] != '\0') {
        fprintf(
            out, "              %setcd rejects writes%s: %s\n", ansi_status_colour("fail"),
            ansi_reset(), json_text_at(lease, "refusal"));
    }
}

static void print_guardian(FILE *out, const json_t *peers)
{
    const json_t *guardian = json_object_get(peers, "guardian");

    if (json_text_at(guardian, "error")[0] != '\0') {
        fprintf(
            out, "    guardian  %snone%s: %s\n", ansi_status_colour("fail"), ansi_reset(),
            json_text_at(guardian, "error"));
    } else if (json_bool_at(guardian, "armed")) {
        fprintf(
            out, "    guardian  armed, stops the service in %s unless batond renews the deadline\n",
            json_duration_text(guardian, "stops_in_ms").text);
    }
}

static void print_etcd_outage(FILE *out, const json_t *peers)
{
    const json_t *failsafe = json_object_get(peers, "failsafe");

    if (json_bool_at(failsafe, "serves")) {
        fprintf(
            out, "    failsafe  %setcd is unreachable%s; all other nodes consented %s ago\n",
            ansi_status_colour("unknown"), ansi_reset(),
            json_duration_text(failsafe, "consent_age_ms").text);
    } else if (json_bool_at(failsafe, "requesting")) {
        fprintf(
            out, "    failsafe  %setcd is unreachable%s; asking the other nodes for consent\n",
            ansi_status_colour("unknown"), ansi_reset());
    }
    if (json_text_at(failsafe, "error")[0] != '\0') {
        fprintf(out, "              %s\n", json_text_at(failsafe, "error"));
    }
}

void peers_print_status(FILE *out, const json_t *group)
{
    const json_t *peers = json_object_get(group, "peers");

    if (!json_is_object(peers)) {
        return;
    }
    print_controller(out, peers);
    print_lease(out, peers);
    print_guardian(out, peers);
    print_etcd_outage(out, peers);
    if (json_is_integer(json_object_get(peers, "consent_given_for_ms"))) {
        fprintf(
            out, "    consent   this node has promised not to take over for %s\n",
            json_duration_text(peers, "consent_given_for_ms").text);
    }
}

const char *peers_format_liveness(const json_t *node, char *text, size_t size)
{
    const char *blocked = json_text_at(node, "blocked");

    snprintf(
        text, size, "%s%s%s%s", json_bool_at(node, "alive") ? "alive" : "silent",
        blocked[0] != '\0' ? ", blocked (" : "", blocked, blocked[0] != '\0' ? ")" : "");
    return text;
}

void peers_print_forwarded(const json_t *answer, const char *group)
{
    const char *owner = json_text_at(answer, "owner");

    if (owner[0] != '\0') {
        printf("the move of %s was forwarded to batond on %s", group, owner);
    } else {
        printf("the move of %s was forwarded to all peers", group);
    }
}
