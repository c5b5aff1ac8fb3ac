/* The health address for load balancers: plain HTTP, no token.
 *
 * "/GROUP" is answered with 200 while this node serves that group under its lease; "/" stands for
 * the only group. Any other request gets 503. The answer has no body and tells nothing else.
 *
 * Anybody can connect, and the loop that answers also renews the lease. So connections, their size
 * and their time are bounded. That is why it does not use evhttp, which accepts without a limit.
 * If the port is taken, that is logged and tried again; the service does not depend on it.
 */
#ifndef BATON_API_HEALTH_H
#define BATON_API_HEALTH_H

struct control;
struct health;

/* `address` is an IPv4 or IPv6 address, and is copied. */
struct health *health_new(struct control *control, const char *address, int port);
void health_free(struct health *health); /* NULL is fine. */

#endif
