#include "system/certificate.h"

#include "base/base64.h"
#include "system/input/text_file.h"
#include "system/replace.h"

#include <errno.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* A file with more certificates is taken for a bundle of public CAs, whose expiry is ignored. */
#define CHAIN_MAX       8

#define SSH_LAST_SECOND UINT64_C(253402300799) /* end of the year 9999 */

/* ---- Expiry dates ----------------------------------------------------------------------- */

int64_t certificate_expiry_ms(const X509 *certificate)
{
    struct tm end;

    return ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) == 1
               ? (int64_t)timegm(&end) * 1000
               : 0;
}

/* Reads a file for OpenSSL or a scanner, which ignore the text around a certificate. */
static bool read_bytes(const char *path, struct text_file *file)
{
    struct text_file_options options = {
        .max = CERTIFICATE_FILE_MAX, .form = TEXT_FILE_BYTES, .as_owner = true};

    return text_file_read(path, options, file) == BATON_OK;
}

int64_t certificate_pem_expiry(const char *file)
{
    struct text_file pem;
    BIO *from = read_bytes(file, &pem) ? BIO_new_mem_buf(pem.text, (int)pem.len) : NULL;
    int64_t first_ms = 0;
    int count = 0;
    X509 *one;

    while (from != NULL && count <= CHAIN_MAX &&
           (one = PEM_read_bio_X509_AUX(from, NULL, NULL, NULL)) != NULL) {
        int64_t ends_ms = certificate_expiry_ms(one);

        first_ms = count++ == 0 || ends_ms < first_ms ? ends_ms : first_ms;
        X509_free(one);
    }
    BIO_free(from);
    text_file_wipe(&pem); /* The file may also hold the key. */
    ERR_clear_error(); /* OpenSSL queues EOF as an error, which the next TLS call would report. */
    return count <= CHAIN_MAX ? first_ms : 0;
}

/* Reader for an OpenSSH certificate (see PROTOCOL.certkeys). Reading past the end gives zeros. */
struct ssh_blob {
    const unsigned char *data;
    size_t len, at;
};

static uint64_t read_integer(struct ssh_blob *blob, int bytes)
{
    uint64_t number = 0;

    while (bytes-- > 0) {
        number = number << 8 | (blob->at < blob->len ? blob->data[blob->at++] : 0);
    }
    return number;
}

static void skip_strings(struct ssh_blob *blob, int count)
{
    while (count-- > 0) {
        uint64_t len = read_integer(blob, 4);

        blob->at = len < blob->len - blob->at ? blob->at + (size_t)len : blob->len;
    }
}

/* Returns the number of string fields in an ssh public key of `type`; 0 for an unknown type. */
static int count_key_fields(const char *type)
{
    static const struct {
        const char *prefix;
        int strings;
    } types[] = {
        {"ssh-ed25519-cert", 1}, {"ssh-rsa-cert", 2}, {"ecdsa-sha2-", 2},
        {"sk-ssh-ed25519-", 2},  {"sk-ecdsa-", 3},
    };

    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        if (strncmp(type, types[i].prefix, strlen(types[i].prefix)) == 0) {
            return types[i].strings;
        }
    }
    return 0;
}

int64_t certificate_ssh_expiry(const char *file)
{
    struct text_file from;
    char type[64], text[16384], *data = NULL;
    struct ssh_blob blob = {0};
    uint64_t before;

    if (!read_bytes(file, &from)) {
        return 0;
    }
    const char *line = from.text;

    if (sscanf(line, "%63s %16383s", type, text) == 2 && count_key_fields(type) > 0) {
        data = base64_decode(text, &blob.len);
    }
    free(from.text);
    if (data == NULL) {
        return 0;
    }
    blob.data = (const unsigned char *)data;
    skip_strings(&blob, 2 + count_key_fields(type)); /* type, nonce, key */
    read_integer(&blob, 8);                          /* serial number */
    read_integer(&blob, 4);                          /* certificate type: user or host */
    skip_strings(&blob, 2);                          /* identifier, principals */
    read_integer(&blob, 8);                          /* start of validity */
    before = read_integer(&blob, 8);
    free(data);
    return before <= SSH_LAST_SECOND ? (int64_t)before * 1000 : 0;
}

/* ---- Creating certificates -------------------------------------------------------------- */

bool certificate_init(X509 *certificate, int days)
{
    uint64_t number;

    return RAND_bytes((unsigned char *)&number, sizeof number) == 1 &&
           ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), number >> 1) == 1 &&
           X509_gmtime_adj(X509_getm_notBefore(certificate), -86400) != NULL &&
           X509_time_adj_ex(X509_getm_notAfter(certificate), days, 0, NULL) != NULL;
}

bool certificate_add_extension(X509 *certificate, X509 *issuer, int nid, const char *value)
{
    X509V3_CTX context;
    X509_EXTENSION *extension;
    bool good;

    X509V3_set_ctx_nodb(&context);
    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    extension = X509V3_EXT_conf_nid(NULL, &context, nid, value);
    good = extension != NULL && X509_add_ext(certificate, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    return good;
}

/* Saves and frees `pem`, unless it could not be filled. */
static bool save_pem(const char *file, BIO *pem, bool is_filled, struct replace_options options)
{
    char *text = NULL;
    size_t len = is_filled ? (size_t)BIO_get_mem_data(pem, &text) : 0;
    bool good = is_filled && replace_file(file, text, len, options) != REPLACE_FAILED;
    int saved_errno = errno;

    BIO_free(pem);
    errno = saved_errno;
    return good;
}

/* Keeps owner and mode, so that a service user can still read a certificate that root renews. */
bool certificate_save(const char *file, const X509 *certificate)
{
    struct stat old;
    struct replace_options options = {.mode = 0644, .like = stat(file, &old) == 0 ? &old : NULL};
    BIO *pem = BIO_new(BIO_s_mem());
    bool is_filled = pem != NULL && PEM_write_bio_X509(pem, certificate) == 1;

    return save_pem(file, pem, is_filled, options);
}

bool certificate_save_key(const char *file, const EVP_PKEY *key)
{
    BIO *pem = BIO_new(BIO_s_secmem());
    bool is_filled =
        pem != NULL && PEM_write_bio_PrivateKey(pem, key, NULL, NULL, 0, NULL, NULL) == 1;

    return save_pem(file, pem, is_filled, (struct replace_options){.mode = 0600});
}
