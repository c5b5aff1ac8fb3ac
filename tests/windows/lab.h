/* windows_lab: modelled Windows hosts, for tests and the demo. Scripts run in a real PowerShell.
 *
 *   main.c       command line, listeners, the control port
 *   wsman.c      WinRM, from the host's side: shells, commands, their streams
 *   negotiate.c  logins by Kerberos and NTLM, and their encryption
 *   ssh.c        the shell that an sshd starts, as if it ran on a host
 *   process.c    a command that runs
 *   clients.c    the ports of the hosts' services
 *   bytes.c      base64 and hashes
 *   stand-ins/   the cmdlets and .NET types that only Windows has; they call the model
 *   *.lua        the model: services, NLB, IIS, disks and shares, with their times
 *
 * It shares no code with Baton's client: what it understands was written after MS-WSMV and
 * recordings of real hosts, and an independent client is tried on it, too.
 */
#ifndef WINDOWS_LAB_H
#define WINDOWS_LAB_H

#include <event2/event.h>
#include <event2/http.h>
#include <event2/listener.h>
#include <lua.h>
#include <stdbool.h>
#include <stddef.h>

struct process;

struct lab {
    struct event_base *base;
    lua_State *L; /* registry "lab": the table that lab.lua returns */
    const char *user, *password;
};

struct host {
    struct lab *lab;
    char name[64];
    struct shell *shells;
    int n_shells;
};

/* ---- wsman.c ---- */
void wsman_request(struct evhttp_request *request, void *host);
/* Is there a fault of that name at this host? Leaves its value in `text`. */
bool wsman_misbehaves(struct host *host, const char *name, char *text, size_t size);
void wsman_lose_all(
    struct host *host); /* it is off: what was open there is gone, and nobody is told */
void wsman_push_counts(lua_State *L, const struct host *host); /* { shells, commands } */

/* ---- negotiate.c ---- */
/* The account of NTLM: `user` of the host itself, or of the domain LAB. */
void negotiate_init(const struct lab *lab);
/* "Kerberos" or "NTLM" if the connection is logged in; else NULL, and the answer has its next
 * token. */
const char *negotiate_login(struct host *host, struct evhttp_request *request);
/* Decrypt the request's body in place. False: it is not encrypted as it must be. */
bool negotiate_unseal(struct evhttp_request *request);
/* Encrypt `body` in place if the request was; returns its content type, NULL if it was not. */
const char *negotiate_seal(struct evhttp_request *request, struct evbuffer *body);
void negotiate_gone(const struct evhttp_connection *connection);

/* ---- ssh.c ---- */
void ssh_accept(
    struct evconnlistener *listener, int fd, struct sockaddr *from, int len, void *host);
void ssh_lose_all(struct host *host);
int ssh_count(const struct host *host);
/* As sshd's ForceCommand: hand SSH_ORIGINAL_COMMAND and the streams to the host at "ADDRESS:PORT".
 */
int ssh_shell(const char *place);

/* ---- process.c ---- */

typedef void process_news_fn(void *arg);

/* `line` as the host's cmd.exe gets it; `login`: "NTLM", "key" and so on. `news` is called when
 * there is output or an end. */
struct process *process_start(
    struct host *host, const char *line, const char *login, process_news_fn *news, void *arg);
void process_stop(struct process *process); /* NULL is fine */
void process_input(struct process *process, const char *text, size_t len, bool end);
/* Takes at most `max` bytes of stream 0 (output) or 1 (errors); NULL: there are none. free(). */
char *process_take(struct process *process, int stream, size_t max, size_t *len);
bool process_has_output(const struct process *process);
bool process_ended(const struct process *process, long long *code);
/* Run a scheduled task: it belongs to no login. */
void process_start_task(struct host *host, const char *line);

/* ---- clients.c ---- */
/* Open or close "ADDRESS:PORT". False if it can't be opened. */
bool clients_set_port(struct lab *lab, const char *place, bool is_open);

/* ---- bytes.c ---- */
int bytes_from_base64(lua_State *L);
int bytes_sha256(lua_State *L);

/* lab[name](host, text), which returns nothing. */
void lab_tell(const struct host *host, const char *name, const char *text);
/* Call lab[name](...): the arguments are the top `nargs`; false: an error, which is on the top. */
bool lab_call(lua_State *L, const char *name, int nargs, int nresults);
/* Likewise, but an error ends the lab. */
void lab_must_call(lua_State *L, const char *name, int nargs, int nresults);

#endif
