/* baton certificates: a CA, and one certificate for each peer and member of etcd.
 *
 * A renewal keeps every key. So only one file changes on a server, a certificate never stands
 * beside a key that does not healthy, and old and new certificates accept each other. */
#include "baton/cli/baton.h"

#include "base/date.h"
#include "base/text.h"
#include "system/certificate.h"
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

/* Each ends a week before the one above it: if nobody renews, one server fails, not all at once. */
#define APART_DAYS   7
#define APART_MAX    52

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._"
#define NAME_LEN_MAX 64 /* of an organization's name: RFC 5280, appendix A */

struct pair { /* NAME.pem and NAME.key */
    char name[NAME_LEN_MAX + 1];
    X509 *certificate;
    EVP_PKEY *key; /* NULL in a renewal, which needs only the CA's */
    bool new_key, changed;
};

struct issue {
    const char *directory;
    struct pair *pair; /* the CA, then the servers */
    int count;
    char path[PATH_MAX];
    struct baton_error error;
};

static const char *path_of(struct issue *issue, const struct pair *pair, const char *ending)
{
    snprintf(issue->path, sizeof issue->path, "%s/%s.%s", issue->directory, pair->name, ending);
    return issue->path;
}

/* Valid until the next one is added. */
static struct pair *pair_add(struct issue *issue, const char *name, size_t len)
{
    struct pair *pair;

    issue->pair = realloc(issue->pair, (size_t)(issue->count + 1) * sizeof *pair);
    pair = memset(&issue->pair[issue->count++], 0, sizeof *pair);
    snprintf(pair->name, sizeof pair->name, "%.*s", (int)len, name);
    return pair;
}

static X509 *read_certificate(const char *file)
{
    BIO *from = BIO_new_file(file, "r");
    X509 *certificate = from != NULL ? PEM_read_bio_X509(from, NULL, NULL, NULL) : NULL;

    BIO_free(from);
    return certificate;
}

/* The key that is there, or else a new one. */
static enum baton_err take_key(struct issue *issue, struct pair *pair)
{
    const char *file = path_of(issue, pair, "key");
    FILE *from = fopen(file, "re");

    if (from == NULL && errno != ENOENT) {
        return baton_fail(&issue->error, BATON_IO, "can't read %s: %s", file, strerror(errno));
    }
    pair->new_key = from == NULL;
    pair->key = from != NULL ? PEM_read_PrivateKey(from, NULL, NULL, NULL) : EVP_EC_gen("P-256");
    if (from != NULL) {
        fclose(from);
    }
    return pair->key != NULL
               ? BATON_OK
               : baton_fail(
                     &issue->error, BATON_INVALID,
                     "%s has no key, or the passphrase is wrong. Put the right file there", file);
}

/* ---- Signing ---------------------------------------------------------------------------- */

static enum baton_err cannot_sign(struct issue *issue, const struct pair *pair)
{
    return baton_fail(
        &issue->error, BATON_IO, "OpenSSL can't make %s", path_of(issue, pair, "pem"));
}

static enum baton_err pair_sign(struct issue *issue, struct pair *pair)
{
    int place = (int)(pair - issue->pair);
    int days = place == 0 ? CA_DAYS : SERVER_DAYS - (place - 1) % APART_MAX * APART_DAYS;

    pair->changed = true;
    return certificate_set_term(pair->certificate, days) &&
                   X509_sign(pair->certificate, issue->pair[0].key, NULL) > 0
               ? BATON_OK
               : cannot_sign(issue, pair);
}

/* `names` NULL: the CA. A server's name is no common name, which etcd would take for a user. */
static enum baton_err pair_make(struct issue *issue, struct pair *pair, const char *names)
{
    X509 *made = pair->certificate = X509_new(), *ca = issue->pair[0].certificate;
    const char *subject = names != NULL ? pair->name : "baton-ca";
    bool good = X509_set_version(made, X509_VERSION_3) == 1 &&
                X509_NAME_add_entry_by_txt(
                    X509_get_subject_name(made), names != NULL ? "O" : "CN", MBSTRING_UTF8,
                    (const unsigned char *)subject, -1, -1, 0) == 1 &&
                X509_set_issuer_name(made, X509_get_subject_name(ca)) == 1 &&
                X509_set_pubkey(made, pair->key) == 1 &&
                certificate_extend(made, ca, NID_subject_key_identifier, "hash");

