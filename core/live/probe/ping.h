/* ICMP echo: the two sockets that all pings share. */
#ifndef BATON_LIVE_PROBE_PING_H
#define BATON_LIVE_PROBE_PING_H

struct live;
struct pinger;

/* NULL is fine. */
void pinger_free(struct pinger *pinger);

#endif
