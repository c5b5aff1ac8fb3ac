/* Logging in by GSSAPI, and encrypting by that login. No call here asks a KDC: the ticket is there.
 */
#include "live/windows/winrm_internal.h"

#include "base/base64.h"
#include "base/text.h"

#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NTLM_SIGNATURE 16 /* bytes before the data: MS-NLMP 2.2.2.9.1 */
#define WANTED                                                                                     \
    (GSS_C_MUTUAL_FLAG | GSS_C_REPLAY_FLAG | GSS_C_SEQUENCE_FLAG | GSS_C_CONF_FLAG |               \
     GSS_C_INTEG_FLAG)

/* 1.3.6.1.4.1.311.2.2.10 */
static char ntlm_number[] = "\x2b\x06\x01\x04\x01\x82\x37\x02\x02\x0a";
static gss_OID_desc ntlm = {sizeof ntlm_number - 1, ntlm_number};

static gss_OID_desc *mechanism(const struct winrm_gss *gss)
{
    return gss->kerberos ? gss_mech_krb5 : &ntlm;
}

static bool gss_failed(const char *what, OM_uint32 major, OM_uint32 minor, char *why)
{
    gss_buffer_desc text = GSS_C_EMPTY_BUFFER;
    OM_uint32 more = 0, ignored;

    gss_display_status(
        &ignored, minor != 0 ? minor : major, minor != 0 ? GSS_C_MECH_CODE : GSS_C_GSS_CODE,
        GSS_C_NO_OID, &more, &text);
    snprintf(why, WINRM_WHY_MAX, "%s: %.*s", what, (int)text.length, (const char *)text.value);
    gss_release_buffer(&ignored, &text);
    return false;
}

static gss_name_t imported_name(const char *text, gss_OID type)
{
    gss_buffer_desc buffer = {strlen(text), (void *)(uintptr_t)text};
    gss_name_t name = GSS_C_NO_NAME;
    OM_uint32 minor;

    gss_import_name(&minor, &buffer, type, &name);
    return name;
}

/* ---- The login ------------------------------------------------------------------------------- */

bool winrm_gss_by_ticket(struct winrm_gss *gss, const char *cache, const char *service, char *why)
{
    gss_key_value_element_desc place = {"ccache", cache};
    gss_key_value_set_desc store = {1, &place};
    gss_OID_set_desc only = {1, gss_mech_krb5};
    OM_uint32 major, minor;

    winrm_gss_fini(gss);
    gss->kerberos = true;
    gss->service = imported_name(service, GSS_KRB5_NT_PRINCIPAL_NAME);
    major = gss_acquire_cred_from(
        &minor, GSS_C_NO_NAME, GSS_C_INDEFINITE, &only, GSS_C_INITIATE, &store, &gss->account, NULL,
        NULL);
    return !GSS_ERROR(major) || gss_failed("the ticket can't be used", major, minor, why);
}

static bool has_ntlm(void)
{
    gss_OID_set all = GSS_C_NO_OID_SET;
    OM_uint32 minor;
    int found = 0;

    if (!GSS_ERROR(gss_indicate_mechs(&minor, &all))) {
        gss_test_oid_set_member(&minor, &ntlm, all, &found);
        gss_release_oid_set(&minor, &all);
    }
    return found != 0;
}

/* gss-ntlmssp 1.2 loses 6 KB whenever it hashes a password, and a daemon logs in for years. So it
 * gets the NT hash, which is Kerberos' RC4 key (RFC 4757, 2). False if libkrb5 has no RC4. */
static bool nt_hash(const char *password, char hex[33])
{
    krb5_data text = {0, (unsigned)strlen(password), (char *)(uintptr_t)password}, salt = {0};
    krb5_keyblock key;

    if (krb5_c_string_to_key(NULL, ENCTYPE_ARCFOUR_HMAC, &text, &salt, &key) != 0) {
        return false;
    }
    for (size_t i = 0; i < 16; i++) {
        snprintf(hex + 2 * i, 3, "%02x", key.contents[i]);
    }
    krb5_free_keyblock_contents(NULL, &key);
    return true;
}

