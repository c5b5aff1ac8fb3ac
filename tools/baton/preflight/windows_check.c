/* baton preflight --script: writes windows_check.ps1 with node.ps1 and the library's scripts in it,
 * as one file that an administrator runs on a Windows server. */
#include "base/embed.h"
#include "base/text.h"
#include "config/config.h"
#include "live/node/node_script.h"
#include "policy_loader/loader.h"
#include "preflight.h"
#include "system/input/text_file.h"

#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>

#define MARK "# BATON-SCRIPTS\n"

EMBED_TEXT(windows_check_ps1, BATON_WINDOWS_CHECK_PS1);

/* Prints a PowerShell string literal. Scripts are ASCII. */
static void print_literal(FILE *out, const char *text)
{
    fputc('\'', out);
    for (; *text != '\0'; text++) {
        if (*text == '\'') {
            fputc(*text, out);
        }
        fputc(*text, out);
    }
    fputs("'\n", out);
}

static bool print_scripts(FILE *out, const char *directory)
{
    char *pattern = text_format_alloc("%s/*/*.ps1", directory),
         *node = node_script_windows.format(), *detached = node_script_detached();
    struct text_file_options options = {.max = LOADER_FILE_MAX};
    glob_t files = {0};
    bool ok = glob(pattern, GLOB_ERR, NULL, &files) == 0;

    fputs("$Version = '" BATON_VERSION "'\n$NodeScript = ", out);
    print_literal(out, node);
    fputs("$DetachedScript = ", out);
    print_literal(out, detached);
    fputs("$Library = @{}\n", out);
    for (size_t i = 0; ok && i < files.gl_pathc; i++) {
        char *text = text_file_load(files.gl_pathv[i], options, NULL);

        ok = text != NULL;
        if (ok) {
            fprintf(out, "$Library['%s'] = ", files.gl_pathv[i] + strlen(directory) + 1);
            print_literal(out, text);
        }
        free(text);
    }
    globfree(&files);
    free(pattern);
    free(node);
    free(detached);
    return ok;
}

int preflight_write_script(const struct args *args)
{
    const char *mark = strstr(windows_check_ps1, MARK);
    char *directory = config_shipped_path("lua/scripts"), *text;
    size_t len;
    FILE *out = open_memstream(&text, &len);
    int code = BATON_DONE;
    bool ok;

    fwrite(windows_check_ps1, 1, (size_t)(mark - windows_check_ps1), out);
    ok = print_scripts(out, directory);
    fputs(mark + strlen(MARK), out);
    fclose(out);
    if (!ok) {
        code = print_error(
            args, BATON_NO, "io", "can't read the scripts in %s: reinstall Baton", directory);
    } else if (!save_file(args->script, text, len)) {
        code = print_error(
            args, BATON_NO, "io", "%s: can't be written: %s", args->script, strerror(errno));
    } else if (args->json) {
        print_owned_json(json_pack("{s:b,s:s}", "ok", 1, "file", args->script));
    } else {
        printf(
            "Copy %s to each Windows server. It changes nothing there. In an elevated prompt:\n"
            "  powershell.exe -ExecutionPolicy Bypass -File %s\n",
            args->script, basename(args->script));
    }
    free(directory);
    free(text);
    return code;
}
