#include "base/spelling.h"
#include "base/text.h"

#include <string.h>

#define DURATION_MAX_MS (1e6 * 86400000)

static bool is_digit(char letter)
{
    return letter >= '0' && letter <= '9';
}

/* Reads a decimal number, and advances `text`. strtod would depend on the locale. */
static double read_number(const char **text)
{
    const char *at = *text;
    double number = 0, weight = 1;

    for (; is_digit(*at); at++) {
        number = number * 10 + (*at - '0');
    }
    if (at[0] == '.' && is_digit(at[1])) {
        for (at++; is_digit(*at); at++) {
            weight /= 10;
            number += weight * (*at - '0');
        }
    }
    *text = at;
    return number;
}

/* Reads a unit, and advances `text`. Returns its milliseconds, or 0 if there is no unit. */
static int read_unit(const char **text)
{
    static const struct {
        const char *name;
        int ms;
    } units[] = {{"ms", 1},    {"s", 1000},    {"min", 60000},
                 {"m", 60000}, {"h", 3600000}, {"d", 86400000}};

    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        size_t len = strlen(units[i].name);

        if (strncmp(*text, units[i].name, len) == 0) {
            *text += len;
            return units[i].ms;
        }
    }
    return 0;
}

bool spelling_parse_duration(const char *text, int64_t *ms)
{
    const char *at = text;
    double sum_ms = 0;

    while (is_digit(*at)) {
        bool is_first = at == text;
        double number = read_number(&at);
        bool is_bare = is_first && *at == '\0';
        int unit_ms = is_bare ? 1000 : read_unit(&at);

        if (unit_ms == 0) {
            return false;
        }
        sum_ms += number * unit_ms;
    }
    if (at == text || *at != '\0' || sum_ms > DURATION_MAX_MS) {
        return false;
    }
    *ms = (int64_t)(sum_ms + 0.5);
    return true;
}

bool spelling_lacks_unit(const char *text)
{
    return is_digit(text[0]) && text[strspn(text, "0123456789.")] == '\0';
}

bool spelling_resembles_clock(const char *text)
{
    size_t whole = strspn(text, "0123456789");
    const char *rest = text + whole;
    bool has_minutes = rest[0] == '.' && is_digit(rest[1]) && rest[1] < '6' && is_digit(rest[2]);
    bool has_clock_digits = (whole >= 2 && text[0] == '0') || (whole <= 2 && has_minutes);

    rest += has_minutes ? 3 : 0;
    return whole > 0 && has_clock_digits && (rest[0] == '\0' || strcmp(rest, "h") == 0);
}

bool spelling_is_true(const char *text)
{
    return text_equals(text, "true") || text_equals(text, "yes");
}

bool spelling_is_false(const char *text)
{
    return text_equals(text, "false") || text_equals(text, "no");
}
