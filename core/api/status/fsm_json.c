#include "api/status/fsm_json.h"

#include "engine/fsm/fsm.h"
#include "engine/group/decision/decision.h"

static json_t *state_set_to_json(unsigned set)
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

static json_t *fsm_condition_names_to_json(unsigned set)
{
    json_t *array = json_array();
    unsigned bit;

    for (bit = 0; bit < 16; bit++) {
        if ((set & (1u << bit)) != 0) {
            json_array_append_new(
                array, json_string(fsm_describe_condition((enum fsm_fact)(1u << bit))));
        }
    }
    return array;
}

json_t *fsm_transitions_to_json(void)
{
    json_t *array = json_array();
    const struct fsm_row *rows;
    size_t i, count;

    rows = fsm_transition_table(&count);
    for (i = 0; i < count; i++) {
        json_array_append_new(
            array, json_pack(
                       "{s:i,s:o,s:s,s:o,s:o,s:s,s:s}", "id", rows[i].id, "from",
                       state_set_to_json(rows[i].from), "event", fsm_event_name(rows[i].on),
                       "needs", fsm_condition_names_to_json(rows[i].needs), "excludes",
                       fsm_condition_names_to_json(rows[i].excludes), "to",
                       fsm_state_name(rows[i].to), "why", rows[i].why));
    }
    return array;
}

static json_t *decision_conditions_to_json(unsigned set)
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

static json_t *decision_table_row_to_json(const struct decision_row *row)
{
    return json_pack(
        "{s:i,s:o,s:o,s:s,s:s*,s:s}", "id", row->id, "needs",
        decision_conditions_to_json(row->needs), "excludes",
        decision_conditions_to_json(row->excludes), "operation",
        decision_operation_name(row->operation), "server",
        row->server != DECISION_NOBODY ? decision_server_role_name(row->server) : NULL, "why",
        row->why);
}

json_t *decision_table_to_json(void)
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
    rows = decision_table_rows(&count);
    for (i = 0; i < count; i++) {
        json_array_append_new(array, decision_table_row_to_json(&rows[i]));
    }
    return json_pack("{s:o,s:o}", "facts", facts, "rows", array);
}