    if (names == NULL) {
        good = good && certificate_extend(made, ca, NID_basic_constraints, "critical,CA:TRUE") &&
               certificate_extend(made, ca, NID_key_usage, "critical,keyCertSign,cRLSign");
    } else {
        good = good && certificate_extend(made, ca, NID_authority_key_identifier, "keyid,issuer") &&
               certificate_extend(made, ca, NID_ext_key_usage, "serverAuth,clientAuth") &&
               certificate_extend(made, ca, NID_subject_alt_name, names);
    }
    return good ? pair_sign(issue, pair) : cannot_sign(issue, pair);
}

/* ---- The CA ----------------------------------------------------------------------------- */

/* A CA is never replaced: servers with the old one would refuse those with the new one. */
static enum baton_err take_ca(struct issue *issue, bool may_make)
{
    struct pair *ca = pair_add(issue, "ca", strlen("ca"));
    enum baton_err err = take_key(issue, ca);
    const char *file = path_of(issue, ca, "pem");

    if (err != BATON_OK) {
        return err;
    }
    if (ca->new_key && access(file, F_OK) != 0) {
        return may_make ? pair_make(issue, ca, NULL)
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
    ca->certificate = read_certificate(file);
    if (ca->certificate == NULL || X509_check_private_key(ca->certificate, ca->key) != 1) {
        return baton_fail(
            &issue->error, BATON_INVALID,
            "%s is not the certificate of ca.key. Copy ca.pem there from one of the servers", file);
    }
    if (certificate_ends_ms(ca->certificate) > datetime_now() + SERVER_DAYS * INT64_C(86400000) ||
        X509_self_signed(ca->certificate, 1) != 1) {
        return BATON_OK;
    }
    return pair_sign(issue, ca); /* It would end before those that it signs now. */
}

/* ---- The servers ------------------------------------------------------------------------ */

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

/* "server01=10.0.0.1,mail1.example.org" as a subjectAltName. False: it is written wrongly. */
static bool read_alt_names(const char *word, struct text_buffer *names)
{
    size_t len = strspn(word, NAME_LETTERS);
    bool good = word[len] == '=' && len <= NAME_LEN_MAX && add_alt_name(names, word, len);

    while (good && word[len] != '\0') {
        word += len + 1;
        len = strcspn(word, ",");
        good = add_alt_name(names, word, len);
    }
    return good;
}

static enum baton_err make_server(struct issue *issue, const char *word)
{
    char text[2048];
    struct text_buffer names = {text, sizeof text, 0};
    struct pair *pair = pair_add(issue, word, strcspn(word, "="));
    enum baton_err err;

    if (!read_alt_names(word, &names)) {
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
    err = take_key(issue, pair);
    return err == BATON_OK ? pair_make(issue, pair, text) : err;
}

/* Any other file is left alone. */
static enum baton_err renew_file(struct issue *issue, const char *name)
{
    const char *ending = strrchr(name, '.');
    char *file = text_format("%s/%s", issue->directory, name);
    X509 *old = ending != NULL && strcmp(ending, ".pem") == 0 && ending - name <= NAME_LEN_MAX
                    ? read_certificate(file)
                    : NULL;
    struct pair *pair;

    free(file);
    if (old == NULL || X509_check_ca(old) != 0 || X509_verify(old, issue->pair[0].key) != 1) {
        X509_free(old);
        return BATON_OK;
    }
    pair = pair_add(issue, name, (size_t)(ending - name));
    pair->certificate = old;
    return pair_sign(issue, pair);
}

static enum baton_err renew_all(struct issue *issue)
{
    struct dirent **entry = NULL;
    int count = scandir(issue->directory, &entry, NULL, alphasort);
    enum baton_err err = BATON_OK;

