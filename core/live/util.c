#include "live/util.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

int64_t util_read_clock_us(clockid_t clock)
{
    struct timespec now;

    clock_gettime(clock, &now);
    return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

void util_set_timer_us(struct event *timer, int64_t delay_us)
{
    event_add(timer, &(struct timeval){delay_us / 1000000, delay_us % 1000000});
}

void util_set_timer_ms(struct event *timer, int64_t delay_ms)
{
    event_add(timer, &(struct timeval){delay_ms / 1000, delay_ms % 1000 * 1000});
}

int util_start_thread(pthread_t *thread, size_t stack_size, void *(*run)(void *), void *arg)
{
    pthread_attr_t attributes;
    sigset_t all, before;
    int failed;

    pthread_attr_init(&attributes);
    if (stack_size > 0) {
        pthread_attr_setstacksize(&attributes, stack_size);
    }
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    failed = pthread_create(thread, &attributes, run, arg);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    pthread_attr_destroy(&attributes);
    return failed;
}

char *util_strdup(const char *text)
{
    return text != NULL ? strdup(text) : NULL;
}

/* Returns the size of the allocation for `len` bytes and a NUL: a power of two. */
static size_t round_capacity(size_t len)
{
    size_t size = 256;

    while (size <= len) {
        size *= 2;
    }
    return size;
}

void util_append_bytes(char **text, size_t *len, const char *data, size_t data_len)
{
    if (*text == NULL || *len + data_len >= round_capacity(*len)) {
        *text = realloc(*text, round_capacity(*len + data_len));
    }
    memcpy(*text + *len, data, data_len);
    *len += data_len;
    (*text)[*len] = '\0';
}
