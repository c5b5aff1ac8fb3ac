/* baton certificates: creates a CA, and one certificate for each controller and etcd member.
 *
 * A renewal keeps every key. Therefore only one file changes on a server, a certificate is never
 * installed beside a key that does not match, and old and new certificates accept each other. */
#include "baton/cli/baton.h"

#include "base/text.h"
#include "system/certificate.h"
#include "system/input/text_file.h"
#include "system/owner.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DIRECTORY_DEFAULT "/etc/baton"
#define CA_DAYS           3650
#define SERVER_DAYS       825

/* Certificates expire a week apart, so that without a renewal the servers don't all fail at
 * once. */
#define STAGGER_DAYS 7
#define STAGGER_MAX  52

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._"
#define NAME_LEN_MAX 64 /* limit of an organization name: RFC 5280, appendix A */

struct pair { /* a certificate (NAME.pem) and its private key (NAME.key) */
    char name[NAME_LEN_MAX + 1];
    X509 *certificate;
    EVP_PKEY *key; /* private key; NULL when a server's certificate is renewed */
    bool new_key, changed;
};

struct issue {
    const char *directory;
    struct pair *pair; /* key pairs: the CA's first, then the servers' */
    int count;
    char path[PATH_MAX];
    struct baton_error error;
};

static const char *format_path(struct issue *issue, const struct pair *pair, const char *ending)
{
    snprintf(issue->path, sizeof issue->path, "%s/%s.%s", issue->directory, pair->name, ending);
    return issue->path;
}

/* Appends a key pair. The returned pointer is valid until the next call. */
static struct pair *append_pair(struct issue *issue, const char *name, size_t len)
{
    struct pair *pair;

    issue->pair = realloc(issue->pair, (size_t)(issue->count + 1) * sizeof *pair);
    pair = memset(&issue->pair[issue->count++], 0, sizeof *pair);
    snprintf(pair->name, sizeof pair->name, "%.*s", (int)len, name);
    return pair;
}

static const struct text_file_options pem_file = {.max = CERTIFICATE_FILE_MAX};

/* Returns NULL on failure, and fills `error` if the file can't be read as text. */
static X509 *read_certificate(const char *file, struct baton_error *error)
{
    char *text = text_file_load(file, pem_file, error);
    BIO *from = text != NULL ? BIO_new_mem_buf(text, -1) : NULL;
    X509 *certificate = from != NULL ? PEM_read_bio_X509(from, NULL, NULL, NULL) : NULL;

    BIO_free(from);
    free(text);
    return certificate;
}

/* Loads a certificate's private key, or generates a new key if its file does not exist. */
static enum baton_err ensure_key(struct issue *issue, struct pair *pair)
{
    const char *file = format_path(issue, pair, "key");
    struct text_file pem;
    enum baton_err err = text_file_read(file, pem_file, &pem);

    if (err != BATON_OK && err != BATON_NOT_FOUND) {
        return baton_fail(&issue->error, err, "%s: %s", file, pem.why);
    }
    pair->new_key = err == BATON_NOT_FOUND;
    if (pair->new_key) {
        pair->key = EVP_EC_gen("P-256");
    } else {
        BIO *from = BIO_new_mem_buf(pem.text, -1);

        pair->key = PEM_read_bio_PrivateKey(from, NULL, NULL, NULL);
        BIO_free(from);
    }
    text_file_wipe(&pem);
    return pair->key != NULL
               ? BATON_OK
               : baton_fail(
                     &issue->error, BATON_INVALID,
                     "%s contains no key, or the passphrase is wrong. Replace the file", file);
}

static enum baton_err set_signing_error(struct issue *issue, const struct pair *pair)
{
    return baton_fail(
        &issue->error, BATON_IO, "OpenSSL can't create %s", format_path(issue, pair, "pem"));
}

