/* Certificates in files: when they end, and what is needed to make one. All of it blocks, but on
 * small files only. Times are wall time, in milliseconds since 1970. */
#ifndef BATON_SYSTEM_CERTIFICATE_H
#define BATON_SYSTEM_CERTIFICATE_H

#include <openssl/x509.h>
#include <stdbool.h>
#include <stdint.h>

/* 0: its date can't be read. */
int64_t certificate_ends_ms(const X509 *certificate);

/* The first end of all certificates in a PEM file. 0: it has none, or is a bundle of public CAs. */
int64_t certificate_file_ends_ms(const char *file);

/* The end of a certificate of OpenSSH, such as id_ed25519-cert.pub. 0: the file has none, or the
 * certificate is valid for ever. */
int64_t certificate_ssh_ends_ms(const char *file);

/* A new serial number, and valid from yesterday (clocks differ) until `days` from now. */
bool certificate_set_term(X509 *certificate, int days);

/* Add an extension, written as in x509v3_config(5). */
bool certificate_extend(X509 *certificate, X509 *issuer, int nid, const char *value);

/* Both write the file completely or not at all. A certificate keeps owner and mode of the file that
 * it replaces; a key is for its owner only. False: errno says why. */
bool certificate_save(const char *file, const X509 *certificate);
bool certificate_save_key(const char *file, const EVP_PKEY *key);

#endif
