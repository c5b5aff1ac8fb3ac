/* baton token: who may use the web page and the API. */
#include "baton/cli/baton.h"

#include <libsmartcols.h>
#include <string.h>
#include <unistd.h>

static enum baton_err read_expires(const char *text, int64_t *wall_ms, struct baton_error *error)
{
    int64_t now_ms = datetime_now();
    enum baton_err err = datetime_ahead(text, now_ms, wall_ms, error);

    return err != BATON_OK || *wall_ms > now_ms
               ? err
               : baton_fail(
                     error, BATON_INVALID, "%s: must be in the future, like 90d, 12h or 2027-12-31",
                     text);
}

static json_t *token_request(const char *route, const struct args *args)
{
    json_t *request = client_request(route, NULL);

    json_object_set_new(request, "name", text_json(args->word[0]));
    return request;
}

int command_token_add(const struct args *args)
{
    json_t *request = token_request("POST /v1/tokens", args), *answer;
    struct baton_error error;
    int64_t expires_ms;
    int code;

    if (args->role == NULL) {
        json_decref(request);
        return print_error(
            args, BATON_USAGE, "usage",
            "which role? --role observer can read, --role operator can also act");
    }
    json_object_set_new(request, "role", text_json(args->role));
    if (args->expires != NULL) {
        if (read_expires(args->expires, &expires_ms, &error) != BATON_OK) {
            json_decref(request);
            return print_error(args, BATON_USAGE, "usage", "--expires %s", error.text);
        }
        json_object_set_new(request, "expires_ms", json_integer((json_int_t)expires_ms));
    }
    answer = client_ask(args, request, &code);
    if (answer == NULL) {
        return code;
    }
    if (args->json) {
        print_json(answer);
    } else {
        printf("%s\n", text_at(answer, "token"));
        if (isatty(STDERR_FILENO)) {
            fprintf(
                stderr, "Keep it: it is not shown again. %s may %s with it.\n", args->word[0],
                strcmp(args->role, "operator") == 0 ? "act" : "look");
        }
    }
    json_decref(answer);
    return BATON_DONE;
}

int command_token_remove(const struct args *args)
{
    int code;
    json_t *answer = client_ask(args, token_request("POST /v1/tokens/remove", args), &code);

    if (answer == NULL) {
        return code;
    }
    if (args->json) {
        print_json(answer);
    } else {
        printf("%s: the token is revoked\n", args->word[0]);
    }
    json_decref(answer);
    return BATON_DONE;
}

static void print_api(const json_t *api)
{
    const char *address = text_at(api, "address"), *file = text_at(api, "certificate");
    const char *sum = text_at(api, "fingerprint");
    char host[256] = "localhost";

    if (!bool_at(api, "listens")) {
        printf(
            "No API and no web page: %s.\n", text_at(api, "error")[0] != '\0'
                                                 ? text_at(api, "error")
                                                 : "<api enabled=\"no\"> in the configuration");
        return;
    }
    if (strspn(address, "0.:") == strlen(address)) { /* 0.0.0.0 or ::, which nobody can go to */
        gethostname(host, sizeof host - 1);
        address = host;
    }
    printf(
        "Web page and API: https://%s%s%s:%lld\n", strchr(address, ':') != NULL ? "[" : "", address,
        strchr(address, ':') != NULL ? "]" : "", (long long)int_at(api, "port"));
    printf("Certificate: %s%s%s\n", file, sum[0] != '\0' ? "\n  SHA-256 " : "", sum);
}

static void print_tokens(const json_t *tokens)
{
    static const char *const columns[] = {"NAME", "ROLE", "MADE", "EXPIRES"};
    static const char *const keys[] = {"name", "role", "made", "expires"};
    struct libscols_table *table = scols_new_table();
    size_t i, j;
    json_t *token;

    for (j = 0; j < 4; j++) {
        scols_table_new_column(table, columns[j], 0, 0);
    }
    scols_table_set_column_separator(table, "  ");
    json_array_foreach(tokens, i, token)
    {
        struct libscols_line *line = scols_table_new_line(table, NULL);

        for (j = 0; j < 4; j++) {
            const char *text = text_at(token, keys[j]);
            char day[11];

            snprintf(day, sizeof day, "%s", text);
            scols_line_set_data(line, j, j < 2 ? text : text[0] != '\0' ? day : "never");
        }
    }
    scols_print_table(table);
    scols_unref_table(table);
}

int command_token_list(const struct args *args)
{
    int code;
    json_t *answer = client_ask(args, client_request("GET /v1/tokens", NULL), &code);
    const json_t *tokens;

    if (answer == NULL) {
        return code;
    }
    tokens = json_object_get(answer, "tokens");
    if (args->json) {
        print_json(answer);
    } else {
        print_api(json_object_get(answer, "api"));
        if (json_array_size(tokens) > 0) {
            printf("\n");
            print_tokens(tokens);
        } else {
            printf("Nobody has a token: baton token add NAME --role operator\n");
        }
    }
    json_decref(answer);
    return BATON_DONE;
}