static enum baton_err sign_certificate(struct issue *issue, struct pair *pair)
{
    int place = (int)(pair - issue->pair);
    int days = place == 0 ? CA_DAYS : SERVER_DAYS - (place - 1) % STAGGER_MAX * STAGGER_DAYS;

    pair->changed = true;
    return certificate_init(pair->certificate, days) &&
                   X509_sign(pair->certificate, issue->pair[0].key, NULL) > 0
               ? BATON_OK
               : set_signing_error(issue, pair);
}

/* Creates and signs a certificate; the CA's if `names` is NULL. A server's name goes into the
 * organization field, because etcd would treat a common name as a user. */
static enum baton_err create_certificate(struct issue *issue, struct pair *pair, const char *names)
{
    X509 *made = pair->certificate = X509_new(), *ca = issue->pair[0].certificate;
    const char *subject = names != NULL ? pair->name : "baton-ca";
    bool good = X509_set_version(made, X509_VERSION_3) == 1 &&
                X509_NAME_add_entry_by_txt(
                    X509_get_subject_name(made), names != NULL ? "O" : "CN", MBSTRING_UTF8,
                    (const unsigned char *)subject, -1, -1, 0) == 1 &&
                X509_set_issuer_name(made, X509_get_subject_name(ca)) == 1 &&
                X509_set_pubkey(made, pair->key) == 1 &&
                certificate_add_extension(made, ca, NID_subject_key_identifier, "hash");

    if (names == NULL) {
        good = good &&
               certificate_add_extension(made, ca, NID_basic_constraints, "critical,CA:TRUE") &&
               certificate_add_extension(made, ca, NID_key_usage, "critical,keyCertSign,cRLSign");
    } else {
        good = good &&
               certificate_add_extension(made, ca, NID_authority_key_identifier, "keyid,issuer") &&
               certificate_add_extension(made, ca, NID_ext_key_usage, "serverAuth,clientAuth") &&
               certificate_add_extension(made, ca, NID_subject_alt_name, names);
    }
    return good ? sign_certificate(issue, pair) : set_signing_error(issue, pair);
}

/* Loads the CA, or creates one if none exists and `may_make` is set. A CA is never replaced,
 * because servers with the old CA would reject those with the new one. */
static enum baton_err ensure_ca(struct issue *issue, bool may_make)
{
    struct pair *ca = append_pair(issue, "ca", strlen("ca"));
    enum baton_err err = ensure_key(issue, ca);
    const char *file = format_path(issue, ca, "pem");

    if (err != BATON_OK) {
        return err;
    }
    if (ca->new_key && access(file, F_OK) != 0) {
        return may_make ? create_certificate(issue, ca, NULL)
                        : baton_fail(
                              &issue->error, BATON_NOT_FOUND,
                              "%s has no CA, so there is nothing to renew. Name its directory with "
                              "--out, or make one: baton certificates server01=10.0.0.1 "
                              "server02=10.0.0.2 server03=10.0.0.3",
                              issue->directory);
    }
    if (ca->new_key) {
        return baton_fail(
            &issue->error, BATON_NOT_FOUND,
            "%s/ca.key is missing, so nothing can be signed. Put it back, or run this on the "
            "machine that has it",
            issue->directory);
    }
    struct baton_error unread = {0};

    ca->certificate = read_certificate(file, &unread);
    if (unread.code == BATON_INVALID) {
        return baton_fail(&issue->error, BATON_INVALID, "%s", unread.text);
    }
    if (ca->certificate == NULL || X509_check_private_key(ca->certificate, ca->key) != 1) {
        return baton_fail(
            &issue->error, BATON_INVALID,
            "%s is not the certificate of ca.key. Copy ca.pem there from one of the servers", file);
    }
    if (certificate_expiry_ms(ca->certificate) > datetime_now() + SERVER_DAYS * INT64_C(86400000) ||
        X509_self_signed(ca->certificate, 1) != 1) {
        return BATON_OK;
    }
    /* Renew the CA, which would expire before new certificates. */
    return sign_certificate(issue, ca);
}

