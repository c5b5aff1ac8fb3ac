#include "engine/policy/sandbox/pattern.h"

#include <assert.h>
#include <lauxlib.h>
#include <string.h>

#define STEPS_PER_INSTRUCTION 8
#define CHARGE_STEPS          256 /* matching steps are charged to the budget in batches of this size */

struct run {
    lua_State *L;
    struct pattern *pattern;
    const char *subject;
    size_t len;
    size_t steps; /* matching steps not yet charged to the budget */
};

static void charge_steps(struct run *run)
{
    limits_charge(run->L, (lua_Integer)(run->steps / STEPS_PER_INSTRUCTION) + 1);
    run->steps = 0;
}

static void count_steps(struct run *run, size_t steps)
{
    run->steps += steps;
    if (run->steps >= CHARGE_STEPS) {
        charge_steps(run);
    }
}

/* Returns the subject's byte at `at`, or 0 outside the subject. */
static uint8_t byte_at(const struct run *run, size_t at)
{
    return at < run->len ? (uint8_t)run->subject[at] : 0;
}

static bool is_byte_in_set(const struct pattern_set *set, uint8_t byte)
{
    return (set->bits[byte / 32] >> (byte % 32)) & 1;
}

static bool item_matches_byte(const struct run *run, const struct pattern_item *item, size_t at)
{
    uint8_t byte;

    if (at >= run->len) {
        return false;
    }
    byte = (uint8_t)run->subject[at];
    switch (item->kind) {
    case ITEM_BYTE:
        return byte == item->byte;
    case ITEM_CLASS:
        return pattern_class_contains(item->byte, byte);
    case ITEM_SET:
        return is_byte_in_set(&run->pattern->set[item->index], byte);
    default:
        return true;
    }
}

static void push_backtrack_point(
    struct run *run, const struct pattern_item *item, size_t least, size_t at)
{
    struct pattern *pattern = run->pattern;

    assert(pattern->n_choices < pattern->choices_max);
    pattern->choice[pattern->n_choices++] =
        (struct pattern_choice){.item = (uint32_t)(item - pattern->item), .least = least, .at = at};
}

/* Matches a repeated pattern item (greedily, or lazily for '-'), and saves a backtrack point. */
static bool match_repeat(struct run *run, const struct pattern_item *item, size_t *at)
{
    size_t least = *at, most = *at;

    if (item->repeat == REPEAT_ONCE) {
        *at += 1;
        return item_matches_byte(run, item, *at - 1);
    }
    if (item->repeat == REPEAT_FEW) {
        push_backtrack_point(run, item, least, most);
        return true;
    }
    while (item_matches_byte(run, item, most) && !(item->repeat == REPEAT_MAYBE && most > least)) {
        most++;
        count_steps(run, 1);
    }
    if (item->repeat == REPEAT_SOME && most == least++) {
        return false;
    }
    if (most > least) {
        push_backtrack_point(run, item, least, most);
    }
    *at = most;
    return true;
}

static bool match_balanced(struct run *run, const struct pattern_item *item, size_t *at)
{
    size_t depth = 1;

    if (*at >= run->len || byte_at(run, *at) != item->byte) {
        return false;
    }
    for (size_t i = *at + 1; i < run->len; i++) {
        count_steps(run, 1);
        if (byte_at(run, i) == item->closer) {
            depth--;
        } else if (byte_at(run, i) == item->byte) {
            depth++;
        }
        if (depth == 0) {
            *at = i + 1;
            return true;
        }
    }
    return false;
}

static bool match_back_reference(struct run *run, const struct pattern_item *item, size_t *at)
{
    const struct pattern_capture *capture = &run->pattern->capture[item->index];
    size_t len = capture->to - capture->from;

    count_steps(run, len / 16);
    if (len > run->len - *at ||
        memcmp(run->subject + capture->from, run->subject + *at, len) != 0) {
        return false;
    }
    *at += len;
    return true;
}

static bool is_at_frontier(const struct run *run, const struct pattern_item *item, size_t at)
{
    const struct pattern_set *set = &run->pattern->set[item->index];

    return !is_byte_in_set(set, at > 0 ? byte_at(run, at - 1) : 0) &&
           is_byte_in_set(set, byte_at(run, at));
}

