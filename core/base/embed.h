/* Files that are compiled in. embed() in CMakeLists.txt defines a macro with the file's path. */
#ifndef BATON_BASE_EMBED_H
#define BATON_BASE_EMBED_H

/* Defines `name` as the text of the file, with a terminating zero. For file scope. */
#define EMBED_TEXT(name, path)                                                                     \
    __asm__(".section .rodata\n" #name ":\n.incbin \"" path "\"\n.byte 0\n.previous\n");           \
    extern const char name[] /* NOLINT(bugprone-macro-parentheses) */

#endif
