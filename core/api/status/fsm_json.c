#include "api/status/fsm_json.h"

#include "engine/fsm/fsm.h"
#include "engine/group/hold.h"
#include "engine/group/knowledge/health/condition.h"
#include "engine/group/tables/decision.h"

static json_t *states_to_json(unsigned set)
{
    json_t *array = json_array();

    for (unsigned state = 0; state < FSM_STATES; state++) {
        if ((set & FSM_BIT(state)) != 0) {
            json_array_append_new(array, json_string(fsm_state_name((enum fsm_state)state)));
        }
    }
    return array;
}

static json_t *needs_to_json(unsigned set)
{
    json_t *array = json_array();

    for (unsigned bit = 0; bit < 16; bit++) {
        if ((set & (1u << bit)) != 0) {
            json_array_append_new(
                array, json_string(fsm_describe_condition((enum fsm_fact)(1u << bit))));
        }
    }
    return array;
}

json_t *fsm_json_transitions(void)
{
    json_t *array = json_array();
    const struct fsm_row *rows;
    size_t count;

    rows = fsm_rows(&count);
    for (size_t i = 0; i < count; i++) {
        json_array_append_new(
            array, json_pack(
                       "{s:i,s:o,s:s,s:o,s:o,s:s,s:s}", "id", rows[i].id, "from",
                       states_to_json(rows[i].from), "event", fsm_event_name(rows[i].on), "needs",
                       needs_to_json(rows[i].needs), "excludes", needs_to_json(rows[i].excludes),
                       "to", fsm_state_name(rows[i].to), "why", rows[i].why));
    }
    return array;
}

static json_t *conditions_to_json(unsigned set)
{
    json_t *array = json_array();

    for (unsigned fact = 1; fact < 1u << DECISION_FACTS; fact <<= 1) {
        if ((set & fact) != 0) {
            json_array_append_new(array, json_string(decision_fact_name((enum decision_fact)fact)));
        }
    }
    return array;
}

static json_t *row_to_json(const struct decision_row *row)
{
    return json_pack(
        "{s:i,s:o,s:o,s:s,s:s*,s:s}", "id", row->id, "needs", conditions_to_json(row->needs),
        "excludes", conditions_to_json(row->excludes), "operation",
        decision_operation_name(row->operation), "server",
        row->server != DECISION_NOBODY ? decision_server_name(row->server) : NULL, "why", row->why);
}

json_t *fsm_json_decisions(void)
{
    json_t *facts = json_array(), *array = json_array();
    const struct decision_row *rows;
    size_t count;

    for (unsigned fact = 1; fact < 1u << DECISION_FACTS; fact <<= 1) {
        json_array_append_new(
            facts, json_pack(
                       "{s:s,s:s}", "name", decision_fact_name((enum decision_fact)fact), "meaning",
                       decision_fact_meaning((enum decision_fact)fact)));
    }
    rows = decision_rows(&count);
    for (size_t i = 0; i < count; i++) {
        json_array_append_new(array, row_to_json(&rows[i]));
    }
    return json_pack("{s:o,s:o}", "facts", facts, "rows", array);
}

json_t *fsm_json_conditions(void)
{
    json_t *array = json_array();
    size_t count;
    const struct condition_row *rows = condition_rows(&count);

    for (size_t i = 0; i < count; i++) {
        json_array_append_new(
            array, json_pack(
                       "{s:i,s:s,s:s,s:s,s:s?}", "id", (int)rows[i].id, "name", rows[i].name, "if",
                       rows[i].when, "condition", condition_name(rows[i].condition), "until",
                       rows[i].until));
    }
    return json_pack("{s:o}", "rows", array);
}

json_t *fsm_json_holds(void)
{
    json_t *array = json_array();

    for (enum hold_name name = HOLD_NONE + 1; name < HOLDS; name++) {
        const struct hold_row *row = holds_get_row(name);
        json_auto_t *kinds = json_array();

        for (int i = 0; i < HOLD_KINDS; i++) {
            if ((row->applies_to >> i & 1) != 0) {
                json_array_append_new(
                    kinds, json_string(holds_kind_name((enum hold_kind)(1 << i))));
            }
        }
        json_array_append_new(
            array,
            json_pack(
                "{s:s,s:s,s:O,s:s,s:s}", "name", row->name, "class", holds_class_name(row->class),
                "applies_to", kinds, "if", row->meaning, "advice", row->advice));
    }
    return json_pack("{s:o}", "rows", array);
}
