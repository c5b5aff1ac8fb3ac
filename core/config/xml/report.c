#include "config/xml/report.h"

#include <assert.h>
#include <search.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int rank_file(const struct report *report, const char *file)
{
    for (int i = 0; i < report->count; i++) {
        if (strcmp(report->item[i].file, file) == 0) {
            return report->item[i].rank;
        }
    }
    return report->count;
}

void report_add_error(
    struct report *report, enum baton_err code, const char *file, int line, const char *format, ...)
{
    struct report_item *item;
    va_list args;
    int len;

    report->code = report->code == BATON_OK ? code : report->code;
    if (report->count == REPORT_MAX) {
        report->more++;
        return;
    }
    item = &report->item[report->count];
    va_start(args, format);
    len = vasprintf(&item->text, format, args);
    va_end(args);
    assert(len >= 0);
    item->rank = rank_file(report, file);
    item->file = strdup(file);
    item->line = line;
    item->order = report->count++;
}

/* Orders errors by file, in the order of each file's first error, and then by line. */
static int compare_by_location(const void *a, const void *b)
{
    const struct report_item *x = a, *y = b;

    if (x->rank != y->rank) {
        return x->rank - y->rank;
    }
    return x->line != y->line ? (x->line > y->line) - (x->line < y->line) : x->order - y->order;
}

static int format_error(char *line, size_t size, const struct report_item *item)
{
    return item->line > 0 ? snprintf(line, size, "%s:%d: %s", item->file, item->line, item->text)
                          : snprintf(line, size, "%s: %s", item->file, item->text);
}

enum baton_err report_join_errors(struct report *report, struct baton_error *error)
{
    char all[BATON_ERROR_TEXT_MAX] = "", line[BATON_ERROR_TEXT_MAX];
    size_t at = 0, room = sizeof all - 24; /* reserve space for the line "… and N more" */
    int i;

    if (report->code == BATON_OK) {
        return BATON_OK;
    }
    qsort(report->item, (size_t)report->count, sizeof report->item[0], compare_by_location);
    for (i = 0; i < report->count; i++) {
        int len = format_error(line, sizeof line, &report->item[i]);

        if (i > 0 && at + (size_t)len + 1 >= room) {
            break;
        }
        at += (size_t)snprintf(all + at, room - at, "%s%s", i > 0 ? "\n" : "", line);
        at = at < room ? at : room - 1;
    }
    if (i < report->count || report->more > 0) {
        snprintf(all + at, sizeof all - at, "\n… and %d more", report->count - i + report->more);
    }
    return baton_fail(error, report->code, "%s", all);
}

static int compare_paths(const void *one, const void *other)
{
    return strcmp(one, other);
}

bool report_add_checked_file(struct report *report, const char *path)
{
    if (tfind(path, &report->checked_files, compare_paths) != NULL) {
        return false;
    }
    tsearch(strdup(path), &report->checked_files, compare_paths);
    return true;
}

void report_fini(struct report *report)
{
    tdestroy(report->checked_files, free);
    for (int i = 0; i < report->count; i++) {
        free(report->item[i].file);
        free(report->item[i].text);
    }
    memset(report, 0, sizeof *report);
}
