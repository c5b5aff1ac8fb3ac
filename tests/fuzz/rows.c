/* Fuzzes the journal reader with arbitrary rows in an intact database. Each line is a row of
 * tab-separated columns (number, text or empty). Its first letter selects the table. */
#include "fuzz.h"
#include "live/journal/store.h"
#include "remember.h"

#include <stdlib.h>
#include <string.h>

#define COLUMNS_MAX 20

static void insert_row(sqlite3 *db, const char *sql, char *columns)
{
    sqlite3_stmt *row = NULL;
    char *text;

    fuzz_assert(sqlite3_prepare_v2(db, sql, -1, &row, NULL) == SQLITE_OK);
    for (int i = 1; i <= COLUMNS_MAX && (text = strsep(&columns, "\t")) != NULL; i++) {
        char *end;
        long long number = strtoll(text, &end, 10);

        if (text[0] != '\0' && *end == '\0') {
            sqlite3_bind_int64(row, i, number);
        } else if (text[0] != '\0') {
            sqlite3_bind_text(row, i, text, -1, SQLITE_TRANSIENT);
        }
    }
    sqlite3_step(row); /* may violate a constraint */
    sqlite3_finalize(row);
}

static void fill_database(const char *file, const uint8_t *data, size_t size)
{
    struct fuzz_bytes rest = {data, size}, line;
    sqlite3 *db = NULL;

    fuzz_assert(sqlite3_open(file, &db) == SQLITE_OK);
    sqlite3_exec(
        db, "PRAGMA synchronous = OFF; BEGIN; DELETE FROM record; DELETE FROM observation", NULL,
        NULL, NULL);
    while (fuzz_line(&rest, &line)) {
        char *text = fuzz_text(line.data, line.size);

        if (text[0] == 'r') {
            insert_row(
                db, "INSERT INTO record VALUES(?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?)", text + 1);
        } else if (text[0] == 'o') {
            insert_row(db, "INSERT INTO observation VALUES(?,?,?,?,?,?,?,?,?)", text + 1);
        }
        free(text);
    }
    fuzz_assert(sqlite3_exec(db, "COMMIT", NULL, NULL, NULL) == SQLITE_OK);
    sqlite3_close(db);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *file = fuzz_journal_path();
    struct store *store = NULL;
    struct baton_error error;

    fuzz_assert(store_open(file, &store, &error) == BATON_OK);
    store_close(store);
    fill_database(file, data, size);
    read_journal(file);
    return 0;
}
