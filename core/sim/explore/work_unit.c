/* A piece of work: all faults at all places of one stem, or some random runs. */
#include "internal.h"

#include <stdlib.h>
#include <string.h>

void work_unit_result_fini(struct unit_result *result)
{
    int i;

    for (i = 0; i < result->n_leaves; i++) {
        free(result->leaf[i].place_ms);
    }
    free(result->leaf);
    free(result->key);
    memset(result, 0, sizeof *result);
}

/* A copy one larger, now and then, of an array that grows. */
static void *grown(void *array, int count, size_t size)
{
    if (count < 16 ? count == 0 : (count & (count - 1)) == 0) {
        array = realloc(array, size * (size_t)(count < 16 ? 16 : count * 2));
    }
    return array;
}

static void keep_keys(struct player *player, struct unit_result *result)
{
    int i;

    for (i = 0; i < player->n_keys; i++) {
        struct seen_entry entry = {
            player->key[i].key, player->key[i].takes_ms < 0 ? 0 : player->key[i].takes_ms};

        visited_add(player->own, entry.key, entry.takes_ms);
        result->key = grown(result->key, result->n_keys, sizeof entry);
        result->key[result->n_keys++] = entry;
    }
}

static void keep_places(
    const struct player *player, int from, int to, struct leaf leaf, struct unit_result *result)
{
    leaf.n_places = to - from;
    if (leaf.n_places <= 0) {
        return;
    }
    leaf.place_ms = malloc(sizeof leaf.place_ms[0] * (size_t)leaf.n_places);
    memcpy(leaf.place_ms, &player->place_ms[from], sizeof leaf.place_ms[0] * (size_t)leaf.n_places);
    result->leaf = grown(result->leaf, result->n_leaves, sizeof leaf);
    result->leaf[result->n_leaves++] = leaf;
}

/* Where the next level's faults strike after this one: before and after its repairs. */
static void keep_leaf(
    const struct player *player, int32_t at_ms, int32_t item, struct unit_result *result)
{
    struct leaf leaf = {.at_ms = at_ms, .item = item, .repaired_ms = -1};

    keep_places(player, 0, player->n_before, leaf, result);
    leaf.repaired_ms = (int32_t)player->course.repaired_ms;
    if (item >= 0) {
        keep_places(player, player->n_before, player->n_places, leaf, result);
    }
}

/* What a run came to. False where the unit ends with it. */
static bool keep_run(
    struct unit_place *place, const struct verdict *verdict, const struct sequence *sequence,
    struct unit_result *result)
{
    if (verdict->end == PLAY_CUT) {
        result->stopped = true;
        return false;
    }
    result->runs++;
    atomic_fetch_add_explicit(place->runs, 1, memory_order_relaxed);
    switch (verdict->end) {
    case PLAY_FAILED:
    case PLAY_ERROR:
        result->failed = verdict->end == PLAY_FAILED;
        result->broken = !result->failed;
        result->verdict = *verdict;
        result->sequence = *sequence;
        return false;
    case PLAY_WAITS:
        result->waits++;
        break;
    case PLAY_SAME:
        result->pruned++;
        break;
    default:
        break;
    }
    return true;
}

/* Is this one worth trying after these? */
static bool is_due(const struct menu *menu, const struct stem *stem, int item)
{
    int i;

    if (!menu->item[item].lifts) {
        return true;
    }
    for (i = 0; i < stem->n; i++) {
        if (menu->item[stem->step[i].item].lift == item) {
            return true;
        }
    }
    return false;
}

/* One fault from one copy. False where the unit ends. */
static bool try_one(
    struct unit_place *place, const struct stem *stem, int at, int item,
    const struct sequence *before, struct unit_result *result)
{
    struct sequence *sequence = place->sequence;
    struct player *player = &place->player;
    const struct work *work = place->work;
    const struct scenario_action *action = &work->menu->item[item].action;
    struct verdict verdict;

    verdict.end = PLAY_OK;
    atomic_store_explicit(&place->trial->at_ms, stem->place_ms[at], memory_order_relaxed);
    atomic_store_explicit(&place->trial->item, item, memory_order_relaxed);
    image_restore(player, &place->image[at]);
    player->sequence = NULL;
    player_do(player, action, false, &verdict);
    if (verdict.end == PLAY_NOTHING ||
        (verdict.end == PLAY_OK && run_digest(player->run) == place->image[at].digest)) {
        return true;
    }
    *sequence = *before;
    sequence_add(sequence, stem->place_ms[at], action, false);
    player->sequence = sequence;
    sequence->end_ms = run_now_ms(player->run);
    if (verdict.end == PLAY_OK) {
        if (player_seen(player)) {
            verdict.end = PLAY_SAME;
        } else {
            player_finish(player, work->places, &verdict);
            sequence->repaired_ms = player->course.repaired_ms;
        }
    }
    if (!keep_run(place, &verdict, sequence, result)) {
        return false;
    }
    keep_keys(player, result);
    if (work->places) {
        keep_leaf(player, stem->place_ms[at], item, result);
    }
    return true;
}

