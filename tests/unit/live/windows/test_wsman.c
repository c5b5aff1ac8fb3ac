#include "live/windows/wsman/wsman.h"
#include "unit.h"

#include <libxml/parser.h>
#include <libxml/xpath.h>
#include <libxml/xpathInternals.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SHELL "http://schemas.microsoft.com/wbem/wsman/1/windows/shell"

static struct baton_error error;
static struct wsman_response answer;

static struct wsman_message make_request(enum wsman_action action)
{
    return (struct wsman_message){
        .action = action,
        .to = "https://server01:5986/wsman",
        .message_id = "uuid:1",
        .timeout_ms = 20000,
        .idle_ms = 180500,
        .shell = action == WSMAN_CREATE ? NULL : "S-1",
        .command = "C-1",
        .line = "cmd.exe /c echo <&>",
        .input = "a\0b",
        .input_len = 3,
    };
}

/* ---- Requests ------------------------------------------------------------------------------ */

/* Evaluates an XPath on the request envelope of `action`, and returns the result as a string. */
static char *eval_xpath(enum wsman_action action, const char *path)
{
    struct wsman_message ask = make_request(action);
    xmlXPathContext *context;
    xmlXPathObject *found;
    char *text, *out;
    size_t len;
    xmlDoc *doc;

    text = wsman_format_envelope(&ask, &len);
    ck_assert_uint_eq(len, strlen(text));
    doc = xmlReadMemory(text, (int)len, NULL, NULL, XML_PARSE_NONET);
    free(text);
    ck_assert_ptr_nonnull(doc);
    context = xmlXPathNewContext(doc);
    xmlXPathRegisterNs(context, BAD_CAST "s", BAD_CAST "http://www.w3.org/2003/05/soap-envelope");
    xmlXPathRegisterNs(
        context, BAD_CAST "a", BAD_CAST "http://schemas.xmlsoap.org/ws/2004/08/addressing");
    xmlXPathRegisterNs(
        context, BAD_CAST "w", BAD_CAST "http://schemas.dmtf.org/wbem/wsman/1/wsman.xsd");
    xmlXPathRegisterNs(context, BAD_CAST "r", BAD_CAST SHELL);
    found = xmlXPathEvalExpression(BAD_CAST path, context);
    ck_assert_ptr_nonnull(found);
    out = (char *)xmlXPathCastToString(found);
    xmlXPathFreeObject(found);
    xmlXPathFreeContext(context);
    xmlFreeDoc(doc);
    return out;
}

static const struct {
    enum wsman_action action;
    const char *path, *value;
} envelope_values[] = {
    {WSMAN_CREATE, "//a:Action", "http://schemas.xmlsoap.org/ws/2004/09/transfer/Create"},
    {WSMAN_CREATE, "//a:Action/@s:mustUnderstand", "true"},
    {WSMAN_CREATE, "//a:To", "https://server01:5986/wsman"},
    {WSMAN_CREATE, "//a:MessageID", "uuid:1"},
    {WSMAN_CREATE, "//w:OperationTimeout", "PT20.000S"},
    {WSMAN_CREATE, "//w:ResourceURI", SHELL "/cmd"},
    {WSMAN_CREATE, "//r:Shell/r:IdleTimeOut", "PT180.500S"},
    {WSMAN_CREATE, "//r:Shell/r:OutputStreams", "stdout stderr"},
    {WSMAN_CREATE, "//w:Option[@Name='WINRS_CODEPAGE']", "65001"},
    {WSMAN_CREATE, "count(//w:SelectorSet)", "0"},
    {WSMAN_COMMAND, "//w:Selector[@Name='ShellId']", "S-1"},
    {WSMAN_COMMAND, "//w:Option[@Name='WINRS_SKIP_CMD_SHELL']", "FALSE"},
    {WSMAN_COMMAND, "//r:CommandLine/r:Command", "cmd.exe /c echo <&>"},
    {WSMAN_SEND, "//r:Send/r:Stream[@Name='stdin']", "YQBi"},
    {WSMAN_SEND, "//r:Stream/@CommandId", "C-1"},
    {WSMAN_RECEIVE, "//r:Receive/r:DesiredStream[@CommandId='C-1']", "stdout stderr"},
    {WSMAN_SIGNAL, "//r:Signal[@CommandId='C-1']/r:Code", SHELL "/signal/terminate"},
    {WSMAN_DELETE, "//a:Action", "http://schemas.xmlsoap.org/ws/2004/09/transfer/Delete"},
    {WSMAN_DELETE, "count(/s:Envelope/s:Body/*)", "0"},
};

