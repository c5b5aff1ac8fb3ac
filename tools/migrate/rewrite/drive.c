/* Whole paths in what goes out as it came, up to what no name on Windows may hold, or what is
 * between two paths. With a drive letter: a letter that a path may begin with, a colon and a slash.
 * Of Linux: a value that begins with a slash, as "in/out" and "https://…" have one in the middle,
 * too. */
#include "internal.h"

#include <string.h>

static bool is_letter(uint32_t c)
{
    return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
}

static bool goes_on(const struct drive *drive, uint32_t c)
{
    if (drive->n < 3 && drive->path[0] != '/') {
        return drive->n == 1 ? c == ':' : c == '/' || c == '\\';
    }
    return c >= 0x20 && (c >= 0x80 || strchr("\"<>|?*:;,", (int)c) == NULL);
}

static void drive_add(struct drive *drive, uint32_t c)
{
    static const struct charset utf8 = {.kind = CHARSET_UTF8};
    uint8_t bytes[4];
    size_t len = (size_t)charset_encode(&utf8, c, bytes);

    drive->n++;
    if (drive->len + len < sizeof drive->path) { /* a longer one is cut */
        memcpy(drive->path + drive->len, bytes, len);
        drive->len += len;
    }
}

void drive_char(struct rewrite *rewrite, uint32_t before, uint32_t c)
{
    struct drive *drive = &rewrite->drive;

    if (drive->tell == NULL) {
        return;
    }
    if (drive->n > 0 && !goes_on(drive, c)) {
        drive_end(rewrite);
    }
    if (drive->n > 0 || (drive->linux_paths ? c == '/' && before == 0
                                            : is_letter(c) && prefix_may_begin(before, c))) {
        drive_add(drive, c);
    }
}

void drive_end(struct rewrite *rewrite)
{
    struct drive *drive = &rewrite->drive;

    while (drive->len > 0 && drive->path[drive->len - 1] == ' ') {
        drive->len--;
    }
    drive->path[drive->len] = '\0';
    if (drive->n >= (drive->linux_paths ? 2 : 3)) {
        drive->tell(drive->arg, drive->path);
    }
    drive_drop(rewrite);
}

void drive_drop(struct rewrite *rewrite)
{
    rewrite->drive.n = 0;
    rewrite->drive.len = 0;
}

void rewrite_tell_drives(
    struct rewrite *rewrite, bool linux_paths, rewrite_drive_fn *tell, void *arg)
{
    rewrite->drive.linux_paths = linux_paths;
    rewrite->drive.tell = tell;
    rewrite->drive.arg = arg;
}
