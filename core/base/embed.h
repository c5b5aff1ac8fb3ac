/* Embeds files in the executable. embed() in CMakeLists.txt defines a macro with the path. */
#ifndef BATON_BASE_EMBED_H
#define BATON_BASE_EMBED_H

/* Defines `name` as the NUL-terminated contents of the file `path`. Use at file scope. */
#define EMBED_TEXT(name, path)                                                                     \
    __asm__(".section .rodata\n" #name ":\n.incbin \"" path "\"\n.byte 0\n.previous\n");           \
    extern const char name[] /* NOLINT(bugprone-macro-parentheses) */

#endif