static bool add_alt_name(struct text_buffer *names, const char *name, size_t len)
{
    char text[256];
    struct in6_addr address;
    bool ip;

    snprintf(text, sizeof text, "%.*s", (int)len, name);
    ip = inet_pton(AF_INET, text, &address) == 1 || inet_pton(AF_INET6, text, &address) == 1;
    text_append(names, "%s%s:%s", names->len > 0 ? "," : "", ip ? "IP" : "DNS", text);
    return names->len < names->size &&
           (ip || (strspn(text, NAME_LETTERS) == len && strspn(text, "0123456789.") < len));
}

/* Converts "server01=10.0.0.1,mail1.example.org" to a subjectAltName; false if malformed. */
static bool build_alt_names(const char *word, struct text_buffer *names)
{
    size_t len = strspn(word, NAME_LETTERS);
    bool good = len <= NAME_LEN_MAX && word[len] == '=' && add_alt_name(names, word, len);

    while (good && word[len] != '\0') {
        word += len + 1;
        len = strcspn(word, ",");
        good = add_alt_name(names, word, len);
    }
    return good;
}

static enum baton_err issue_certificate(struct issue *issue, const char *word)
{
    char text[2048];
    struct text_buffer names = {text, sizeof text, 0};
    struct pair *pair = append_pair(issue, word, strcspn(word, "="));
    enum baton_err err;

    if (!build_alt_names(word, &names)) {
        return baton_fail(
            &issue->error, BATON_REFUSED,
            "%.200s: write a server as NAME=ADDRESS, such as server01=10.0.0.1", word);
    }
    for (const struct pair *other = issue->pair; other < pair; other++) {
        if (strcmp(other->name, pair->name) == 0) {
            return baton_fail(
                &issue->error, BATON_REFUSED,
                "the name %s is taken. Name each server once, with commas between its addresses",
                pair->name);
        }
    }
    err = ensure_key(issue, pair);
    return err == BATON_OK ? create_certificate(issue, pair, text) : err;
}

/* Renews the file if it is a server certificate signed by this CA; ignores any other file. */
static enum baton_err renew_certificate(struct issue *issue, const char *name)
{
    const char *ending = strrchr(name, '.');
    char *file = text_format_alloc("%s/%s", issue->directory, name);
    X509 *old = ending != NULL && strcmp(ending, ".pem") == 0 && ending - name <= NAME_LEN_MAX
                    ? read_certificate(file, NULL)
                    : NULL;
    struct pair *pair;

    free(file);
    if (old == NULL || X509_check_ca(old) != 0 || X509_verify(old, issue->pair[0].key) != 1) {
        X509_free(old);
        return BATON_OK;
    }
    pair = append_pair(issue, name, (size_t)(ending - name));
    pair->certificate = old;
    return sign_certificate(issue, pair);
}

static enum baton_err renew_all(struct issue *issue)
{
    struct dirent **entry = NULL;
    int count = scandir(issue->directory, &entry, NULL, alphasort);
    enum baton_err err = BATON_OK;

    for (int i = 0; i < count; i++) {
        err = err == BATON_OK ? renew_certificate(issue, entry[i]->d_name) : err;
        free(entry[i]);
    }
    free(entry);
    return err != BATON_OK || issue->count > 1
               ? err
               : baton_fail(
                     &issue->error, BATON_NOT_FOUND,
                     "%s has no certificate of this CA to renew. Copy them there, or name the "
                     "servers: baton certificates server01=10.0.0.1 server02=10.0.0.2",
                     issue->directory);
}