TEST_EACH(envelope_contains_the_request_fields, COUNT(envelope_values))
{
    char *value = eval_xpath(envelope_values[_i].action, envelope_values[_i].path);

    ck_assert_str_eq(value, envelope_values[_i].value);
    xmlFree(value);
}

/* ---- Responses ----------------------------------------------------------------------------- */

#define HEAD                                                                                       \
    "<e:Envelope xmlns:e='http://www.w3.org/2003/05/soap-envelope' "                               \
    "xmlns:x='http://schemas.xmlsoap.org/ws/2004/08/addressing' xmlns:s='" SHELL "' "              \
    "xmlns:n='http://schemas.dmtf.org/wbem/wsman/1/wsman.xsd'>"
#define TO_US          "<e:Header><x:RelatesTo>uuid:1</x:RelatesTo></e:Header>"
#define REPLY(body)    HEAD TO_US "<e:Body>" body "</e:Body></e:Envelope>"
#define RECEIVED(body) REPLY("<s:ReceiveResponse>" body "</s:ReceiveResponse>")

static enum baton_err parse_response(enum wsman_action action, const char *text)
{
    struct wsman_message ask = make_request(action);

    error.text[0] = '\0';
    return wsman_parse_response(&ask, text, strlen(text), &answer, &error);
}

static void expect_parses(enum wsman_action action, const char *text)
{
    ck_assert_msg(parse_response(action, text) == BATON_OK, "%s", error.text);
}

TEST(shell_and_command_ids_are_parsed)
{
    expect_parses(WSMAN_CREATE, REPLY("<s:Shell><s:ShellId>\n 42-AB </s:ShellId></s:Shell>"));
    ck_assert_str_eq(answer.shell, "42-AB");
    expect_parses(
        WSMAN_CREATE, REPLY("<n:SelectorSet><n:Selector Name='ShellId'>43</n:Selector>"
                            "</n:SelectorSet>"));
    ck_assert_str_eq(answer.shell, "43");
    expect_parses(
        WSMAN_COMMAND, REPLY("<s:CommandResponse><s:CommandId>C-9</s:CommandId>"
                             "</s:CommandResponse>"));
    ck_assert_str_eq(answer.command, "C-9");
    expect_parses(WSMAN_SIGNAL, REPLY("<s:SignalResponse/>"));
    expect_parses(WSMAN_DELETE, REPLY(""));
    wsman_response_fini(&answer);
}

TEST(output_streams_are_reassembled)
{
    expect_parses(
        WSMAN_RECEIVE,
        RECEIVED("<s:Stream Name='stdout' CommandId='C-1'>aGVs\r\n bG8=</s:Stream>"
                 "<s:Stream Name='stderr' CommandId='C-1'><![CDATA[b2g=]]></s:Stream>"
                 "<s:Stream Name='stdout' CommandId='c-1'>ACE=</s:Stream>"
                 "<s:Stream Name='stdout' CommandId='C-1' End='true'/>"
                 "<s:CommandState CommandId='C-1' State='" SHELL "/CommandState/Done'>"
                 "<s:ExitCode>-1073741510</s:ExitCode></s:CommandState>"));
    ck_assert_uint_eq(answer.out.len, 7);
    ck_assert_mem_eq(answer.out.text, "hello\0!", 8);
    ck_assert_str_eq(answer.err.text, "oh");
    ck_assert(answer.done && answer.has_exit);
    ck_assert_int_eq(answer.exit_code, -1073741510);
    wsman_response_fini(&answer);
    expect_parses(
        WSMAN_RECEIVE,
        RECEIVED("<s:CommandState CommandId='C-1' State='" SHELL "/CommandState/Running'/>"));
    ck_assert(!answer.done);
    ck_assert_ptr_null(answer.out.text);
}

