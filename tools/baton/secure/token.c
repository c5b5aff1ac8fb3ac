/* baton token: adds, lists and removes access tokens for the web page and the API. */
#include "baton/cli/baton.h"

#include "api/tokens.h"
#include "base/spelling.h"
#include "base/text.h"
#include "system/input/text_file.h"

#include <errno.h>
#include <libsmartcols.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static enum baton_err parse_expiry(const char *text, int64_t *wall_ms, struct baton_error *error)
{
    int64_t now_ms = datetime_now();

    if (spelling_lacks_unit(text)) {
        return baton_fail(
            error, BATON_INVALID, "%.40s: the number needs a unit, like 90d or 12h", text);
    }
    if (datetime_parse_future(text, now_ms, wall_ms, NULL) != BATON_OK) {
        return baton_fail(
            error, BATON_INVALID,
            "%.40s: there is no such date or time; give 90d, 12h or 2027-12-31", text);
    }
    return *wall_ms > now_ms ? BATON_OK
                             : baton_fail(
                                   error, BATON_INVALID,
                                   "%s: must be in the future, like 90d, 12h or 2027-12-31", text);
}

static json_t *build_request(const char *route, const struct args *args)
{
    json_t *request = client_new_request(route, NULL);

    json_object_set_new(request, "name", text_to_json(args->arg[0]));
    return request;
}

static void print_new_token(const struct args *args, const json_t *answer)
{
    int64_t now_ms = datetime_now(), expires_ms;
    char span[DATE_SIZE];

    if (json_is_false(json_object_get(answer, "changed"))) {
        fprintf(
            stderr, "The token %s exists already, and is not shown again. Nothing was changed.\n",
            args->arg[0]);
        return;
    }
    if (args->out != NULL) {
        printf("The token %s is in %s.\n", args->arg[0], args->out);
        return;
    }
    printf("%s\n", json_text_at(answer, "token"));
    if (isatty(STDERR_FILENO)) {
        fprintf(
            stderr, "Store this token: it is not shown again. It gives %s %s access.\n",
            args->arg[0], strcmp(args->role, "operator") == 0 ? "operator" : "read-only");
    }
    if (isatty(STDERR_FILENO) && args->expires != NULL &&
        parse_expiry(args->expires, &expires_ms, NULL) == BATON_OK) {
        fprintf(
            stderr, "It expires in %s.\n",
            date_format_duration(expires_ms - now_ms, span, sizeof span));
    }
}

/* Moves a new token from `answer` to the file of --out. Returns the exit code. */
static int save_token(const struct args *args, json_t *answer)
{
    struct stat status;
    char *line;
    int cause, code;

    if (json_is_false(json_object_get(answer, "changed"))) {
        if (stat(args->out, &status) == 0 && status.st_size > 0) {
            return BATON_DONE;
        }
        return print_error(
            args, BATON_NO, "refused",
            "the token exists, but is not in %s. For a new one, first run: baton token remove %s",
            args->out, args->arg[0]);
    }
    line = text_format_alloc("%s\n", json_text_at(answer, "token"));
    json_object_del(answer, "token");
    umask(077);
    cause = save_file(args->out, line, strlen(line)) ? 0 : errno;
    free(line);
    if (cause == 0) {
        return BATON_DONE;
    }
    json_decref(client_request(args, build_request("POST /v1/tokens/remove", args), &code));
    return print_error(args, BATON_NO, "io", "%s can't be written: %s", args->out, strerror(cause));
}

/* An existing file keeps its mode. */
static bool is_public(const char *file)
{
    struct stat status;

    return stat(file, &status) == 0 && S_ISREG(status.st_mode) && (status.st_mode & S_IROTH) != 0;
}

static bool has_other_content(const char *path)
{
    struct text_file_options options = {.max = TOKEN_TEXT_SIZE};
    struct text_file file;
    struct stat status;
    bool is_token;

    if (stat(path, &status) != 0 || !S_ISREG(status.st_mode) || status.st_size == 0) {
        return false;
    }
    is_token = text_file_read(path, options, &file) == BATON_OK && tokens_has_form(file.text);
    text_file_wipe(&file);
    return !is_token;
}

