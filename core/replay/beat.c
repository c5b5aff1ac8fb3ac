/* Which of the recorded observations the policy would have made: on the beat of its own probe,
 * or at once, as the controller does where something is urgent to know. */
#include "internal.h"

/* A beat is a little early where the one before was late. */
static int64_t slack_ms(int64_t every_ms)
{
    return every_ms / 8;
}

/* That a tripwire tripped is not recorded. But the probe was asked out of turn then. */
static bool tripped(const struct replay *r, int node, int probe, int64_t began_ms)
{
    const struct replay_beat *beat = &r->beat[node][probe];
    const struct group *group = controller_group(r->controller);

    return replay_table(r)->probe[probe].tripwire && group->holder == node &&
           group->node[node].health[probe].last == GROUP_OK &&
           began_ms - beat->began_ms < beat->gap_ms - slack_ms(beat->gap_ms);
}

static bool is_due(struct replay_beat *beat, int64_t began_ms, int64_t every_ms)
{
    if (began_ms < beat->due_ms - slack_ms(every_ms)) {
        return false;
    }
    beat->due_ms = (began_ms - beat->due_ms >= every_ms ? began_ms : beat->due_ms) + every_ms;
    return true;
}

bool beat_asks(struct replay *r, int node, int probe, int64_t began_ms)
{
    struct replay_beat *beat = &r->beat[node][probe];
    bool due;

    beat->urgent = beat->urgent || tripped(r, node, probe, began_ms);
    beat->gap_ms = beat->began_ms != 0 ? began_ms - beat->began_ms : 0;
    beat->began_ms = began_ms;
    due = is_due(beat, began_ms, replay_table(r)->probe[probe].every_ms);
    return due || beat->urgent;
}

void beat_answered(struct replay *r, int node, int probe, enum group_outcome before)
{
    const struct group_rules *rules = &replay_table(r)->rules;
    const struct group_health *health = &controller_group(r->controller)->node[node].health[probe];
    int i;

    if (health->last != GROUP_FAIL || health->status == GROUP_FAIL) {
        r->beat[node][probe].urgent = false; /* it was not so, or it is known */
    }
    if (rules->probe[probe].heartbeat && before == GROUP_OK && health->last == GROUP_FAIL) {
        for (i = 0; i < rules->n_probes; i++) {
            r->beat[node][i].urgent = r->beat[node][i].urgent || i != probe;
        }
    }
}