#define FAULT(code, text)                                                                          \
    REPLY("<e:Fault><e:Code><e:Value>e:Receiver</e:Value></e:Code><e:Reason><e:Text>" text         \
          "</e:Text></e:Reason><e:Detail><f:WSManFault Code='" code                                \
          "' xmlns:f='http://schemas.microsoft.com/wbem/wsman/1/wsmanfault'><f:Message>" text      \
          "</f:Message></f:WSManFault></e:Detail></e:Fault>")

static const struct {
    const char *text;
    enum wsman_fault kind;
    const char *words;
} faulty[] = {
    {FAULT("2150858793", "x"), WSMAN_FAULT_AGAIN, "no output yet"},
    {FAULT("2150858843", "x"), WSMAN_FAULT_GONE, "the shell does not exist"},
    {FAULT("2150859173", "x"), WSMAN_FAULT_FULL, "raise MaxShellsPerUser"},
    {FAULT("2150859179", "x"), WSMAN_FAULT_OTHER, "too many users have a shell open"},
    {FAULT("2147942405", "x"), WSMAN_FAULT_DENIED, "not an administrator"},
    {FAULT("17", "The disk\nis odd. "), WSMAN_FAULT_OTHER, "fault 17: The disk is odd."},
    {FAULT("", "just so"), WSMAN_FAULT_OTHER, "just so"},
    {REPLY("<e:Fault/>"), WSMAN_FAULT_OTHER, "gives no reason"},
    {HEAD "<e:Header/><e:Body><e:Fault><e:Reason><e:Text>unreadable</e:Text></e:Reason></e:Fault>"
          "</e:Body></e:Envelope>",
     WSMAN_FAULT_OTHER, "unreadable"},
};

TEST_EACH(soap_fault_is_parsed_and_classified, COUNT(faulty))
{
    expect_parses(WSMAN_RECEIVE, faulty[_i].text);
    ck_assert(answer.faulty);
    ck_assert_int_eq(answer.fault, faulty[_i].kind);
    ck_assert_msg(strstr(answer.why, faulty[_i].words) != NULL, "%s", answer.why);
}