static void begin_sequence(struct sequence *sequence, const struct stem *stem)
{
    memset(sequence, 0, sizeof *sequence);
    sequence->start = stem->start;
    sequence->repaired_ms = -1;
}

/* What the stem did, and what was repaired after it. */
static void play_stem(
    struct unit_place *place, const struct stem *stem, struct sequence *sequence,
    struct verdict *verdict)
{
    struct player *player = &place->player;
    int i;

    begin_sequence(sequence, stem);
    player->sequence = sequence;
    player_begin(player, stem->start);
    for (i = 0; i < stem->n && verdict->end == PLAY_OK; i++) {
        const struct scenario_action *action = &place->work->menu->item[stem->step[i].item].action;

        player_go(player, stem->step[i].at_ms, verdict);
        if (verdict->end == PLAY_OK) {
            player_do(player, action, false, verdict);
            sequence_add(sequence, stem->step[i].at_ms, action, false);
        }
        if (verdict->end == PLAY_OK && stem->step[i].repaired_ms >= 0) {
            player_go(player, stem->step[i].repaired_ms, verdict);
        }
        if (verdict->end == PLAY_OK && stem->step[i].repaired_ms >= 0) {
            player_repair(player, verdict);
        }
    }
}

/* Play the stem, and keep a copy at each of its places. */
static bool copy_places(
    struct unit_place *place, const struct stem *stem, struct sequence *sequence,
    struct unit_result *result)
{
    struct verdict verdict;
    int i;

    verdict.end = PLAY_OK;
    play_stem(place, stem, sequence, &verdict);
    for (i = 0; i < stem->n_places && verdict.end == PLAY_OK; i++) {
        player_go(&place->player, stem->place_ms[i], &verdict);
        if (verdict.end == PLAY_OK) {
            image_keep(&place->player, &place->image[i]);
        }
    }
    return verdict.end == PLAY_OK || keep_run(place, &verdict, sequence, result);
}

static void do_stem(
    struct unit_place *place, const struct stem *stem, struct sequence *sequence,
    struct unit_result *result)
{
    const struct menu *menu = place->work->menu;
    int at, item;

    if (time_limit_is_over(place->work->limit)) {
        result->stopped = true;
        return;
    }
    if (!copy_places(place, stem, sequence, result)) {
        return;
    }
    /* From the last place to the first: a fault that does nothing for a while comes to the
     * next place in a state from which it was gone on already. */
    for (at = stem->n_places - 1; at >= 0; at--) {
        for (item = 0; item < menu->n; item++) {
            if (time_limit_is_over(place->work->limit)) {
                result->stopped = true;
                return;
            }
            if (is_due(menu, stem, item) && !try_one(place, stem, at, item, sequence, result)) {
                return;
            }
        }
    }
}

/* The stem as it is: what happens without any further fault? */
static void do_bare(
    struct unit_place *place, const struct stem *stem, struct sequence *sequence,
    struct unit_result *result)
{
    struct player *player = &place->player;
    struct verdict verdict;

    memset(&verdict, 0, sizeof verdict);
    begin_sequence(sequence, stem);
    player->sequence = sequence;
    player_begin(player, stem->start);
    player_finish(player, place->work->places, &verdict);
    sequence->repaired_ms = player->course.repaired_ms;
    if (keep_run(place, &verdict, sequence, result)) {
        keep_keys(player, result);
        keep_leaf(player, 0, -1, result);
    }
}

static void do_seeds(
    struct unit_place *place, int64_t unit, struct sequence *sequence, struct unit_result *result)
{
    const struct explore_setup *setup = place->work->setup;
    int64_t i = unit * UNIT_SEEDS;
    struct verdict verdict;

    for (; i < (unit + 1) * UNIT_SEEDS && i < setup->seeds; i++) {
        result->seed = setup->first_seed + (uint64_t)i;
        atomic_store_explicit(&place->trial->seed, (long long)result->seed, memory_order_relaxed);
        if (time_limit_is_over(place->work->limit)) {
            result->stopped = true;
            return;
        }
        sequence_random(place->work->menu, result->seed, sequence);
        if (setup->run.site->n_nodes == 1 && sequence->start == SEQUENCE_TWO) {
            sequence->start = SEQUENCE_ONE;
        }
        player_play(&place->player, sequence, &verdict);
        if (!keep_run(place, &verdict, sequence, result)) {
            return;
        }
    }
}

void work_unit_run(struct unit_place *place, int64_t unit, struct unit_result *result)
{
    const struct work *work = place->work;
    struct player *player = &place->player;
    struct sequence *sequence = calloc(1, sizeof *sequence);

    if (player->own != NULL) {
        visited_clear(player->own);
    }
    player->points = 0;
    if (work->stem == NULL) {
        do_seeds(place, unit, sequence, result);
    } else if (work->bare) {
        do_bare(place, &work->stem[unit], sequence, result);
    } else {
        do_stem(place, &work->stem[unit], sequence, result);
    }
    result->points = player->points;
    player->sequence = NULL;
    free(sequence);
}
