/* Socket activation: systemd creates the listening socket, which queues connections while this
 * process is not running. See sd_listen_fds(3). */
#ifndef BATON_SYSTEM_SOCKET_ACTIVATION_H
#define BATON_SYSTEM_SOCKET_ACTIVATION_H

/* Returns the socket passed by systemd, with FD_CLOEXEC set; -1 unless exactly one was passed. */
int socket_activation_fd(void);

#endif
