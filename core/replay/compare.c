/* Old decisions and new ones, side by side in the order of time. */
#include "base/memory.h"
#include "internal.h"

#include <stdlib.h>
#include <string.h>

struct replay_decision *compare_add(struct replay *r, struct replay_list *list)
{
    struct replay_decision *more;

    if (list->count == REPLAY_DECISIONS_MAX) { /* nothing is compared then */
        list->full = true;
        list->count = 0;
    }
    more = &list->decision[list->count];
    memset(more, 0, sizeof *more);
    more->order = list->count++ + (list == &r->new ? INT64_MAX / 2 : 0);
    return more;
}

static bool like(const struct replay_decision *a, const struct replay_decision *b)
{
    enum group_plan_kind kind[2] = {a->kind, b->kind};
    int i;

    for (i = 0; i < 2; i++) { /* a start is a failover from nobody */
        kind[i] = kind[i] == GROUP_PLAN_START ? GROUP_PLAN_FAILOVER : kind[i];
    }
    return kind[0] == kind[1] && a->target == b->target;
}

static int64_t apart_ms(const struct replay_decision *a, const struct replay_decision *b)
{
    int64_t ms = a->wall_ms - b->wall_ms;

    return ms < 0 ? -ms : ms;
}

static bool is_taken(const struct replay *r, const struct replay_decision *decision)
{
    int i;

    for (i = 0; i < r->n_rows; i++) {
        if (r->row[i].new == decision) {
            return true;
        }
    }
    return false;
}

/* The new decision that is the same, or the same at another time. */
static const struct replay_decision *find_match(
    const struct replay *r, const struct replay_decision *old)
{
    const struct replay_decision *best = NULL;
    int i;

    for (i = 0; i < r->new.count && !old->by_operator; i++) {
        const struct replay_decision *new = &r->new.decision[i];

        if (like(old, new) && apart_ms(old, new) <= REPLAY_PAIR_MS &&
            (best == NULL || apart_ms(old, new) < apart_ms(old, best)) && !is_taken(r, new)) {
            best = new;
        }
    }
    return best;
}

static int64_t time_of(const struct replay_row *row)
{
    if (row->old == NULL || (row->new != NULL && row->new->wall_ms < row->old->wall_ms)) {
        return row->new->wall_ms;
    }
    return row->old->wall_ms;
}

/* Made at one moment: as they were decided, the old ones first. */
static int64_t order_of(const struct replay_row *row)
{
    return row->old != NULL ? row->old->order : row->new->order;
}

static int by_time(const void *a, const void *b)
{
    int64_t at_a = time_of(a), at_b = time_of(b);

    if (at_a != at_b) {
        return at_a < at_b ? -1 : 1;
    }
    return order_of(a) < order_of(b) ? -1 : 1;
}

/* At least one of the two was decided in the part that is compared. */
static bool is_wanted(const struct replay *r, const struct replay_row *row)
{
    int64_t from_ms = r->setup.from_ms;

    return (row->old != NULL && row->old->wall_ms >= from_ms) ||
           (row->new != NULL && row->new->wall_ms >= from_ms);
}

static void keep_wanted(struct replay *r)
{
    int i, n = r->n_rows;

    r->n_rows = 0;
    for (i = 0; i < n; i++) {
        struct replay_row row = r->row[i];
        bool decided = row.old != NULL && !row.old->by_operator;

        if (is_wanted(r, &row)) {
            r->row[r->n_rows++] = row;
            r->sum.old += decided;
            r->sum.new += row.new != NULL;
            r->sum.same += decided && row.same;
        }
    }
}

void compare_all(struct replay *r)
{
    size_t most = (size_t)r->old.count + (size_t)r->new.count + 1;
    int i;

    memory_free(r->row);
    r->n_rows = 0;
    r->row = memory_zeroed(most, sizeof r->row[0]);
    for (i = 0; i < r->old.count; i++) {
        struct replay_row *row = &r->row[r->n_rows];
        const struct replay_decision *old = &r->old.decision[i];

        row->old = old;
        row->new = find_match(r, old);
        row->same =
            old->by_operator || (row->new != NULL &&apart_ms(old, row->new) <= REPLAY_SAME_MS);
        r->n_rows++;
    }
    for (i = 0; i < r->new.count; i++) {
        if (!is_taken(r, &r->new.decision[i])) {
            r->row[r->n_rows++] = (struct replay_row){.new = &r->new.decision[i]};
        }
    }
    keep_wanted(r);
    qsort(r->row, (size_t)r->n_rows, sizeof r->row[0], by_time);
}
