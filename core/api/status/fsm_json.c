#include "api/status/fsm_json.h"

#include "engine/fsm/fsm.h"
#include "engine/group/decision/decision.h"

static json_t *states_of(unsigned set)
{
    json_t *array = json_array();
    unsigned state;

    for (state = 0; state < FSM_STATES; state++) {
        if ((set & FSM_BIT(state)) != 0) {
            json_array_append_new(array, json_string(fsm_state_name((enum fsm_state)state)));
        }
    }
    return array;
}

static json_t *facts_of(unsigned set)
{
    json_t *array = json_array();
    unsigned bit;

    for (bit = 0; bit < 16; bit++) {
        if ((set & (1u << bit)) != 0) {
            json_array_append_new(array, json_string(fsm_fact_name((enum fsm_fact)(1u << bit))));
        }
    }
    return array;
}

json_t *control_json_machine(void)
{
    json_t *array = json_array();
    const struct fsm_row *rows;
    size_t i, count;

    rows = fsm_rows(&count);
    for (i = 0; i < count; i++) {
        json_array_append_new(
            array,
            json_pack(
                "{s:i,s:o,s:s,s:o,s:o,s:s,s:s}", "id", rows[i].id, "from", states_of(rows[i].from),
                "event", fsm_event_name(rows[i].on), "needs", facts_of(rows[i].needs), "bars",
                facts_of(rows[i].bars), "to", fsm_state_name(rows[i].to), "why", rows[i].why));
    }
    return array;
}

static json_t *decision_facts_of(unsigned set)
{
    json_t *array = json_array();
    unsigned fact;

    for (fact = 1; fact < 1u << DECISION_FACTS; fact <<= 1) {
        if ((set & fact) != 0) {
            json_array_append_new(array, json_string(decision_fact_name((enum decision_fact)fact)));
        }
    }
    return array;
}

static json_t *decision_json(const struct decision_row *row)
{
    json_t *object = json_pack(
        "{s:i,s:o,s:o,s:s}", "id", row->id, "needs", decision_facts_of(row->needs), "bars",
        decision_facts_of(row->bars), "operation", decision_operation_name(row->order));

    if (row->server != DECISION_NOBODY) {
        json_object_set_new(object, "server", json_string(decision_server_name(row->server)));
    }
    json_object_set_new(object, "why", json_string(row->why));
    return object;
}

json_t *control_json_decisions(void)
{
    json_t *facts = json_array(), *array = json_array();
    const struct decision_row *rows;
    size_t i, count;
    unsigned fact;

    for (fact = 1; fact < 1u << DECISION_FACTS; fact <<= 1) {
        json_array_append_new(
            facts, json_pack(
                       "{s:s,s:s}", "name", decision_fact_name((enum decision_fact)fact), "meaning",
                       decision_fact_meaning((enum decision_fact)fact)));
    }
    rows = decision_rows(&count);
    for (i = 0; i < count; i++) {
        json_array_append_new(array, decision_json(&rows[i]));
    }
    return json_pack("{s:o,s:o}", "facts", facts, "rows", array);
}
