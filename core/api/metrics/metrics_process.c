/* What the kernel says of batond, by the names that every exporter gives it. */
#include "api/metrics/metrics_internal.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

static int64_t used_us(void)
{
    struct rusage usage;

    if (getrusage(RUSAGE_SELF, &usage) != 0) {
        return 0;
    }
    return (int64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000000 +
           usage.ru_utime.tv_usec + usage.ru_stime.tv_usec;
}

static void write_memory(struct metrics_page *page)
{
    FILE *file = fopen("/proc/self/statm", "re");
    int64_t all, resident, page_size = sysconf(_SC_PAGESIZE);
    char line[128], *end;

    if (file == NULL) {
        return;
    }
    if (fgets(line, sizeof line, file) != NULL) {
        all = strtoll(line, &end, 10);
        resident = strtoll(end, NULL, 10);
        exposition_head(page, "process_virtual_memory_bytes", "gauge", "Virtual memory of batond.");
        exposition_value(page, "process_virtual_memory_bytes", NULL, all * page_size, 1);
        exposition_head(
            page, "process_resident_memory_bytes", "gauge", "Resident memory of batond.");
        exposition_value(page, "process_resident_memory_bytes", NULL, resident * page_size, 1);
    }
    fclose(file);
}

static void write_descriptors(struct metrics_page *page)
{
    DIR *folder = opendir("/proc/self/fd");
    struct rlimit limit;
    int64_t count = -3; /* ".", ".." and the folder's own */

    if (folder == NULL) {
        return;
    }
    while (readdir(folder) != NULL) {
        count++;
    }
    closedir(folder);
    exposition_head(page, "process_open_fds", "gauge", "Open file descriptors of batond.");
    exposition_value(page, "process_open_fds", NULL, count, 1);
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY) {
        exposition_head(
            page, "process_max_fds", "gauge", "File descriptors that batond may have open.");
        exposition_value(page, "process_max_fds", NULL, (int64_t)limit.rlim_cur, 1);
    }
}

void process_write(struct metrics_page *page, int64_t began_wall_ms)
{
    exposition_head(
        page, "process_cpu_seconds_total", "counter", "Processor time of batond, user and system.");
    exposition_value(page, "process_cpu_seconds_total", NULL, used_us(), 1000000);
    exposition_head(
        page, "process_start_time_seconds", "gauge", "When batond started, since 1970.");
    exposition_value(page, "process_start_time_seconds", NULL, began_wall_ms, 1000);
    write_memory(page);
    write_descriptors(page);
}
