/* Formats the requests and parses the responses of a Windows remote shell (MS-WSMV over DSP0226).
 * Does no I/O; core/live/windows sends the messages.
 *
 * A command runs in a shell: first Create; then for each command Command, Send (its stdin), Receive
 * until it is done, and Signal (required by MS-WSMV 3.1.4.14, or the host keeps the command);
 * finally Delete. Responses are parsed by namespace and local name, whatever their prefixes. A DTD
 * is rejected, so there are no custom entities. `RelatesTo` must equal the request's MessageID
 * (DSP0226, 5.1). */
#pragma once

#include "base/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define WSMAN_ID_MAX       64         /* maximum size of a message, shell or command ID */
#define WSMAN_ENVELOPE_MAX 153600     /* MaxEnvelopeSize requested from the host, in bytes */
#define WSMAN_RESPONSE_MAX (1 << 20)  /* maximum response size accepted, in bytes */
#define WSMAN_LINE_MAX     8000       /* maximum command line; cmd.exe allows 8191 characters */
#define WSMAN_INPUT_MAX    (64 << 10) /* maximum bytes of stdin in one Send */
#define WSMAN_BOUNDARY     "Encrypted Boundary"

enum wsman_action {
    WSMAN_CREATE = 0, /* creates a shell (wst:Create of WS-Transfer) */
    WSMAN_COMMAND,
    WSMAN_SEND,
    WSMAN_RECEIVE,
    WSMAN_SIGNAL, /* terminates the command (MS-WSMV 3.1.4.14) */
    WSMAN_DELETE, /* deletes the shell (wst:Delete) */
};

struct wsman_message {
    enum wsman_action action;
    const char *to;         /* endpoint URL, such as "https://server01:5986/wsman" */
    const char *message_id; /* unique ID of the form "uuid:…" */
    int64_t timeout_ms;     /* OperationTimeout: the host responds within this time */
    const char *shell;      /* shell ID, for all actions but CREATE */
    const char *command;    /* command ID, for SEND, RECEIVE and SIGNAL */
    int64_t idle_ms;        /* for CREATE: idle time until the host deletes the shell */
    const char *line;       /* for COMMAND: the whole command line */
    const char *input;      /* for SEND: data for stdin */
    size_t input_len;
};

/* Returns the SOAP envelope of a message as a malloc'd string. */
char *wsman_format_envelope(const struct wsman_message *message, size_t *len);

/* Classes of WinRM faults, by how the caller should react. */
enum wsman_fault {
    WSMAN_FAULT_OTHER = 0,
    WSMAN_FAULT_AGAIN,  /* the Receive timed out without output, and must be repeated */
    WSMAN_FAULT_GONE,   /* the shell or command is gone, or has closed its stdin */
    WSMAN_FAULT_DENIED, /* the account is not an administrator */
    WSMAN_FAULT_FULL,   /* the account may open no further shell */
};

struct wsman_stream { /* output from one response; malloc'd, or NULL if empty */
    char *text;
    size_t len;
};

struct wsman_response {
    bool faulty;
    enum wsman_fault fault;
    char why[512];            /* fault message with advice */
    char shell[WSMAN_ID_MAX]; /* shell ID, in the response to CREATE */
    char command[WSMAN_ID_MAX];
    struct wsman_stream out, err; /* output, in the response to RECEIVE */
    bool done;                    /* the command has ended */
    bool has_exit;
    int64_t exit_code; /* valid if `has_exit` is true */
};

/* Parses the response to `message`; a SOAP fault is a valid response. Returns BATON_INVALID if it
 * is malformed, BATON_LIMIT if too long. The caller must always call wsman_response_fini. */
enum baton_err wsman_parse_response(
    const struct wsman_message *message, const char *text, size_t len,
    struct wsman_response *answer, struct baton_error *error);
void wsman_response_fini(struct wsman_response *answer);

/* Joins arguments into a malloc'd command line that both cmd.exe and the started program
 * (CommandLineToArgvW) split into exactly these arguments. Returns BATON_INVALID if cmd.exe would
 * change an argument (", %, line breaks), and BATON_LIMIT if the line exceeds WSMAN_LINE_MAX. */
enum baton_err wsman_format_command(const char *const *argv, char **out, struct baton_error *error);

/* Converts errors in CLIXML (MS-PSRP 2.2.5), which PowerShell writes if started with
 * -EncodedCommand, into lines with only the messages, without script positions. Other text is kept.
 * Returns a malloc'd string, or NULL if the text contains no CLIXML. */
char *wsman_clixml_to_text(const char *text, size_t len);
/* Applies wsman_clixml_to_text to `*text`, which is malloc'd or NULL, and replaces it. */
void wsman_convert_clixml(char **text, size_t *len);

/* An encrypted message (MS-WSMV 2.2.9.1), split into the parts that GSSAPI uses. */
struct wsman_sealed {
    char *signature, *data;
    size_t signature_len, data_len;
};

/* Returns the Content-Type protocol for the scheme "Kerberos", or else for "Negotiate". */
const char *wsman_encrypted_protocol(bool kerberos);
/* Returns a malloc'd multipart/encrypted body with the boundary WSMAN_BOUNDARY. */
char *wsman_format_encrypted(const struct wsman_sealed *sealed, bool kerberos, size_t *len);
/* Points `sealed` into a multipart/encrypted body. Returns false if it is malformed or cut off. */
bool wsman_parse_encrypted(char *body, size_t len, struct wsman_sealed *sealed);
