/* Writes the standard process_* metrics of batond: CPU time, memory and file descriptors. */
#include "api/metrics/metrics_internal.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

static int64_t cpu_time_us(void)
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
        exposition_write_header(
            page, "process_virtual_memory_bytes", "gauge", "Virtual memory of batond.");
        exposition_write_sample(page, "process_virtual_memory_bytes", NULL, all * page_size, 1);
        exposition_write_header(
            page, "process_resident_memory_bytes", "gauge", "Resident memory of batond.");
        exposition_write_sample(
            page, "process_resident_memory_bytes", NULL, resident * page_size, 1);
    }
    fclose(file);
}

static void write_descriptors(struct metrics_page *page)
{
    DIR *directory = opendir("/proc/self/fd");
    struct rlimit limit;
    int64_t count = -3; /* excludes ".", ".." and the descriptor of this directory */

    if (directory == NULL) {
        return;
    }
    while (readdir(directory) != NULL) {
        count++;
    }
    closedir(directory);
    exposition_write_header(page, "process_open_fds", "gauge", "Open file descriptors of batond.");
    exposition_write_sample(page, "process_open_fds", NULL, count, 1);
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY) {
        exposition_write_header(
            page, "process_max_fds", "gauge", "Maximum number of open file descriptors of batond.");
        exposition_write_sample(page, "process_max_fds", NULL, (int64_t)limit.rlim_cur, 1);
    }
}

void metrics_write_process(struct metrics_page *page, int64_t began_wall_ms)
{
    exposition_write_header(
        page, "process_cpu_seconds_total", "counter", "Processor time of batond, user and system.");
    exposition_write_sample(page, "process_cpu_seconds_total", NULL, cpu_time_us(), 1000000);
    exposition_write_header(
        page, "process_start_time_seconds", "gauge",
        "Start time of batond, in seconds since 1970.");
    exposition_write_sample(page, "process_start_time_seconds", NULL, began_wall_ms, 1000);
    write_memory(page);
    write_descriptors(page);
}
