#include "system/json_file.h"

#include "system/input/text_file.h"
#include "system/replace.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STATE_FILE_MAX ((size_t)256 << 20)

static json_t *parse_file(struct text_file *file, json_error_t *why)
{
    json_t *json = file->text != NULL ? json_loadb(file->text, file->len, 0, why) : NULL;

    if (file->text == NULL && why != NULL) {
        *why = (json_error_t){.line = -1};
        snprintf(why->text, sizeof why->text, "%s", file->why);
    }
    free(file->text);
    return json;
}

json_t *json_file_read(int fd, size_t max, json_error_t *why)
{
    struct text_file file;

    (void)text_file_read_fd(fd, (struct text_file_options){.max = max}, &file);
    return parse_file(&file, why);
}

json_t *json_file_load(const char *path)
{
    struct text_file file;

    (void)text_file_read(path, (struct text_file_options){.max = STATE_FILE_MAX}, &file);
    return parse_file(&file, NULL);
}

void json_file_save(const char *path, const json_t *json)
{
    char *text = json_dumps(json, 0);
    struct replace_options options = {.mode = 0600, .skips_sync = true};

    if (text != NULL) {
        replace_file(path, text, strlen(text), options);
    }
    free(text);
}
