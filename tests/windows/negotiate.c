/* Negotiate and Kerberos authentication (RFC 4559). A connection stays authenticated, and encrypts
 * with its security context (MS-WSMV 2.2.9.1). The hosts' keys are in KRB5_KTNAME. Over TLS a login
 * must be bound to the certificate, as with CbtHardeningLevel Strict. */
#include "lab.h"

#include <event2/buffer.h>
#include <event2/bufferevent_ssl.h>
#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <utlist.h>

#define TOKEN_MAX 65536
#define BOUNDARY  "--Encrypted Boundary"
#define HEAD                                                                                       \
    BOUNDARY "\r\n\tContent-Type: application/HTTP-%s-session-encrypted\r\n\tOriginalContent: "    \
             "type=application/soap+xml;charset=UTF-8;Length=%zu\r\n" BOUNDARY                     \
             "\r\n\tContent-Type: application/octet-stream\r\n"
#define TAIL BOUNDARY "--\r\n"

struct login {
    const struct evhttp_connection *connection;
    gss_ctx_id_t context;
    bool done, kerberos, sealed;
    const char *protocol; /* "Kerberos" or "SPNEGO", by the scheme */
    struct login *prev, *next;
};

static struct login *logins;

void negotiate_init(const struct lab *lab)
{
    int fd = memfd_create("accounts", 0);
    char path[32];

    dprintf(fd, "LAB:%s:%s\n", lab->user, lab->password);
    dprintf(fd, "lab.test:%s:%s\n", lab->user, lab->password);
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    setenv("NTLM_USER_FILE", path, 1);
}

static struct login *find_login(const struct evhttp_connection *connection)
{
    struct login *login;

    DL_SEARCH_SCALAR(logins, login, connection, connection);
    return login;
}

void negotiate_forget_login(const struct evhttp_connection *connection)
{
    struct login *login = find_login(connection);
    OM_uint32 minor;

    if (login != NULL) {
        gss_delete_sec_context(&minor, &login->context, GSS_C_NO_BUFFER);
        DL_DELETE(logins, login);
        free(login);
    }
}

/* ---- The login ------------------------------------------------------------------------------- */

static void add_token_header(
    struct evhttp_request *request, const char *scheme, const gss_buffer_desc *token)
{
    char *text = malloc(token->length * 2 + 32);
    int at = sprintf(text, "%s ", scheme);

    EVP_EncodeBlock((unsigned char *)text + at, token->value, (int)token->length);
    evhttp_add_header(evhttp_request_get_output_headers(request), "WWW-Authenticate", text);
    free(text);
}

/* The certificates of the tests are signed with SHA-256. */
static size_t get_channel_binding(struct evhttp_request *request, char *out)
{
    SSL *ssl = bufferevent_openssl_get_ssl(
        evhttp_connection_get_bufferevent(evhttp_request_get_connection(request)));
    int at = sprintf(out, "tls-server-end-point:");
    unsigned int len = 0;

    if (ssl == NULL) {
        return 0;
    }
    X509_digest(SSL_get_certificate(ssl), EVP_sha256(), (unsigned char *)out + at, &len);
    return (size_t)at + len;
}

static bool has_login_fault(struct host *host, bool ntlm)
{
    char text[32];

    return ntlm ? wsman_has_fault(host, "no_ntlm", text, sizeof text)
                : wsman_has_fault(host, "skewed", text, sizeof text);
}

static void accept_token(
    struct host *host, struct login *login, struct evhttp_request *request, const char *scheme,
    const char *coded)
{
    size_t len = strnlen(coded, TOKEN_MAX);
    unsigned char *bytes = calloc(1, len + 16);
    int got = EVP_DecodeBlock(bytes, (const unsigned char *)coded, (int)len);
    char binding[96];
    struct gss_channel_bindings_struct bound = {
        .application_data = {get_channel_binding(request, binding), binding}};
    gss_buffer_desc in = {.value = bytes}, out = GSS_C_EMPTY_BUFFER;
    bool ntlm = memcmp(bytes, "NTLMSSP", 8) == 0;
    OM_uint32 status = GSS_S_FAILURE, minor;

    if (got > 2 && !has_login_fault(host, ntlm)) {
        in.length = (size_t)got - (coded[len - 1] == '=') - (coded[len - 2] == '=');
        status = gss_accept_sec_context(
            &minor, &login->context, GSS_C_NO_CREDENTIAL, &in,
            bound.application_data.length > 0 ? &bound : GSS_C_NO_CHANNEL_BINDINGS, NULL, NULL,
            &out, NULL, NULL, NULL);
    }
    if (out.length > 0 && !GSS_ERROR(status)) {
        add_token_header(request, scheme, &out);
    }
    login->done = status == GSS_S_COMPLETE;
    login->kerberos = !ntlm;
    login->protocol = strcmp(scheme, "Kerberos") == 0 ? "Kerberos" : "SPNEGO";
    if (login->done || (ntlm && bytes[8] == 3)) {
        lab_notify(host, login->done ? "logged_in" : "refused", ntlm ? "NTLM" : "Kerberos");
    }
    if (GSS_ERROR(status)) {
        gss_delete_sec_context(&minor, &login->context, GSS_C_NO_BUFFER);
    }
    gss_release_buffer(&minor, &out);
    free(bytes);
}

