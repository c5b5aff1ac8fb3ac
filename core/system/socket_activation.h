/* The socket that the service manager has made for this process, see sd_listen_fds(3): connections
 * that come while no process runs wait in it. */
#ifndef BATON_SYSTEM_SOCKET_ACTIVATION_H
#define BATON_SYSTEM_SOCKET_ACTIVATION_H

/* Its descriptor, closed on exec; -1: there is none, or more than one. */
int socket_activation_fd(void);

#endif
