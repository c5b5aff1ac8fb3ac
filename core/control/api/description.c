#include "control/api/internal.h"

__asm__(".section .rodata\n"
        ".local api_text, api_text_end\n"
        "api_text:\n"
        ".incbin \"" BATON_OPENAPI "\"\n"
        "api_text_end:\n"
        ".previous\n");
extern const char api_text[], api_text_end[];

void api_description(struct control_client *client, const struct command *command)
{
    (void)command;
    api_answer_bytes(
        client->request, 200, "application/json", api_text,
        (uintptr_t)api_text_end - (uintptr_t)api_text);
}
