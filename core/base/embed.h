/* Embeds files in the executable. embed() in CMakeLists.txt defines a macro with the path.
 *
 * Not with #embed: Debian 12's ccache 4.7 overlooks a change of such a file. */
#pragma once

/* Declares a label of inline assembly. It must be hidden: arm64 would otherwise address it through
 * the GOT, where all local labels of a section resolve to the section's start. */
#define EMBED_LABEL extern const char __attribute__((visibility("hidden")))

/* Defines `name` as the NUL-terminated contents of the file `path`. Use at file scope. */
#define EMBED_TEXT(name, path)                                                                     \
    __asm__(".section .rodata\n" #name ":\n.incbin \"" path "\"\n.byte 0\n.previous\n");           \
    EMBED_LABEL name[] /* NOLINT(bugprone-macro-parentheses) */
