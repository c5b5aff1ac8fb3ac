/* A configuration file, read as the daemon reads it: alone, and as one of several peers. */
#include "config/config.h"
#include "fuzz.h"

#include <stdlib.h>

/* True where it can be read, and speaks of peers. */
static bool read_it(const char *file, const char *self)
{
    struct baton_error error = {0};
    struct config *config = NULL;
    struct site site;
    enum baton_err err = self != NULL ? config_load_as(file, self, &config, &error)
                                      : config_load(file, &config, &error);
    bool peers = config != NULL && config->peers != NULL;

    fuzz_must((err == BATON_OK) == (config != NULL));
    fuzz_must((err == BATON_OK) == (error.text[0] == '\0'));
    for (int i = 0; config != NULL && i < config->n_groups; i++) {
        config_site(config, &config->group[i], &site);
    }
    config_free(config);
    return peers;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *file = fuzz_file(data, size);
    struct config_failover failover;
    struct baton_error error;

    if (read_it(file, NULL)) {
        read_it(file, "server02");
    }
    if (config_parse_failover((const char *)data, size, &failover, &error) == BATON_OK) {
        free(failover.shared_system_files_path);
        free(failover.failover_ip_address);
    }
    return 0;
}
