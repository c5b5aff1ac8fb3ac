/* Fuzzes the parser of alerts from monitoring systems. The first line of the input is the
 * Content-Type, and the rest is the body. */
#include "api/alert_read.h"
#include "fuzz.h"

#include <stdlib.h>

static const struct site site = {
    .group = "mail",
    .floating = "10.9.0.100/24",
    .n_nodes = 2,
    .node = {
        {.name = "server01", .address = "10.9.0.1"},
        {.name = "server02", .address = "mx2.example.com"}}};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fuzz_bytes rest = {data, size}, line = {0};
    struct baton_error error;
    struct alert_list list;
    char *type;

    fuzz_line(&rest, &line);
    type = fuzz_text(line.data, line.size);
    if (alert_parse_body(type, (const char *)rest.data, rest.size, &site, &list, &error) ==
        BATON_OK) {
        fuzz_assert(list.count >= 0 && list.count <= ALERT_READ_MAX);
        for (int i = 0; i < list.count; i++) {
            fuzz_assert(list.alert[i].node == GROUP_NOBODY || list.alert[i].node < site.n_nodes);
        }
        alert_list_free(&list);
    }
    free(type);
    return 0;
}
