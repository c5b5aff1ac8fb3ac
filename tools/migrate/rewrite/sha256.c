#include "sha256.h"

#include <stdio.h>

EVP_MD_CTX *sha256_new(void)
{
    EVP_MD_CTX *made = EVP_MD_CTX_new();

    if (EVP_DigestInit_ex(made, EVP_sha256(), NULL) != 1) {
        EVP_MD_CTX_free(made);
        made = NULL;
    }
    return made;
}

void sha256_finish(EVP_MD_CTX *sha, char hex[65])
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned int len = 0, i;

    hex[0] = '\0'; /* on error, the hash is empty and matches no file */
    if (EVP_DigestFinal_ex(sha, digest, &len) == 1 && len == 32) {
        for (i = 0; i < len; i++) {
            snprintf(hex + (size_t)2 * i, 3, "%02x", digest[i]);
        }
    }
}
