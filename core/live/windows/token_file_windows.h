/* The fencing token of the last epoch on a Windows node: the script that keeps it. */
#ifndef BATON_LIVE_WINDOWS_TOKEN_FILE_WINDOWS_H
#define BATON_LIVE_WINDOWS_TOKEN_FILE_WINDOWS_H

/* It reads four lines: the directory, the file, the epoch (0: only read) and the token. */
extern const char token_file_windows_script[];

#endif
