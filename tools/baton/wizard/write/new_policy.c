/* The policy file that `baton new` writes for each group. It extends a shipped policy. */
#include "baton/wizard/new.h"

#include "base/text.h"
#include "policy_loader/loader.h"
#include "system/input/text_file.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char *const bases[] = {"default", NEW_MAIL_POLICY, NEW_NLB_POLICY, NULL};

const char *new_choose_base(const struct wizard *wizard)
{
    if (new_is_smartermail(wizard)) {
        return NEW_NLB_POLICY;
    }
    return wizard->has_mail_policy ? NEW_MAIL_POLICY : "default";
}

char *new_format_policy(const char *base)
{
    return text_format_alloc(
        "--- The group's own policy; see baton-policy-guide(7). Its settings are the <set> "
        "elements "
        "in baton.xml.\n"
        "--- After an edit, run: baton reload\n"
        "\n"
        "return policy {\n"
        "    extends = \"%s\", -- Keep this line: that policy watches and repairs the service.\n"
        "\n"
        "    -- Add your changes here. For example, to fail back only at night:\n"
        "    -- transitions = { failback = { only_if = within_hours { from = \"22:00\", to = "
        "\"05:00\" } } },\n"
        "}\n",
        base);
}

/* Returns the text of a policy, which the caller frees; an empty one if it can't be read. */
static char *read_policy(const char *path)
{
    struct text_file_options options = {.max = LOADER_FILE_MAX, .as_owner = true};
    char *text = text_file_load(path, options, NULL);

    return text != NULL ? text : strdup("");
}

bool new_has_policy(const struct config_group *group, const char *name)
{
    char pattern[NEW_WORD_SIZE], *text;
    bool extends;

    snprintf(pattern, sizeof pattern, "/%s.lua", name);
    if (strstr(group->policy_file, pattern) != NULL) {
        return true;
    }
    snprintf(pattern, sizeof pattern, "extends = \"%s", name);
    text = read_policy(group->policy_file);
    extends = strstr(text, pattern) != NULL;
    free(text);
    return extends;
}

bool new_is_unedited_policy(const char *path)
{
    char *text = read_policy(path);
    bool is_unedited = false;

    for (int i = 0; bases[i] != NULL; i++) {
        char *written = new_format_policy(bases[i]);

        is_unedited |= strcmp(text, written) == 0;
        free(written);
    }
    free(text);
    return is_unedited;
}

/* A file with the name of a shipped policy would replace that policy for other groups. */
char *new_choose_policy_path(const struct wizard *wizard)
{
    char *name = text_format_alloc("policies/%s.lua", wizard->group);
    char *shipped = config_shipped_path(name);
    char *path = text_format_alloc("%s/%s.lua", wizard->folder, wizard->group);
    bool is_taken = access(shipped, F_OK) == 0 || access(path, F_OK) == 0;

    for (int number = 2; is_taken; number++) {
        free(path);
        path = text_format_alloc("%s/%s-%d.lua", wizard->folder, wizard->group, number);
        is_taken = access(path, F_OK) == 0;
    }
    free(shipped);
    free(name);
    return path;
}