static const struct {
    enum wsman_action action;
    const char *text, *message;
} bad[] = {
    {WSMAN_CREATE, "", "not XML"},
    {WSMAN_CREATE, "HTTP Error 503", "not XML"},
    {WSMAN_CREATE, HEAD TO_US "<e:Body><s:Shell><s:ShellId>4", "cut off"},
    {WSMAN_CREATE, "<html><body/></html>", "not a SOAP envelope"},
    {WSMAN_CREATE, "<Envelope xmlns='urn:x'><Body/></Envelope>", "not a SOAP envelope"},
    {WSMAN_CREATE,
     "<!DOCTYPE e [<!ENTITY a 'aaaaaaaaaa'><!ENTITY b '&a;&a;&a;&a;&a;&a;&a;&a;'>]>" REPLY("&b;"),
     "document type"},
    {WSMAN_CREATE, "<!DOCTYPE e SYSTEM 'file:///etc/passwd'>" REPLY(""), "document type"},
    {WSMAN_CREATE, HEAD TO_US "</e:Envelope>", "no SOAP body"},
    {WSMAN_CREATE, REPLY(""), "has no shell ID"},
    {WSMAN_CREATE, REPLY("<s:Shell><s:ShellId>  </s:ShellId></s:Shell>"), "has no shell ID"},
    {WSMAN_CREATE,
     REPLY(
         "<s:ShellId>0123456789012345678901234567890123456789012345678901234567890123</s:ShellId>"),
     "has no shell ID"},
    {WSMAN_CREATE, REPLY("<ShellId xmlns='urn:x'>4</ShellId>"), "has no shell ID"},
    {WSMAN_CREATE,
     HEAD "<e:Header><x:RelatesTo>uuid:2</x:RelatesTo></e:Header><e:Body><s:ShellId>4</s:ShellId>"
          "</e:Body></e:Envelope>",
     "another message"},
    {WSMAN_CREATE, HEAD "<e:Body><s:ShellId>4</s:ShellId></e:Body></e:Envelope>",
     "another message"},
    {WSMAN_RECEIVE,
     HEAD "<e:Header><x:RelatesTo>uuid:2</x:RelatesTo></e:Header><e:Body><e:Fault/></e:Body>"
          "</e:Envelope>",
     "another message"},
    {WSMAN_COMMAND, REPLY("<s:CommandResponse/>"), "has no command ID"},
    {WSMAN_RECEIVE, REPLY(""), "no ReceiveResponse"},
    {WSMAN_RECEIVE, RECEIVED("<s:Stream Name='stdout' CommandId='C-1'>###</s:Stream>"),
     "not base64"},
    {WSMAN_RECEIVE, RECEIVED("<s:Stream Name='stdout' CommandId='C-2'>aGk=</s:Stream>"),
     "another command"},
    {WSMAN_RECEIVE,
     RECEIVED("<s:CommandState CommandId='C-1' State='" SHELL "/CommandState/Done'>"
              "<s:ExitCode>one</s:ExitCode></s:CommandState>"),
     "is not a number"},
};

TEST_EACH(malformed_response_is_refused, COUNT(bad))
{
    ck_assert_int_eq(parse_response(bad[_i].action, bad[_i].text), BATON_INVALID);
    ck_assert_msg(strstr(error.text, bad[_i].message) != NULL, "%s", error.text);
    wsman_response_fini(&answer);
}

TEST(an_endless_answer_is_refused)
{
    struct wsman_message ask = make_request(WSMAN_RECEIVE);
    size_t len = WSMAN_RESPONSE_MAX + 1;
    char *text = malloc(len);

    memset(text, ' ', len);
    ck_assert_int_eq(wsman_parse_response(&ask, text, len, &answer, &error), BATON_LIMIT);
    free(text);
}

/* ---- Command lines --------------------------------------------------------------------------- */

static const struct {
    const char *argv[4], *line;
} lines[] = {
    {{"hostname", NULL}, "hostname"},
    {{"robocopy.exe", "C:\\Mail", "\\\\NAS01\\Mail", NULL},
     "robocopy.exe C:\\Mail \\\\NAS01\\Mail"},
    {{"x", "C:\\Program Files (x86)\\S\\", NULL}, "x \"C:\\Program Files (x86)\\S\\\\\""},
    {{"x", "a&b", "|", NULL}, "x \"a&b\" \"|\""},
    {{"x", "", "^", NULL}, "x \"\" \"^\""},
};

TEST_EACH(arguments_are_quoted_into_a_command_line, COUNT(lines))
{
    char *line;

    ck_assert_int_eq(wsman_format_command(lines[_i].argv, &line, &error), BATON_OK);
    ck_assert_str_eq(line, lines[_i].line);
    free(line);
}

TEST(arguments_that_cmd_would_change_are_refused)
{
    static const char *const words[] = {"a\"b", "%PATH%", "a\nb", "a\rb", "\x1b"};
    char *line;

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        const char *argv[] = {"echo", words[i], NULL};

        ck_assert_int_eq(wsman_format_command(argv, &line, &error), BATON_INVALID);
        ck_assert_msg(strncmp(error.text, "argument 2 ", 11) == 0, "%s", error.text);
        ck_assert_ptr_null(line);
    }
}

