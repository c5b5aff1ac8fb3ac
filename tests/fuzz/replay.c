/* Runs a fuzz target as a test: processes each file in the given directories once. A failing input
 * ends the program; its name is the last line of the output. */
#include "fuzz.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define TIMEOUT_S 100 /* per input; most take under 1 ms */

static void replay_file(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct stat status;
    uint8_t *data;

    fuzz_assert(fd >= 0 && fstat(fd, &status) == 0);
    data = malloc((size_t)status.st_size); /* exact size, for the sanitizers */
    fuzz_assert(read(fd, data, (size_t)status.st_size) == status.st_size);
    close(fd);
    printf("%s\n", path);
    fflush(stdout);
    alarm(TIMEOUT_S);
    LLVMFuzzerTestOneInput(data, (size_t)status.st_size);
    alarm(0);
    free(data);
}

int main(int argc, char **argv)
{
    struct dirent **entry;
    int passed = 0, i, n;

    for (; argc > 1; argc--, argv++) {
        n = scandir(argv[1], &entry, NULL, alphasort);
        fuzz_assert(n >= 0);
        for (i = 0; i < n; i++) {
            char path[4096];

            snprintf(path, sizeof path, "%s/%s", argv[1], entry[i]->d_name);
            if (entry[i]->d_name[0] != '.') {
                replay_file(path);
                passed++;
            }
            free(entry[i]);
        }
        free(entry);
    }
    printf("%d passed, 0 failed\n", passed);
    return passed > 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
