/* TLS of a listener that others connect to: 1.2 or later, nothing renegotiated, no session kept, so
 * that each who comes is looked at. */
#ifndef BATON_SYSTEM_TLS_H
#define BATON_SYSTEM_TLS_H

#include <openssl/ssl.h>
#include <stddef.h>

struct tls_files {
    const char *certificate, *key; /* PEM; the certificate with its chain */
    const char *ca;                /* whom we believe who others are; NULL: nobody is asked */
};

/* NULL with a sentence that names the file. */
SSL_CTX *tls_server(const struct tls_files *files, char *why, size_t size);

/* OpenSSL's words for its error, and no error is left in its queue. */
void tls_say(unsigned long error, char *text, size_t size);

#endif
