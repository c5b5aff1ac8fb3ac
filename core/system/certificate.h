/* Reads the expiry dates of certificates, and helps to create and save certificates. The functions
 * block, but only on small files. Times are milliseconds since 1970. */
#pragma once

#include <openssl/x509.h>
#include <stdbool.h>
#include <stdint.h>

#define CERTIFICATE_FILE_MAX ((size_t)16 << 20)

/* Returns the expiry time of `certificate`, or 0 if the date can't be parsed. */
int64_t certificate_expiry_ms(const X509 *certificate);

/* Returns the earliest expiry time in a PEM file; 0 if the file has no certificate or is a bundle
 * of public CAs. */
int64_t certificate_pem_expiry(const char *file);

/* Returns the expiry time of an OpenSSH certificate such as id_ed25519-cert.pub; 0 if the file has
 * no certificate or the certificate never expires. */
int64_t certificate_ssh_expiry(const char *file);

/* Sets a random serial number, and validity from yesterday (for clock skew) to `days` from now. */
bool certificate_init(X509 *certificate, int days);

/* Adds an X.509 extension; `value` has the syntax of x509v3_config(5). */
bool certificate_add_extension(X509 *certificate, X509 *issuer, int nid, const char *value);

/* Write a certificate or a key atomically. A certificate keeps the owner and mode of the file that
 * it replaces; a key gets mode 0600. Both return false and set errno on failure. */
bool certificate_save(const char *file, const X509 *certificate);
bool certificate_save_key(const char *file, const EVP_PKEY *key);
