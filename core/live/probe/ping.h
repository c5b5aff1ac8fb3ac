/* The ICMP sockets for IPv4 and IPv6 that all ping probes share. */
#ifndef BATON_LIVE_PROBE_PING_H
#define BATON_LIVE_PROBE_PING_H

struct pinger;

/* Closes the ping sockets. Accepts NULL. */
void pinger_free(struct pinger *pinger);

#endif
