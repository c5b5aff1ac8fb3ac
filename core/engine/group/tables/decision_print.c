/* Formats the decision table as plain text. */
#include "base/text.h"
#include "decision.h"

#include <string.h>

#define COLUMNS  80
#define TEXT_MAX 256

void decision_append_wrapped(struct text_buffer *out, int indent, const char *text)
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

/* Headings of the printed decision table: the conditions common to the rows from `first` on. */
static const struct {
    int first;
    unsigned excludes;
    const char *text;
} sections[] = {
    {10, 0, "Before anything else:"},
    {13, DECISION_BUSY | DECISION_UNSURE,
     "If no operation is in progress, and all servers were checked:"},
    {18, DECISION_BUSY | DECISION_UNSURE, "If also no operation on the service is due:"},
};
#define SECTIONS (sizeof sections / sizeof sections[0])

static void append_row(struct text_buffer *out, const struct decision_row *row, unsigned implied)
{
    char text[TEXT_MAX] = "";

    for (unsigned i = 0; i < 2 * DECISION_FACTS; i++) {
        unsigned bit = 1u << i % DECISION_FACTS;
        unsigned set = i < DECISION_FACTS ? row->needs : row->excludes & ~implied;

        if ((set & bit) != 0) {
            text_join(
                text, sizeof text, ", ", "%s%s", i < DECISION_FACTS ? "" : "not ",
                decision_fact_name((enum decision_fact)bit));
        }
    }
    text_append(
        out, "%3d  %-6s %-10s  ", row->id, decision_operation_name(row->operation),
        decision_server_name(row->server));
    decision_append_wrapped(out, 24, text);
    text_append(out, "     ");
    decision_append_wrapped(out, 5, row->why);
}

size_t decision_print_text(char *buffer, size_t size)
{
    struct text_buffer out = {buffer, size, 0};
    const struct decision_row *rows;
    size_t count, section = 0;

    rows = decision_rows(&count);
    decision_append_wrapped(
        &out, 0,
        "This table selects the next operation of a group. The first row that matches the current "
        "facts decides. Baton runs that row's operation, waits for it to end, and consults the "
        "table "
        "again. \"notify\" means: wait, and notify an operator.");
    text_append(&out, "\nrow  operation          if\n");
    for (size_t i = 0; i < count; i++) {
        if (section < SECTIONS && rows[i].id == sections[section].first) {
            text_append(&out, "\n%s\n", sections[section++].text);
        }
        append_row(&out, &rows[i], sections[section - 1].excludes);
    }
    text_append(
        &out, "\n"
              "What the facts mean. The active node is the node with the latest grant.\n\n");
    for (unsigned fact = 1; fact < 1u << DECISION_FACTS; fact <<= 1) {
        text_append(&out, "%-14s", decision_fact_name((enum decision_fact)fact));
        decision_append_wrapped(&out, 14, decision_fact_meaning((enum decision_fact)fact));
    }
    return out.len;
}