bool winrm_gss_by_password(
    struct winrm_gss *gss, const char *user, const char *password, const char *host, char *why)
{
    char hash[33];
    gss_key_value_element_desc secret = {"ntlmssp_password", password};
    gss_key_value_set_desc store = {1, &secret};
    gss_OID_set_desc only = {1, &ntlm};
    OM_uint32 major, minor, ignored;
    gss_name_t name;
    char *service;

    winrm_gss_fini(gss);
    if (!has_ntlm()) {
        snprintf(why, WINRM_WHY_MAX, "this machine has no NTLM. Here: apt install gss-ntlmssp");
        return false;
    }
    service = text_format("HTTP@%s", host);
    gss->service = imported_name(service, GSS_C_NT_HOSTBASED_SERVICE);
    free(service);
    /* To Windows ".\baton" is the machine's own account; NTLM says that by naming no domain. */
    name = imported_name(strncmp(user, ".\\", 2) == 0 ? user + 2 : user, GSS_C_NT_USER_NAME);
    if (nt_hash(password, hash)) {
        secret = (gss_key_value_element_desc){"ntlmssp_nthash", hash};
    }
    major = gss_acquire_cred_from(
        &minor, name, GSS_C_INDEFINITE, &only, GSS_C_INITIATE, &store, &gss->account, NULL, NULL);
    explicit_bzero(hash, sizeof hash);
    gss_release_name(&ignored, &name);
    return !GSS_ERROR(major) || gss_failed("NTLM can't begin", major, minor, why);
}

bool winrm_gss_step(
    struct winrm_gss *gss, struct winrm_http *http, const char *theirs, char **ours, char *why)
{
    struct gss_channel_bindings_struct binding = {
        .application_data = {http->binding_len, http->binding}};
    char *coded = strndup(theirs, strcspn(theirs, ", "));
    gss_buffer_desc in = GSS_C_EMPTY_BUFFER, out = GSS_C_EMPTY_BUFFER;
    OM_uint32 major, minor, flags = 0, ignored;

    in.value = base64_decode(coded, &in.length);
    in.length = in.value != NULL ? in.length : 0;
    major = gss_init_sec_context(
        &minor, gss->account, &gss->context, gss->service, mechanism(gss), WANTED, GSS_C_INDEFINITE,
        http->binding_len > 0 ? &binding : GSS_C_NO_CHANNEL_BINDINGS, &in, NULL, &out, &flags,
        NULL);
    free(in.value);
    free(coded);
    *ours = NULL;
    gss->complete = major == GSS_S_COMPLETE;
    if (GSS_ERROR(major)) {
        gss_failed("the login failed", major, minor, why);
    } else if (gss->complete && !http->tls && (flags & GSS_C_CONF_FLAG) == 0) {
        snprintf(
            why, WINRM_WHY_MAX,
            "it does not agree to encrypt, so nothing is sent. Is it WinRM that answers on port "
            "%d, with nothing in between? Else use https",
            winrm_http_port(http));
        major = GSS_S_FAILURE;
    } else if (out.length > 0) {
        *ours = base64_encode(out.value, out.length);
    }
    gss_release_buffer(&ignored, &out);
    return !GSS_ERROR(major);
}

void winrm_gss_fini(struct winrm_gss *gss)
{
    OM_uint32 minor;

    if (gss->context != GSS_C_NO_CONTEXT) {
        gss_delete_sec_context(&minor, &gss->context, GSS_C_NO_BUFFER);
    }
    gss_release_cred(&minor, &gss->account);
    gss_release_name(&minor, &gss->service);
    memset(gss, 0, sizeof *gss);
}

/* ---- Encryption: Kerberos keeps signature and data apart, NTLM puts one before the other ------
 */

