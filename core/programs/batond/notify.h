/* Reports the daemon's state to systemd with the sd_notify(3) protocol, one datagram per message.
 *
 * These functions do nothing if NOTIFY_SOCKET is not set. */
#ifndef BATON_PROGRAMS_BATOND_NOTIFY_H
#define BATON_PROGRAMS_BATOND_NOTIFY_H

#include <stdint.h>

/* Sends an sd_notify(3) state such as "READY=1". Never blocks; errors are ignored. */
void notify_systemd(const char *state);

/* Sends "RELOADING=1" with the monotonic timestamp that systemd requires. */
void notify_reloading(void);

/* Returns systemd's watchdog timeout in microseconds, or 0 if that watchdog is disabled. */
int64_t notify_watchdog_us(void);

#endif
