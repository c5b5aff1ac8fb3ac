#include "api/status/probe_text.h"

#include "base/text_json.h"

#include <string.h>

/* The probes of the library that are not described by their request. */
static const struct {
    const char *name, *text;
} known[] = {
    {"address", "no other machine answers for the floating addresses"},
    {"announced", "the floating address is announced, and no other machine has it"},
    {"api", "SmarterMail's API reports no stopped service"},
    {"clock", "the server's clock agrees with the controller's"},
    {"disk", "the server's own disk is writable"},
    {"gateway", "the server reaches the gateway"},
    {"link", "the interface has a link"},
    {"neighbour", "no other machine answers for the cluster's address"},
    {"power", "a fenced server is switched on again"},
    {"share", "the share is mounted and writable"},
    {"spool", "the spool is not growing too long"},
    {"uplink", "the controller reaches the network"},
    {"watcher", "self-fencing is armed"},
    {"watcher_lease", "the lease for self-fencing is renewed"},
    {"winrm", "the server's WinRM port answers"},
};

json_t *probe_text_to_json(const struct policy *policy, int index)
{
    const struct policy_probe *probe = &policy_definition(policy)->probe[index];
    const struct group_probe_rules *rules = &policy_definition(policy)->rules.probe[index];
    size_t len = strcspn(rules->name, "0123456789");

    if (policy_probe_port(probe) != 0) {
        return json_sprintf(
            "port %d %s%s", policy_probe_port(probe),
            probe->request.kind == WORLD_HTTP ? "serves a web page" : "answers",
            probe->floating ? " at the floating address" : "");
    }
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (strncmp(rules->name, known[i].name, len) == 0 && known[i].name[len] == '\0') {
            return json_string(known[i].text);
        }
    }
    return json_string(
        rules->heartbeat                       ? "the server answers pings"
        : rules->external                      ? "your monitoring system has no alarm"
        : rules->answers                       ? "the server's ssh port answers"
        : rules->needed                        ? "a requirement of the service is met"
        : rules->own                           ? "the service passes its check"
        : probe->scripted                      ? "a function of the policy succeeds"
        : probe->request.kind == WORLD_ADDRESS ? "the server has the floating address"
                                               : "a command of the policy succeeds");
}