TEST(command_line_length_is_limited)
{
    char word[WSMAN_LINE_MAX + 1], *line;
    const char *argv[] = {word, NULL};

    memset(word, 'x', sizeof word);
    word[WSMAN_LINE_MAX] = '\0';
    ck_assert_int_eq(wsman_format_command(argv, &line, &error), BATON_OK);
    free(line);
    argv[0] = "y";
    const char *longer[] = {"y", word, NULL};

    ck_assert_int_eq(wsman_format_command(longer, &line, &error), BATON_LIMIT);
    ck_assert_msg(strstr(error.text, "standard input") != NULL, "%s", error.text);
}

/* ---- Encrypted messages ---------------------------------------------------------------------- */

TEST(encrypted_message_is_read_only_if_complete)
{
    char signature[] = "sig", data[] = "\0--Encrypted Boundary--\r\n";
    struct wsman_sealed read, sealed = {signature, data, 3, sizeof data};
    size_t len;
    char *body = wsman_format_encrypted(&sealed, true, &len);

    ck_assert_ptr_nonnull(
        strstr(body, "\tContent-Type: application/HTTP-Kerberos-session-encrypted\r\n"));
    ck_assert(wsman_parse_encrypted(body, len, &read));
    ck_assert_uint_eq(read.signature_len, 3);
    ck_assert_uint_eq(read.data_len, sizeof data);
    ck_assert_mem_eq(read.data, data, sizeof data);
    while (len-- > 0) {
        ck_assert(!wsman_parse_encrypted(body, len, &read) || read.data_len < sizeof data);
    }
    free(body);
}

/* ---- CLIXML ---------------------------------------------------------------------------------- */

#define OBJS                                                                                       \
    "#< CLIXML\r\n<Objs Version=\"1.1.0.1\" "                                                      \
    "xmlns=\"http://schemas.microsoft.com/powershell/2004/04\">"
#define ERROR(t) "<S S=\"Error\">" t "_x000D__x000A_</S>"
#define PROGRESS                                                                                   \
    "<Obj S=\"progress\" RefId=\"0\"><MS><PR N=\"Record\"><AV>Preparing "                          \
    "modules</AV></PR></MS></Obj>"

static const struct {
    const char *raw, *text;
} clixml[] = {
    {"plain\r\n", NULL},
    {OBJS PROGRESS "</Objs>", ""},
    {OBJS PROGRESS ERROR("Get-X : Die Benennung &quot;Get-X&quot; wurde nicht ") ERROR("erkannt.")
         ERROR("In Zeile:1 Zeichen:1") ERROR("+ Get-X") ERROR("+ ~~~~~")
             ERROR("    + CategoryInfo          : ObjectNotFound: (Get-X:String) [], Comman")
                 ERROR("   dNotFoundException") ERROR(" ") ERROR("second")
                     ERROR("    + CategoryInfo : x") "</Objs>",
     "Get-X : Die Benennung \"Get-X\" wurde nicht erkannt.\nsecond\n"},
    {OBJS ERROR("At line:1 char:5") ERROR("+ if (") ERROR("+     ~") ERROR("Missing condition.")
         ERROR("    + CategoryInfo          : ParserError") "</Objs>",
     "Missing condition.\n"},
    {"#< CLIXML\r\nours\r\n<Objs>" ERROR("_x001B_[31;1mred_x001B_[0m \x81") "</Objs>",
     "ours\r\nred ?\n"},
    {OBJS ERROR("whole") "<S S=\"Err", "whole\n"},
};

TEST_EACH(clixml_becomes_its_messages, COUNT(clixml))
{
    char *text = wsman_clixml_to_text(clixml[_i].raw, strlen(clixml[_i].raw));

    ck_assert_pstr_eq(text, clixml[_i].text);
    free(text);
}
