/* The health endpoint for load balancers: plain HTTP without authentication.
 *
 * "/GROUP" returns 200 while this node serves that group under its lease; "/" means the only group.
 * Any other request gets 503. The response has no body.
 *
 * Anybody can connect, and the same event loop renews the lease. So the number, size and duration
 * of connections are limited; evhttp is not used, because it accepts without a limit. If the port
 * is in use, the error is logged and the bind is retried; the service does not depend on it. */
#ifndef BATON_API_HEALTH_H
#define BATON_API_HEALTH_H

struct control;
struct health;

/* Starts the health endpoint. `address` is an IPv4 or IPv6 address, and is copied. */
struct health *health_new(struct control *control, const char *address, int port);
void health_free(struct health *health); /* accepts NULL */

#endif