/* Writes the certificate and a new key. Removes the new key if the certificate can't be written. */
static bool save_pair(struct issue *issue, const struct pair *pair)
{
    bool good =
        (!pair->new_key || certificate_save_key(format_path(issue, pair, "key"), pair->key)) &&
        certificate_save(format_path(issue, pair, "pem"), pair->certificate);

    if (!good) {
        baton_set_error(
            &issue->error, BATON_IO, "can't write %s: %s. Correct that and run this again",
            issue->path, strerror(errno));
    }
    if (!good && pair->new_key) {
        unlink(format_path(issue, pair, "key"));
    }
    return good;
}

static enum baton_err save_changes(struct issue *issue, json_t *written)
{
    char date[DATE_SIZE];

    mkdir(issue->directory, 0755); /* A failure is reported when the first file is written. */
    for (const struct pair *pair = issue->pair; pair < issue->pair + issue->count; pair++) {
        if (!pair->changed) {
            continue;
        }
        if (!save_pair(issue, pair)) {
            return BATON_IO;
        }
        json_array_append_new(
            written, json_pack(
                         "{s:o,s:s,s:b}", "file", text_to_json(format_path(issue, pair, "pem")),
                         "ends", date_format(certificate_expiry_ms(pair->certificate), false, date),
                         "renewed", !pair->new_key));
    }
    return BATON_OK;
}

static void print_summary(const struct issue *issue, const json_t *written)
{
    const json_t *one;
    bool made = false;
    size_t i;

    json_array_foreach(written, i, one)
    {
        made = made || !json_bool_at(one, "renewed");
        printf(
            "%s %s, valid until %.10s\n", json_bool_at(one, "renewed") ? "renewed" : "made",
            json_text_at(one, "file"), json_text_at(one, "ends"));
    }
    puts(
        made ? "\nCopy to each new server its own two files as node.pem and node.key, and ca.pem.\n"
               "Keep ca.key safe: a renewal needs it. See baton-pool(7)."
             : "\nCopy to each server its own certificate as node.pem, for Baton and for etcd.\n"
               "Then run there: baton reload. The keys stay. See baton-pool(7).");
    if (issue->pair[0].changed && !issue->pair[0].new_key) {
        puts("Copy the renewed ca.pem too, and restart etcd on one server after the other.");
    }
}

static enum baton_err update_certificates(
    struct issue *issue, const struct args *args, json_t *written)
{
    struct owner_saved saved;
    enum baton_err err;

    snprintf(issue->path, sizeof issue->path, "%s/ca.pem", issue->directory);
    err = owner_impersonate(issue->path, &saved)
              ? ensure_ca(issue, args->n_args > 0)
              : baton_fail(&issue->error, BATON_IO, "%s: %s", issue->directory, strerror(errno));
    for (int i = 0; err == BATON_OK && i < args->n_args; i++) {
        err = issue_certificate(issue, args->arg[i]);
    }
    err = err == BATON_OK && args->n_args == 0 ? renew_all(issue) : err;
    err = err == BATON_OK ? save_changes(issue, written) : err;
    owner_restore(&saved);
    return err;
}

int command_certificates(const struct args *args)
{
    struct issue issue = {.directory = args->out != NULL ? args->out : DIRECTORY_DEFAULT};
    json_t *written = json_array(),
           *result = json_pack("{s:b,s:o}", "ok", 1, "certificates", written);
    enum baton_err err = update_certificates(&issue, args, written);
    int code = BATON_DONE;

    if (err == BATON_REFUSED) { /* a command-line argument is invalid */
        code = print_error(args, BATON_USAGE, "usage", "%s", issue.error.text);
    } else if (err != BATON_OK) {
        code = print_error(args, BATON_NO, baton_err_name(err), "%s", issue.error.text);
    } else if (args->json) {
        print_json(result);
    } else {
        print_summary(&issue, written);
    }
    for (int i = 0; i < issue.count; i++) {
        X509_free(issue.pair[i].certificate);
        EVP_PKEY_free(issue.pair[i].key);
    }
    free(issue.pair);
    json_decref(result);
    return code;
}