    for (int i = 0; i < count; i++) {
        err = err == BATON_OK ? renew_file(issue, entry[i]->d_name) : err;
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

/* ---- The command ------------------------------------------------------------------------ */

/* A new key does not stay without its certificate. */
static bool pair_save(struct issue *issue, const struct pair *pair)
{
    bool good = (!pair->new_key || certificate_save_key(path_of(issue, pair, "key"), pair->key)) &&
                certificate_save(path_of(issue, pair, "pem"), pair->certificate);

    if (!good) {
        baton_fail(
            &issue->error, BATON_IO, "can't write %s: %s. Correct that and run this again",
            issue->path, strerror(errno));
    }
    if (!good && pair->new_key) {
        unlink(path_of(issue, pair, "key"));
    }
    return good;
}

static enum baton_err save_all(struct issue *issue, json_t *written)
{
    char date[DATE_SIZE];

    mkdir(issue->directory, 0755); /* If that fails, the first file says why. */
    for (const struct pair *pair = issue->pair; pair < issue->pair + issue->count; pair++) {
        if (!pair->changed) {
            continue;
        }
        if (!pair_save(issue, pair)) {
            return BATON_IO;
        }
        json_array_append_new(
            written, json_pack(
                         "{s:o,s:s,s:b}", "file", text_json(path_of(issue, pair, "pem")), "ends",
                         date_text(certificate_ends_ms(pair->certificate), false, date), "renewed",
                         !pair->new_key));
    }
    return BATON_OK;
}

static void print_written(const struct issue *issue, const json_t *written)
{
    const json_t *one;
    bool made = false;
    size_t i;

    json_array_foreach(written, i, one)
    {
        made = made || !bool_at(one, "renewed");
        printf(
            "%s %s, valid until %.10s\n", bool_at(one, "renewed") ? "renewed" : "made",
            text_at(one, "file"), text_at(one, "ends"));
    }
    puts(
        made ? "\nCopy to each new server its own two files as node.pem and node.key, and ca.pem.\n"
               "Keep ca.key safe: a renewal needs it. See baton-peers(7)."
             : "\nCopy to each server its own certificate as node.pem, for Baton and for etcd.\n"
               "Then run there: baton reload. The keys stay. See baton-peers(7).");
    if (issue->pair[0].changed && !issue->pair[0].new_key) {
        puts("Copy the renewed ca.pem too, and restart etcd on one server after the other.");
    }
}

static enum baton_err issue_all(struct issue *issue, const struct args *args, json_t *written)
{
    struct owner_saved saved;
    enum baton_err err;

    snprintf(issue->path, sizeof issue->path, "%s/ca.pem", issue->directory);
    err = owner_enter(issue->path, TRUST_PEOPLE, &saved)
              ? take_ca(issue, args->n_words > 0)
              : baton_fail(&issue->error, BATON_IO, "%s: %s", issue->directory, strerror(errno));
    for (int i = 0; err == BATON_OK && i < args->n_words; i++) {
        err = make_server(issue, args->word[i]);
    }
    err = err == BATON_OK && args->n_words == 0 ? renew_all(issue) : err;
    err = err == BATON_OK ? save_all(issue, written) : err;
    owner_leave(&saved);
    return err;
}

int command_certificates(const struct args *args)
{
    struct issue issue = {.directory = args->out != NULL ? args->out : DIRECTORY_DEFAULT};
    json_t *written = json_array(),
           *result = json_pack("{s:b,s:o}", "ok", 1, "certificates", written);
    enum baton_err err = issue_all(&issue, args, written);
    int code = BATON_DONE;

    if (err == BATON_REFUSED) { /* Only a wrong argument is refused. */
        code = print_error(args, BATON_USAGE, "usage", "%s", issue.error.text);
    } else if (err != BATON_OK) {
        code = print_error(args, BATON_NO, baton_err_name(err), "%s", issue.error.text);
    } else if (args->json) {
        print_json(result);
    } else {
        print_written(&issue, written);
    }
    for (int i = 0; i < issue.count; i++) {
        X509_free(issue.pair[i].certificate);
        EVP_PKEY_free(issue.pair[i].key);
    }
    free(issue.pair);
    json_decref(result);
    return code;
}