const char *negotiate_login(struct host *host, struct evhttp_request *request)
{
    const struct evhttp_connection *connection = evhttp_request_get_connection(request);
    const char *header =
        evhttp_find_header(evhttp_request_get_input_headers(request), "Authorization");
    const char *scheme = header == NULL                           ? NULL
                         : strncmp(header, "Negotiate ", 10) == 0 ? "Negotiate"
                         : strncmp(header, "Kerberos ", 9) == 0   ? "Kerberos"
                                                                  : NULL;
    struct login *login = find_login(connection);

    if (scheme != NULL && (login == NULL || login->done)) {
        negotiate_forget_login(connection);
        login = calloc(1, sizeof *login);
        login->connection = connection;
        DL_APPEND(logins, login);
    }
    if (scheme != NULL) {
        accept_token(host, login, request, scheme, header + strlen(scheme) + 1);
    }
    if (login == NULL || !login->done) {
        return NULL;
    }
    login->sealed = false;
    return login->kerberos ? "Kerberos" : "NTLM";
}

/* ---- Encryption: a signature's length, the signature, the data ------------------------------- */

static bool decrypt(struct login *login, char *at, size_t len, size_t plain, struct evbuffer *to)
{
    uint32_t signature = 0;
    gss_buffer_desc whole = {len - 4, at + 4}, out = GSS_C_EMPTY_BUFFER;
    OM_uint32 status, minor;
    int encrypted = 0;

    memcpy(&signature, at, 4);
    if (4 + (size_t)signature + plain != len) {
        return false;
    }
    if (login->kerberos) {
        gss_iov_buffer_desc part[] = {
            {GSS_IOV_BUFFER_TYPE_HEADER, {signature, at + 4}},
            {GSS_IOV_BUFFER_TYPE_DATA, {plain, at + 4 + signature}}};

        status = gss_unwrap_iov(&minor, login->context, &encrypted, NULL, part, 2);
        evbuffer_add(to, at + 4 + signature, plain);
    } else {
        status = gss_unwrap(&minor, login->context, &whole, &out, &encrypted, NULL);
        if (status == GSS_S_COMPLETE) {
            evbuffer_add(to, out.value, out.length);
            gss_release_buffer(&minor, &out);
        }
    }
    return status == GSS_S_COMPLETE && encrypted;
}

bool negotiate_unseal(struct evhttp_request *request)
{
    struct login *login = find_login(evhttp_request_get_connection(request));
    struct evbuffer *body = evhttp_request_get_input_buffer(request);
    const char *type =
        evhttp_find_header(evhttp_request_get_input_headers(request), "Content-Type");
    size_t len = evbuffer_get_length(body), plain, head_len;
    char wanted[512], *text, *length;

    if (login == NULL || !login->done || type == NULL) {
        return false;
    }
    snprintf(
        wanted, sizeof wanted,
        "multipart/encrypted;protocol=\"application/HTTP-%s-session-encrypted\";boundary="
        "\"Encrypted Boundary\"",
        login->protocol);
    if (strcmp(type, wanted) != 0) {
        return false;
    }
    text = calloc(1, len + 1);
    evbuffer_remove(body, text, len);
    length = strstr(text, "Length=");
    plain = length != NULL ? strtoul(length + 7, NULL, 10) : 0;
    head_len = (size_t)snprintf(wanted, sizeof wanted, HEAD, login->protocol, plain);
    login->sealed = len > head_len + 4 + strlen(TAIL) && memcmp(text, wanted, head_len) == 0 &&
                    strcmp(text + len - strlen(TAIL), TAIL) == 0 &&
                    decrypt(login, text + head_len, len - head_len - strlen(TAIL), plain, body);
    free(text);
    return login->sealed;
}

const char *negotiate_seal(struct evhttp_request *request, struct evbuffer *body)
{
    static char type[160];
    struct login *login = find_login(evhttp_request_get_connection(request));
    size_t len = evbuffer_get_length(body);
    gss_iov_buffer_desc part[] = {
        {GSS_IOV_BUFFER_TYPE_HEADER | GSS_IOV_BUFFER_FLAG_ALLOCATE, GSS_C_EMPTY_BUFFER},
        {GSS_IOV_BUFFER_TYPE_DATA, {len, NULL}}};
    gss_buffer_desc out = GSS_C_EMPTY_BUFFER;
    uint32_t signature = 16;
    OM_uint32 minor;

    if (login == NULL || !login->sealed) {
        return NULL;
    }
    part[1].buffer.value = malloc(len);
    evbuffer_remove(body, part[1].buffer.value, len);
    evbuffer_add_printf(body, HEAD, login->protocol, len);
    if (login->kerberos) {
        gss_wrap_iov(&minor, login->context, 1, GSS_C_QOP_DEFAULT, NULL, part, 2);
        signature = (uint32_t)part[0].buffer.length;
        evbuffer_add(body, &signature, 4);
        evbuffer_add(body, part[0].buffer.value, signature);
        evbuffer_add(body, part[1].buffer.value, len);
        gss_release_iov_buffer(&minor, part, 1);
    } else {
        gss_wrap(&minor, login->context, 1, GSS_C_QOP_DEFAULT, &part[1].buffer, NULL, &out);
        evbuffer_add(body, &signature, 4);
        evbuffer_add(body, out.value, out.length);
        gss_release_buffer(&minor, &out);
    }
    free(part[1].buffer.value);
    evbuffer_add_printf(body, TAIL);
    snprintf(
        type, sizeof type,
        "multipart/encrypted;protocol=\"application/HTTP-%s-session-encrypted\";boundary="
        "\"Encrypted Boundary\"",
        login->protocol);
    return type;
}

/* gss-ntlmssp 1.2 loses memory with each password that it reads. LeakSanitizer calls this. */
int __lsan_is_turned_off(void); // NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
int __lsan_is_turned_off(void)  // NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
{
    return 1;
}
