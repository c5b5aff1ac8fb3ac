/* Writes and parses the wrapper of an encrypted message (MS-WSMV 2.2.9.1.1 and 2.2.9.1.2). It
 * resembles MIME, but has no empty line before the data, so no MIME library can handle it. */
#include "live/windows/wsman/wsman.h"

#include <endian.h>
#include <stdio.h>
#include <string.h>

#define BYTES_FOLLOW "Content-Type: application/octet-stream\r\n"
#define LAST         WSMAN_BOUNDARY "--\r\n"

const char *wsman_encrypted_protocol(bool kerberos)
{
    return kerberos ? "application/HTTP-Kerberos-session-encrypted"
                    : "application/HTTP-SPNEGO-session-encrypted";
}

char *wsman_format_encrypted(const struct wsman_sealed *sealed, bool kerberos, size_t *len)
{
    uint32_t signature_len = htole32((uint32_t)sealed->signature_len);
    char *body = NULL;
    FILE *out = open_memstream(&body, len);

    fprintf(
        out,
        "--" WSMAN_BOUNDARY "\r\n\tContent-Type: %s\r\n"
        "\tOriginalContent: type=application/soap+xml;charset=UTF-8;Length=%zu\r\n"
        "--" WSMAN_BOUNDARY "\r\n\t" BYTES_FOLLOW,
        wsman_encrypted_protocol(kerberos), sealed->data_len);
    fwrite(&signature_len, sizeof signature_len, 1, out);
    fwrite(sealed->signature, 1, sealed->signature_len, out);
    fwrite(sealed->data, 1, sealed->data_len, out);
    fputs("--" LAST, out);
    fclose(out);
    return body;
}

bool wsman_parse_encrypted(char *body, size_t len, struct wsman_sealed *sealed)
{
    char *at = memmem(body, len, BYTES_FOLLOW, strlen(BYTES_FOLLOW)), *end;
    uint32_t signature_len;

    if (at == NULL) {
        return false;
    }
    at += strlen(BYTES_FOLLOW);
    if ((size_t)(body + len - at) < sizeof signature_len + strlen("-- " LAST)) {
        return false;
    }
    memcpy(&signature_len, at, sizeof signature_len);
    at += sizeof signature_len;
    end = body + len - strlen(LAST);
    if (memcmp(end, LAST, strlen(LAST)) != 0) {
        return false;
    }
    end -= end[-1] == ' ' ? 3 : 2; /* Some servers put a space after the dashes. */
    sealed->signature = at;
    sealed->signature_len = le32toh(signature_len);
    if (sealed->signature_len > (size_t)(end - at)) {
        return false;
    }
    sealed->data = at + sealed->signature_len;
    sealed->data_len = (size_t)(end - sealed->data);
    return true;
}
