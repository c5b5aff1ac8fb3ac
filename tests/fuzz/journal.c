/* Fuzzes the journal reader with a corrupt database file. */
#include "fuzz.h"
#include "remember.h"

#include <fcntl.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *file = fuzz_journal_path();
    int fd = open(file, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    fuzz_assert(fd >= 0 && write(fd, data, size) == (ssize_t)size);
    close(fd);
    read_journal(file);
    remove_journal();
    return 0;
}