static bool match_item(struct run *run, const struct pattern_item *item, size_t *at)
{
    struct pattern_capture *capture = run->pattern->capture;

    switch (item->kind) {
    case ITEM_OPEN:
    case ITEM_POSITION:
        capture[item->index].from = *at;
        return true;
    case ITEM_CLOSE:
        capture[item->index].to = *at;
        return true;
    case ITEM_BALANCE:
        return match_balanced(run, item, at);
    case ITEM_FRONTIER:
        return is_at_frontier(run, item, *at);
    case ITEM_BACKREF:
        return match_back_reference(run, item, at);
    case ITEM_NEVER:
        return false;
    case ITEM_LAST:
        return *at == run->len;
    case ITEM_ERROR:
        charge_steps(run);
        luaL_error(run->L, "%s", run->pattern->wrong);
        return false;
    default:
        return match_repeat(run, item, at);
    }
}

/* Backtracks: retries the last repetition with one byte less ('-': more). NULL if none is left. */
static const struct pattern_item *backtrack(struct run *run, size_t *at)
{
    struct pattern *pattern = run->pattern;

    while (pattern->n_choices > 0) {
        struct pattern_choice *choice = &pattern->choice[pattern->n_choices - 1];
        const struct pattern_item *item = &pattern->item[choice->item];

        count_steps(run, 1);
        if (item->repeat == REPEAT_FEW && item_matches_byte(run, item, choice->at)) {
            *at = ++choice->at;
            return item;
        }
        if (item->repeat != REPEAT_FEW && choice->at > choice->least) {
            *at = --choice->at;
            return item;
        }
        pattern->n_choices--;
    }
    return NULL;
}

static bool match_at(struct run *run, size_t from, size_t *to)
{
    const struct pattern_item *item = run->pattern->item;
    size_t at = from;

    run->pattern->n_choices = 0;
    while (item->kind != ITEM_DONE) {
        count_steps(run, 1);
        if (!match_item(run, item, &at)) {
            item = backtrack(run, &at);
            if (item == NULL) {
                return false;
            }
        }
        item++;
    }
    *to = at;
    return true;
}

/* Returns the first position from `start` on at which a match can begin. Quoting a script searches
 * tens of kilobytes for one byte, which must not exhaust the budget on a slow machine. */
static size_t skip_to_candidate(struct run *run, size_t start)
{
    const struct pattern_item *first = run->pattern->item;
    const char *found;
    size_t at;

    if (run->pattern->anchored || first->kind != ITEM_BYTE || first->repeat != REPEAT_ONCE) {
        return start;
    }
    found = memchr(run->subject + start, first->byte, run->len - start);
    at = found != NULL ? (size_t)(found - run->subject) : run->len;
    count_steps(run, (at - start) / 4);
    return at;
}

bool pattern_search_find(lua_State *L, struct search *search, size_t start, size_t not_to)
{
    struct run run = {
        .L = L, .pattern = search->pattern, .subject = search->subject, .len = search->len};
    bool found = false;

    for (; start <= search->len && !found; start++) {
        start = skip_to_candidate(&run, start);
        count_steps(&run, 1);
        if (match_at(&run, start, &search->to) && search->to != not_to) {
            search->from = start;
            found = true;
        }
        if (search->pattern->anchored) {
            break;
        }
    }
    charge_steps(&run);
    return found;
}

void pattern_search_push_capture(lua_State *L, const struct search *search, int index)
{
    const struct pattern *pattern = search->pattern;
    const struct pattern_capture *capture = &pattern->capture[index];

    if (index == 0 && pattern->n_captures == 0) {
        lua_pushlstring(L, search->subject + search->from, search->to - search->from);
    } else if (index >= pattern->n_captures) {
        luaL_error(L, "invalid capture index %%%d", index + 1);
    } else if (capture->kind == CAPTURE_OPEN) {
        luaL_error(L, "unfinished capture");
    } else if (capture->kind == CAPTURE_POSITION) {
        lua_pushinteger(L, (lua_Integer)capture->from + 1);
    } else {
        lua_pushlstring(L, search->subject + capture->from, capture->to - capture->from);
    }
}

int pattern_search_push_captures(lua_State *L, const struct search *search)
{
    int n = search->pattern->n_captures > 0 ? search->pattern->n_captures : 1;

    luaL_checkstack(L, n, "too many captures");
    for (int i = 0; i < n; i++) {
        pattern_search_push_capture(L, search, i);
    }
    return n;
}
