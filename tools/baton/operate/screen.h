/* The terminal as one screen that is drawn anew: its modes, its keys, its size.
 *
 * It is the terminal's other screen: what stood there before is back when it ends, by a key, a
 * signal or an error. One process has one.
 */
#ifndef BATON_OPERATE_SCREEN_H
#define BATON_OPERATE_SCREEN_H

enum screen_key {
    SCREEN_NONE = 0, /* nothing was typed; something else may have come */
    SCREEN_LEAVE,
    SCREEN_HELP,
    SCREEN_UP,
    SCREEN_DOWN,
    SCREEN_PAGE_UP,
    SCREEN_PAGE_DOWN,
    SCREEN_OTHER
};

void screen_begin(void);
void screen_end(void);

/* Wait for a key, for `fd` (-1: none), a new size, or so long. SCREEN_LEAVE also after a signal
 * that ends a program. */
enum screen_key screen_wait(int fd, int wait_ms);

/* The lines of `text` from `top` on, and `foot` in the last row. Lines have to fit. Returns `top`
 * as it was used: never further down than the last full page. */
int screen_draw(const char *text, int top, const char *foot);

#endif
