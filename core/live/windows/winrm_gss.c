/* Authenticates and encrypts with GSSAPI. No call contacts a KDC: the ticket is fetched
 * beforehand. */
#include "live/windows/winrm_internal.h"

#include "base/base64.h"
#include "base/text.h"
#include "system/spawn.h"

#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NTLM_SIGNATURE 16 /* size of the signature before the data (MS-NLMP 2.2.2.9.1) */
#define REQUIRED_FLAGS                                                                             \
    (GSS_C_MUTUAL_FLAG | GSS_C_REPLAY_FLAG | GSS_C_SEQUENCE_FLAG | GSS_C_CONF_FLAG |               \
     GSS_C_INTEG_FLAG)

/* The OID of NTLM, 1.3.6.1.4.1.311.2.2.10. */
static char ntlm_oid[] = "\x2b\x06\x01\x04\x01\x82\x37\x02\x02\x0a";
static gss_OID_desc ntlm = {sizeof ntlm_oid - 1, ntlm_oid};

static gss_OID_desc *get_mechanism(const struct winrm_gss *gss)
{
    return gss->kerberos ? gss_mech_krb5 : &ntlm;
}

static bool format_error(const char *what, OM_uint32 major, OM_uint32 minor, char *why)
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

static gss_name_t import_name(const char *text, gss_OID type)
{
    gss_buffer_desc buffer = {strlen(text), (void *)(uintptr_t)text};
    gss_name_t name = GSS_C_NO_NAME;
    OM_uint32 minor;

    gss_import_name(&minor, &buffer, type, &name);
    return name;
}

bool winrm_gss_init_kerberos(
    struct winrm_gss *gss, const char *cache, const char *service, char *why)
{
    gss_key_value_element_desc place = {"ccache", cache};
    gss_key_value_set_desc store = {1, &place};
    gss_OID_set_desc only = {1, gss_mech_krb5};
    OM_uint32 major, minor;

    winrm_gss_fini(gss);
    gss->kerberos = true;
    gss->service = import_name(service, GSS_KRB5_NT_PRINCIPAL_NAME);
    major = gss_acquire_cred_from(
        &minor, GSS_C_NO_NAME, GSS_C_INDEFINITE, &only, GSS_C_INITIATE, &store, &gss->account, NULL,
        NULL);
    return !GSS_ERROR(major) ||
           format_error("the Kerberos ticket can't be used", major, minor, why);
}

static bool is_ntlm_installed(void)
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

/* Computes the NT hash, which is Kerberos' RC4 key (RFC 4757, 2), because gss-ntlmssp 1.2 leaks 6
 * KB whenever it hashes a password itself. Returns false if libkrb5 has no RC4. */
static bool compute_nt_hash(const char *password, char hex[33])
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

bool winrm_gss_init_ntlm(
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
    if (!is_ntlm_installed()) {
        const char *manager = spawn_package_manager();

        snprintf(
            why, WINRM_WHY_MAX, "NTLM support is not installed on this machine: %s install %s",
            manager, strcmp(manager, "apt") == 0 ? "gss-ntlmssp" : "gssntlmssp");
        return false;
    }
    service = text_format_alloc("HTTP@%s", host);
    gss->service = import_name(service, GSS_C_NT_HOSTBASED_SERVICE);
    free(service);
    /* On Windows ".\baton" is a local account; in NTLM that is a user name without a domain. */
    name = import_name(strncmp(user, ".\\", 2) == 0 ? user + 2 : user, GSS_C_NT_USER_NAME);
    if (compute_nt_hash(password, hash)) {
        secret = (gss_key_value_element_desc){"ntlmssp_nthash", hash};
    }
    major = gss_acquire_cred_from(
        &minor, name, GSS_C_INDEFINITE, &only, GSS_C_INITIATE, &store, &gss->account, NULL, NULL);
    explicit_bzero(hash, sizeof hash);
    gss_release_name(&ignored, &name);
    return !GSS_ERROR(major) || format_error("can't start the NTLM login", major, minor, why);
}

