/* Formats the table of holds as plain text. */
#include "engine/group/decision/internal.h"

static const char *const introductions[] = {
    [HOLD_SAFETY] = "These protect \"never two\" or the data. No policy can drop them.",
    [HOLD_RULE] = "These follow your commands, your configuration, or the policy's own conditions.",
    [HOLD_JUDGEMENT] = "These are guesses that the action would not help. The policy's key `holds` "
                       "can drop them. While clients are down, each ends by itself.",
};

static void append_row(struct text_buffer *out, const struct hold_row *row)
{
    char kinds[GROUP_TEXT_MAX] = "", text[2 * GROUP_TEXT_MAX];

    for (int i = 0; i < HOLD_KINDS; i++) {
        if ((row->applies_to >> i & 1) != 0) {
            text_join(kinds, sizeof kinds, " ", "%s", holds_kind_name((enum hold_kind)(1 << i)));
        }
    }
    text_append(out, "%-17s %s\n    ", row->name, kinds);
    FORMAT_TEXT(text, "If %s. %s", row->meaning, row->advice);
    decision_append_wrapped(out, 4, text);
}

size_t holds_print_text(char *buffer, size_t size)
{
    struct text_buffer out = {buffer, size, 0};

    decision_append_wrapped(
        &out, 0,
        "A hold keeps Baton from beginning a move or a repair. Each row has the hold's name, and "
        "the kinds of action to which it applies.");
    for (enum hold_class class = HOLD_SAFETY; class <= HOLD_JUDGEMENT; class ++) {
        text_append(&out, "\nClass %s\n", holds_class_name(class));
        decision_append_wrapped(&out, 0, introductions[class]);
        text_append(&out, "\n");
        for (enum hold_name name = HOLD_NONE + 1; name < HOLDS; name++) {
            if (holds_get_row(name)->class == class) {
                append_row(&out, holds_get_row(name));
            }
        }
    }
    return out.len;
}
