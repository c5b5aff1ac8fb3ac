/* Converts PowerShell's CLIXML errors (<Objs>, one <S S="Error"> per console line) to text. */
#include "live/windows/wsman/wsman.h"

#include "base/text.h"

#include <libxml/parser.h>
#include <libxml/tree.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MARK "#< CLIXML"

/* Writes `text` with escapes such as "_x000D_" decoded (MS-PSRP 2.2.5.3.2), and without ANSI colour
 * sequences. */
static void write_decoded(FILE *out, const char *text)
{
    bool colour = false;

    while (*text != '\0') {
        long c = (unsigned char)*text;

        if (strncmp(text, "_x", 2) == 0 && strspn(text + 2, "0123456789ABCDEFabcdef") == 4 &&
            text[6] == '_') {
            c = strtol(text + 2, NULL, 16);
            c = c > 0 && c < 0x80 ? c : '?';
            text += 6;
        }
        text++;
        if (c == '\033' || colour) {
            colour = c != 'm';
        } else if (c != '\r') {
            fputc((int)c, out);
        }
    }
}

/* Returns true for the lines that show an error's position and category, which begin with "+". They
 * follow a localised line such as "At line:1 char:1". */
static bool is_detail_line(const char *line)
{
    return line[strspn(line, " ")] == '+';
}

/* Writes each error message as one line. A console wraps a long message, and ends each error with a
 * blank line. */
static void write_unwrapped(FILE *out, char *lines)
{
    bool in_message = true, begun = false;

    while (lines != NULL) {
        const char *line = strsep(&lines, "\n");
        bool blank = line[strspn(line, " ")] == '\0';

        if (blank) {
            fputs(begun ? "\n" : "", out);
            in_message = true;
            begun = false;
        } else if (is_detail_line(line) || (lines != NULL && lines[0] == '+')) {
            in_message = in_message && !begun;
        } else if (in_message) {
            fputs(line, out);
            begun = true;
        }
    }
    fputs(begun ? "\n" : "", out);
}

static void write_errors(FILE *out, const char *xml, size_t len)
{
    int flags = XML_PARSE_NONET | XML_PARSE_RECOVER | XML_PARSE_NOERROR | XML_PARSE_NOWARNING;
    char *copy = strndup(xml, len), *lines = NULL;
    size_t size;
    FILE *all = open_memstream(&lines, &size);
    xmlDoc *doc;

    /* The text is in the console's code page, so invalid UTF-8 must be replaced before parsing. */
    text_repair_utf8(copy);
    doc = xmlReadMemory(copy, (int)strlen(copy), NULL, "UTF-8", flags);
    for (xmlNode *root = xmlDocGetRootElement(doc), *node = root != NULL ? root->children : NULL;
         node != NULL; node = node->next) {
        xmlChar *stream = xmlGetNoNsProp(node, BAD_CAST "S"), *text = xmlNodeGetContent(node);

        if (xmlStrcasecmp(stream, BAD_CAST "Error") == 0 && text != NULL) {
            write_decoded(all, (const char *)text);
        }
        xmlFree(stream);
        xmlFree(text);
    }
    fclose(all);
    write_unwrapped(out, lines);
    xmlFreeDoc(doc);
    free(lines);
    free(copy);
}

char *wsman_clixml_to_text(const char *text, size_t len)
{
    const char *end = text + len, *mark = memmem(text, len, MARK, strlen(MARK));
    char *plain = NULL;
    size_t size;
    FILE *out;

    if (mark == NULL) {
        return NULL;
    }
    out = open_memstream(&plain, &size);
    fwrite(text, 1, (size_t)(mark - text), out);
    for (text = mark; text < end;) {
        const char *next = memchr(text, '\n', (size_t)(end - text));
        const char *xml, *xml_end;

        next = next != NULL ? next + 1 : end;
        xml = memmem(text, (size_t)(next - text), "<Objs", 5);
        if (xml != NULL) {
            xml_end = memmem(xml, (size_t)(end - xml), "</Objs>", 7);
            next = xml_end != NULL ? xml_end + 7 : end;
            fwrite(text, 1, (size_t)(xml - text), out);
            write_errors(out, xml, (size_t)(next - xml));
        } else if (memmem(text, (size_t)(next - text), MARK, strlen(MARK)) == NULL) {
            fwrite(text, 1, (size_t)(next - text), out);
        }
        text = next;
    }
    fclose(out);
    return plain;
}

void wsman_convert_clixml(char **text, size_t *len)
{
    char *plain = *text != NULL ? wsman_clixml_to_text(*text, *len) : NULL;

    if (plain != NULL) {
        free(*text);
        *text = plain;
        *len = strlen(plain);
    }
}