bool winrm_gss_step(
    struct winrm_gss *gss, struct winrm_http *http, const char *server_token, char **client_token,
    char *why)
{
    struct gss_channel_bindings_struct binding = {
        .application_data = {http->binding_len, http->binding}};
    char *coded = strndup(server_token, strcspn(server_token, ", "));
    gss_buffer_desc in = GSS_C_EMPTY_BUFFER, out = GSS_C_EMPTY_BUFFER;
    OM_uint32 major, minor, flags = 0, ignored;

    in.value = base64_decode(coded, &in.length);
    in.length = in.value != NULL ? in.length : 0;
    major = gss_init_sec_context(
        &minor, gss->account, &gss->context, gss->service, get_mechanism(gss), REQUIRED_FLAGS,
        GSS_C_INDEFINITE, http->binding_len > 0 ? &binding : GSS_C_NO_CHANNEL_BINDINGS, &in, NULL,
        &out, &flags, NULL);
    free(in.value);
    free(coded);
    *client_token = NULL;
    gss->complete = major == GSS_S_COMPLETE;
    if (GSS_ERROR(major)) {
        format_error("the login failed", major, minor, why);
    } else if (gss->complete && !winrm_http_is_verified(http) && (flags & GSS_C_CONF_FLAG) == 0) {
        snprintf(
            why, WINRM_WHY_MAX,
            "the server did not agree to encryption, so nothing was sent. Check that port %d is "
            "WinRM, with no proxy in between, or use https",
            winrm_http_port(http));
        major = GSS_S_FAILURE;
    } else if (out.length > 0) {
        *client_token = base64_encode(out.value, out.length);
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

/* ---- Encryption: signature and data are separate in Kerberos, concatenated in NTLM ---- */

static char *encrypt_kerberos(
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
        format_error("the message can't be encrypted", major, minor, why);
    } else {
        sealed.data = malloc(sealed.data_len);
        memcpy(sealed.data, text, *len);
        if (part[2].buffer.length > 0) {
            memcpy(sealed.data + *len, part[2].buffer.value, part[2].buffer.length);
        }
        body = wsman_format_encrypted(&sealed, kerberos_scheme, len);
        free(sealed.data);
    }
    gss_release_iov_buffer(&minor, part, 3);
    return body;
}

char *winrm_gss_encrypt(
    struct winrm_gss *gss, bool kerberos_scheme, char *text, size_t *len, char *why)
{
    gss_buffer_desc in = {*len, text}, out = GSS_C_EMPTY_BUFFER;
    OM_uint32 major, minor;
    char *body = NULL;
    int encrypted = 0;

    if (gss->kerberos) {
        return encrypt_kerberos(gss, kerberos_scheme, text, len, why);
    }
    major = gss_wrap(&minor, gss->context, 1, GSS_C_QOP_DEFAULT, &in, &encrypted, &out);
    if (GSS_ERROR(major) || !encrypted || out.length < NTLM_SIGNATURE) {
        format_error("the message can't be encrypted", major, minor, why);
    } else {
        struct wsman_sealed sealed = {
            out.value, (char *)out.value + NTLM_SIGNATURE, NTLM_SIGNATURE,
            out.length - NTLM_SIGNATURE};

        body = wsman_format_encrypted(&sealed, false, len);
    }
    gss_release_buffer(&minor, &out);
    return body;
}

bool winrm_gss_decrypt(struct winrm_gss *gss, char *body, size_t *len, char *why)
{
    gss_buffer_desc out = GSS_C_EMPTY_BUFFER;
    struct wsman_sealed sealed;
    OM_uint32 major, minor, ignored;
    int encrypted = 0;

    if (!wsman_parse_encrypted(body, *len, &sealed)) {
        snprintf(
            why, WINRM_WHY_MAX,
            "the encrypted response is truncated; check the network connection");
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
        if (!GSS_ERROR(major)) { /* On failure gss-ntlmssp leaves a dangling pointer in `out`. */
            *len = out.length < *len ? out.length : *len;
            memcpy(body, out.value, *len);
            gss_release_buffer(&ignored, &out);
        }
    }
    if (major != GSS_S_COMPLETE || !encrypted) {
        return format_error(
            "the response was modified in transit, or is not encrypted", major, minor, why);
    }
    return true;
}