static int request_token(const struct args *args, json_t *request)
{
    int code;
    json_t *answer = client_request(args, request, &code);

    if (code == BATON_DONE && args->out != NULL) {
        code = save_token(args, answer);
    }
    if (code == BATON_DONE && args->json) {
        print_json(answer);
    } else if (code == BATON_DONE) {
        print_new_token(args, answer);
    }
    json_decref(answer);
    return code;
}

int command_token_add(const struct args *args)
{
    struct baton_error error;
    int64_t expires_ms = 0;
    json_t *request;

    if (args->role == NULL) {
        return print_error(
            args, BATON_USAGE, "usage",
            "--role is required: observer can only read, operator can also run commands");
    }
    if (args->expires != NULL && parse_expiry(args->expires, &expires_ms, &error) != BATON_OK) {
        return print_error(args, BATON_USAGE, "usage", "--expires %s", error.text);
    }
    if (args->out != NULL && has_other_content(args->out)) {
        return print_error(
            args, BATON_NO, "refused", "%s exists, and holds no token. Name another file",
            args->out);
    }
    if (args->out != NULL && is_public(args->out)) {
        return print_error(
            args, BATON_NO, "refused", "everybody can read %s. Run: chmod o-r %s", args->out,
            args->out);
    }
    request = build_request("POST /v1/tokens", args);
    json_object_set_new(request, "role", text_to_json(args->role));
    if (args->expires != NULL) {
        json_object_set_new(request, "expires_ms", json_integer((json_int_t)expires_ms));
    }
    return request_token(args, request);
}

static void print_token_revoked(const struct args *args, const json_t *answer)
{
    (void)answer;
    printf("%s: the token is revoked\n", args->arg[0]);
}

int command_token_remove(const struct args *args)
{
    return client_run_request(
        args, build_request("POST /v1/tokens/remove", args), print_token_revoked);
}

static void print_api_address(const json_t *api)
{
    const char *address = json_text_at(api, "address"), *file = json_text_at(api, "certificate");
    const char *sum = json_text_at(api, "fingerprint");
    char host[256] = "localhost";

    if (!json_bool_at(api, "listens")) {
        printf(
            "No API and no web page: %s.\n", json_text_at(api, "error")[0] != '\0'
                                                 ? json_text_at(api, "error")
                                                 : "<api enabled=\"no\"> in the configuration");
        return;
    }
    /* a URL needs a host, not 0.0.0.0 or :: */
    if (strspn(address, "0.:") == strlen(address)) {
        gethostname(host, sizeof host - 1);
        address = host;
    }
    printf(
        "Web page and API: https://%s%s%s:%lld\n", strchr(address, ':') != NULL ? "[" : "", address,
        strchr(address, ':') != NULL ? "]" : "", (long long)json_int_at(api, "port"));
    printf("Certificate: %s%s%s\n", file, sum[0] != '\0' ? "\n  SHA-256 " : "", sum);
}

static void print_api_tokens(const json_t *tokens)
{
    static const char *const columns[] = {"NAME", "ROLE", "CREATED", "EXPIRES"};
    static const char *const keys[] = {"name", "role", "created", "expires"};
    struct libscols_table *table = scols_new_table();
    size_t i;
    json_t *token;

    for (size_t j = 0; j < 4; j++) {
        scols_table_new_column(table, columns[j], 0, 0);
    }
    scols_table_set_column_separator(table, "  ");
    json_array_foreach(tokens, i, token)
    {
        struct libscols_line *line = scols_table_new_line(table, NULL);

        for (size_t j = 0; j < 4; j++) {
            const char *text = json_text_at(token, keys[j]);
            bool is_date = j >= 2;
            char day[11];

            snprintf(day, sizeof day, "%s", text[0] != '\0' ? text : "never");
            scols_line_set_data(line, j, is_date ? day : text);
        }
    }
    scols_print_table(table);
    scols_unref_table(table);
}

static void print_token_list(const struct args *args, const json_t *answer)
{
    const json_t *tokens = json_object_get(answer, "tokens");

    (void)args;
    print_api_address(json_object_get(answer, "api"));
    if (json_array_size(tokens) > 0) {
        printf("\n");
        print_api_tokens(tokens);
    } else {
        printf("There are no tokens. To create one: baton token add NAME --role operator\n");
    }
}

int command_token_list(const struct args *args)
{
    return client_run_request(args, client_new_request("GET /v1/tokens", NULL), print_token_list);
}
