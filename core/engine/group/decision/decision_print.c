/* The table of decisions as text for people. */
#include "base/text.h"
#include "decision.h"

#include <stdio.h>
#include <string.h>

#define COLUMNS  80
#define TEXT_MAX 256

/* The rest of a line that has `indent` columns already, and lines below it that begin there. */
static void put_folded(struct text_buffer *out, int indent, const char *text)
{
    int column = indent;

    while (*text != '\0') {
        int len = (int)strcspn(text, " ");

        if (column > indent && column + 1 + len > COLUMNS) {
            text_append(out, "\n%*s", indent, "");
            column = indent;
        }
        text_append(out, "%s%.*s", column > indent ? " " : "", len, text);
        column += len + (column > indent);
        text += len + (text[len] == ' ');
    }
    text_append(out, "\n");
}

/* What all rows from one on have in common is said once. */
static const struct {
    int first;
    unsigned bars;
    const char *text;
} parts[] = {
    {10, 0, "Before anything else:"},
    {20, DECISION_BUSY | DECISION_UNSURE, "If no order is under way, and all servers were asked:"},
    {40, DECISION_BUSY | DECISION_UNSURE | DECISION_PAUSED | DECISION_OTHER,
     "If nothing runs beside the active node either, and the group is not paused:"},
};
#define PARTS (sizeof parts / sizeof parts[0])

static void put_row(struct text_buffer *out, const struct decision_row *row, unsigned said)
{
    char text[TEXT_MAX] = "";
    size_t used = 0;
    unsigned i;

    for (i = 0; i < 2 * DECISION_FACTS; i++) {
        unsigned bit = 1u << i % DECISION_FACTS;
        unsigned set = i < DECISION_FACTS ? row->needs : row->bars & ~said;

        if ((set & bit) != 0) {
            used += (size_t)snprintf(
                text + used, sizeof text - used, "%s%s%s", used > 0 ? ", " : "",
                i < DECISION_FACTS ? "" : "not ", decision_fact_name((enum decision_fact)bit));
        }
    }
    text_append(
        out, "%3d  %-6s %-10s  ", row->id, decision_operation_name(row->order),
        decision_server_name(row->server));
    put_folded(out, 24, text);
    text_append(out, "     ");
    put_folded(out, 5, row->why);
}

size_t decision_print_text(char *buffer, size_t size)
{
    struct text_buffer out = {buffer, size, 0};
    const struct decision_row *rows;
    size_t count, i, part = 0;
    unsigned fact;

    rows = decision_rows(&count);
    put_folded(
        &out, 0,
        "What a group does next. One row matches what is true now; its order is given, its end "
        "awaited, and the table is asked again. \"tell\" means: wait, and notify a person.");
    text_append(&out, "\nrow  order              if\n");
    for (i = 0; i < count; i++) {
        if (part < PARTS && rows[i].id >= parts[part].first) {
            text_append(&out, "\n%s\n", parts[part++].text);
        }
        put_row(&out, &rows[i], parts[part - 1].bars);
    }
    text_append(
        &out, "\n"
              "What the facts mean. The active node is the node with the latest grant.\n\n");
    for (fact = 1; fact < 1u << DECISION_FACTS; fact <<= 1) {
        text_append(&out, "%-8s", decision_fact_name((enum decision_fact)fact));
        put_folded(&out, 8, decision_fact_meaning((enum decision_fact)fact));
    }
    return out.len;
}
