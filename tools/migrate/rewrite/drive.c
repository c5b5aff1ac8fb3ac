/* Detects absolute paths in the text that is not replaced. A path ends at a list separator, or
 * at a character that Windows forbids in names. A Windows path starts with a drive letter, a
 * colon and a slash. A Linux path must start its value, because "in/out" and "https://…" contain
 * slashes too. */
#include "internal.h"

#include <string.h>

static bool is_letter(uint32_t c)
{
    return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
}

static bool extends_path(const struct drive *drive, uint32_t c)
{
    if (drive->n < 3 && drive->path[0] != '/') {
        return drive->n == 1 ? c == ':' : c == '/' || c == '\\';
    }
    return c >= 0x20 && (c >= 0x80 || strchr("\"<>|?*:;,", (int)c) == NULL);
}

static void append_path_char(struct drive *drive, uint32_t c)
{
    uint8_t bytes[4];
    size_t len = (size_t)charset_encode(&charset_utf8, c, bytes);

    drive->n++;
    if (drive->len + len < sizeof drive->path) { /* a longer path is truncated */
        memcpy(drive->path + drive->len, bytes, len);
        drive->len += len;
    }
}

void drive_feed_char(struct rewrite *rewrite, uint32_t before, uint32_t c)
{
    struct drive *drive = &rewrite->drive;

    if (drive->on_path == NULL) {
        return;
    }
    if (drive->n > 0 && !extends_path(drive, c)) {
        drive_report_path(rewrite);
    }
    if (drive->n > 0 || (drive->linux_paths ? c == '/' && before == 0
                                            : is_letter(c) && prefix_can_start(before, c))) {
        append_path_char(drive, c);
    }
}

void drive_report_path(struct rewrite *rewrite)
{
    struct drive *drive = &rewrite->drive;

    while (drive->len > 0 && drive->path[drive->len - 1] == ' ') {
        drive->len--;
    }
    drive->path[drive->len] = '\0';
    if (drive->n >= (drive->linux_paths ? 2 : 3)) {
        drive->on_path(drive->arg, drive->path);
    }
    drive_discard_path(rewrite);
}

void drive_discard_path(struct rewrite *rewrite)
{
    rewrite->drive.n = 0;
    rewrite->drive.len = 0;
}

void rewrite_watch_unmatched(
    struct rewrite *rewrite, bool linux_paths, rewrite_drive_fn *on_path, void *arg)
{
    rewrite->drive.linux_paths = linux_paths;
    rewrite->drive.on_path = on_path;
    rewrite->drive.arg = arg;
}
