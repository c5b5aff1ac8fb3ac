/* Fuzzes the editor of SmarterMail's failoverConfig.xml. The values that were set must be read
 * back, and well-formed XML must stay well-formed. */
#include "fuzz.h"
#include "migrate/rewrite/rewrite.h"

#include <libxml/parser.h>
#include <stdlib.h>
#include <string.h>

static bool is_xml(const char *text, size_t len)
{
    xmlDoc *doc = xmlReadMemory(
        text, (int)len, NULL, NULL, XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);

    xmlFreeDoc(doc);
    return doc != NULL;
}

static void check_edited(const char *text, size_t len, const struct failover_settings *wanted)
{
    struct failover_settings now;
    struct baton_error error;

    fuzz_assert(failover_config_read(text, len, &now, &error) == BATON_OK);
    fuzz_assert(strcmp(now.shared_system_files_path, wanted->shared_system_files_path) == 0);
    fuzz_assert(strcmp(now.failover_ip_address, wanted->failover_ip_address) == 0);
    fuzz_assert(now.is_enabled == wanted->is_enabled);
    failover_config_fini(&now);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char path[] = "\\\\nas\\mail & <more>", address[] = "10.9.0.100";
    const struct failover_settings wanted = {path, address, 1};
    struct failover_settings before;
    struct baton_error error;
    const char *text = (const char *)data;
    char *edited = NULL;
    size_t len = 0;

    failover_config_read(text, size, &before, &error);
    failover_config_fini(&before);
    if (failover_config_edit(text, size, &wanted, &edited, &len, &error) == BATON_OK) {
        check_edited(edited, len, &wanted);
        fuzz_assert(size == 0 || !is_xml(text, size) || is_xml(edited, len));
    }
    free(edited);
    return 0;
}