static char *seal_by_kerberos(
    struct winrm_gss *gss, bool kerberos_scheme, char *text, size_t *len, char *why)
{
    gss_iov_buffer_desc part[] = {
        {GSS_IOV_BUFFER_TYPE_HEADER | GSS_IOV_BUFFER_FLAG_ALLOCATE, GSS_C_EMPTY_BUFFER},
        {GSS_IOV_BUFFER_TYPE_DATA, {*len, text}},
        {GSS_IOV_BUFFER_TYPE_PADDING | GSS_IOV_BUFFER_FLAG_ALLOCATE, GSS_C_EMPTY_BUFFER}};
    int encrypted = 0;
    OM_uint32 minor,
        major = gss_wrap_iov(&minor, gss->context, 1, GSS_C_QOP_DEFAULT, &encrypted, part, 3);
    struct wsman_sealed sealed = {
        part[0].buffer.value, NULL, part[0].buffer.length, *len + part[2].buffer.length};
    char *body = NULL;

    if (GSS_ERROR(major) || !encrypted) {
        gss_failed("the message can't be encrypted", major, minor, why);
    } else {
        sealed.data = malloc(sealed.data_len);
        memcpy(sealed.data, text, *len);
        if (part[2].buffer.length > 0) {
            memcpy(sealed.data + *len, part[2].buffer.value, part[2].buffer.length);
        }
        body = wsman_sealed_write(&sealed, kerberos_scheme, len);
        free(sealed.data);
    }
    gss_release_iov_buffer(&minor, part, 3);
    return body;
}

char *winrm_gss_seal(
    struct winrm_gss *gss, bool kerberos_scheme, char *text, size_t *len, char *why)
{
    gss_buffer_desc in = {*len, text}, out = GSS_C_EMPTY_BUFFER;
    OM_uint32 major, minor;
    char *body = NULL;
    int encrypted = 0;

    if (gss->kerberos) {
        return seal_by_kerberos(gss, kerberos_scheme, text, len, why);
    }
    major = gss_wrap(&minor, gss->context, 1, GSS_C_QOP_DEFAULT, &in, &encrypted, &out);
    if (GSS_ERROR(major) || !encrypted || out.length < NTLM_SIGNATURE) {
        gss_failed("the message can't be encrypted", major, minor, why);
    } else {
        struct wsman_sealed sealed = {
            out.value, (char *)out.value + NTLM_SIGNATURE, NTLM_SIGNATURE,
            out.length - NTLM_SIGNATURE};

        body = wsman_sealed_write(&sealed, false, len);
    }
    gss_release_buffer(&minor, &out);
    return body;
}

bool winrm_gss_unseal(struct winrm_gss *gss, char *body, size_t *len, char *why)
{
    gss_buffer_desc out = GSS_C_EMPTY_BUFFER;
    struct wsman_sealed sealed;
    OM_uint32 major, minor, ignored;
    int encrypted = 0;

    if (!wsman_sealed_read(body, *len, &sealed)) {
        snprintf(why, WINRM_WHY_MAX, "the answer is cut off; check the network to it");
        return false;
    }
    if (gss->kerberos) {
        gss_iov_buffer_desc part[] = {
            {GSS_IOV_BUFFER_TYPE_HEADER, {sealed.signature_len, sealed.signature}},
            {GSS_IOV_BUFFER_TYPE_DATA, {sealed.data_len, sealed.data}},
            {GSS_IOV_BUFFER_TYPE_DATA, GSS_C_EMPTY_BUFFER}};

        major = gss_unwrap_iov(&minor, gss->context, &encrypted, NULL, part, 3);
        *len = sealed.data_len;
        memmove(body, sealed.data, *len);
    } else {
        gss_buffer_desc in = {sealed.signature_len + sealed.data_len, sealed.signature};

        major = gss_unwrap(&minor, gss->context, &in, &out, &encrypted, NULL);
        if (!GSS_ERROR(major)) { /* Else gss-ntlmssp has freed `out`, and left it as it was. */
            *len = out.length < *len ? out.length : *len;
            memcpy(body, out.value, *len);
            gss_release_buffer(&ignored, &out);
        }
    }
    if (major != GSS_S_COMPLETE || !encrypted) {
        return gss_failed(
            "the answer was changed on its way, or is not encrypted", major, minor, why);
    }
    return true;
}
