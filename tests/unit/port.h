/* Ports for tests that run beside each other. */
#ifndef BATON_TESTS_PORT_H
#define BATON_TESTS_PORT_H

#include <arpa/inet.h>
#include <check.h>
#include <sys/socket.h>
#include <unistd.h>

/* A port of 127.0.0.1 that nobody listens on. It is left in TIME-WAIT, so that for a minute the
 * kernel gives it to no other test; a server that names it, with SO_REUSEADDR, gets it. */
static inline int port_closed(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof address;
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int client = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int on = 1;

    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    ck_assert_int_eq(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(getsockname(listener, (struct sockaddr *)&address, &len), 0);
    ck_assert_int_eq(listen(listener, 1), 0);
    ck_assert_int_eq(connect(client, (struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(
        close(accept(listener, NULL, NULL)), 0); /* The first to close gets TIME-WAIT. */
    close(client);
    close(listener);
    return ntohs(address.sin_port);
}

#endif
