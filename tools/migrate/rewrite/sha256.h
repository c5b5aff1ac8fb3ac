/* Incremental SHA-256, using OpenSSL's libcrypto. */
#ifndef BATON_MIGRATE_REWRITE_SHA256_H
#define BATON_MIGRATE_REWRITE_SHA256_H

#include <openssl/evp.h>

/* Starts a hash for EVP_DigestUpdate. Returns NULL if libcrypto does not provide SHA-256. */
EVP_MD_CTX *sha256_new(void);
/* Finishes the hash, and writes it as 64 lower-case hex digits. No data may be added afterwards. */
void sha256_finish(EVP_MD_CTX *sha, char hex[65]);

#endif
