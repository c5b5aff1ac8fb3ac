#include "control/api/internal.h"

__asm__(".section .rodata\n"
        ".local api_text, api_text_end\n"
        "api_text:\n"
        ".incbin \"" BATON_OPENAPI "\"\n"
        "api_text_end:\n"
        ".previous\n");
extern const char api_text[], api_text_end[];

const char *api_description(size_t *len)
{
    *len = (uintptr_t)api_text_end - (uintptr_t)api_text;
    return api_text;
}
