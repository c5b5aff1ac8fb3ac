/* Stands in for SmarterMail where a test counts mail. It stores mail where its settings say, as
 * SmarterMail does: failoverConfig.xml in its own folder says whether the system files are on a
 * share, and domainlist.xml among those where the mail is.
 *
 *   mail_service FOLDER NAME 3>>DIARY
 *
 * It goes to the background. Every 50 ms a mail comes, or a user changes, moves or deletes one.
 * What has been done is a line in the diary, which all servers share: "accepted ID STATE", "changed
 * ID STATE", "deleted ID". "began NAME ROOT" says where its mail is, "two NAME ROOT" that another
 * one works there, too.
 *
 * A mail is the file ID.eml, "ID STATE" and then anything. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define DIARY     3
#define EVERY_MS  50
#define MAILS_MAX 8192
#define BYTES_MAX 4000 /* bytes of a mail */
#define ID_MAX    64
#define FOLDERS   6

static volatile sig_atomic_t ending;
static const char *name;
static char root[PATH_MAX / 2]; /* of the mail data */

static struct mail {
    char id[ID_MAX];
    int folder;
} mails[MAILS_MAX];
static int n_mails;

static void on_signal(int number)
{
    (void)number;
    ending = 1;
}

/* One write each: lines of two servers do not mix. */
__attribute__((format(printf, 1, 2))) static void note(const char *format, ...)
{
    char line[256];
    va_list list;

    va_start(list, format);
    int len = vsnprintf(line, sizeof line, format, list);
    va_end(list);
    if (write(DIARY, line, (size_t)len) != len) {
        abort(); /* the test would count wrongly */
    }
}

/* ---- Settings ---------------------------------------------------------------------------- */

/* What stands between two words of a file; false where they are not in it. */
static bool between(
    const char *folder, const char *file, const char *before, const char *after,
    char out[static PATH_MAX / 2])
{
    char path[PATH_MAX], text[65536];

    snprintf(path, sizeof path, "%s/%s", folder, file);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t len = fd >= 0 ? read(fd, text, sizeof text - 1) : -1;
    if (fd >= 0) {
        close(fd);
    }
    text[len > 0 ? len : 0] = '\0';
    const char *from = strstr(text, before);
    const char *to = from != NULL ? strstr(from + strlen(before), after) : NULL;
    if (to == NULL) {
        return false;
    }
    from += strlen(before);
    snprintf(out, PATH_MAX / 2, "%.*s", (int)(to - from), from);
    return true;
}

static bool read_settings(const char *own)
{
    char enabled[PATH_MAX / 2], service[PATH_MAX / 2];

    if (!between(own, "failoverConfig.xml", "<IsEnabled>", "</IsEnabled>", enabled)) {
        return false;
    }
    if (strcmp(enabled, "True") != 0) {
        snprintf(service, sizeof service, "%s", own);
    } else if (!between(
                   own, "failoverConfig.xml", "<SharedSystemFilesPath>", "</SharedSystemFilesPath>",
                   service)) {
        return false;
    }
    return between(service, "domainlist.xml", " path=\"", "/Domains/", root);
}

/* ---- Only one in a folder ---------------------------------------------------------------- */

/* The folder's number is a byte of the diary that is locked. It may be another folder from one
 * moment to the next: a disk comes and goes. */
static void claim(void)
{
    static off_t held = -1;
    struct stat status;

    if (stat(root, &status) != 0) {
        return;
    }
    off_t wanted =
        (off_t)(((uint64_t)status.st_dev << 40 ^ (uint64_t)status.st_ino) & (UINT64_MAX >> 2));
    if (wanted == held) {
        return;
    }
    struct flock lock = {.l_type = F_UNLCK, .l_whence = SEEK_SET, .l_start = held, .l_len = 1};
    if (held >= 0) {
        fcntl(DIARY, F_OFD_SETLK, &lock);
    }
    lock.l_type = F_WRLCK;
    lock.l_start = held = wanted;
    if (fcntl(DIARY, F_OFD_SETLK, &lock) != 0) {
        note("two %s %s\n", name, root);
    }
}

/* ---- Mail -------------------------------------------------------------------------------- */

static const char *path_of(int folder, const char *id)
{
    static char path[2][PATH_MAX];
    static int next;

    next = !next;
    snprintf(
        path[next], sizeof path[next], "%s/Domains/d1.test/Users/u%d/%s.eml", root, folder, id);
    return path[next];
}

static void remember(const char *id, int folder)
{
    if (n_mails < MAILS_MAX) {
        snprintf(mails[n_mails].id, sizeof mails[n_mails].id, "%s", id);
        mails[n_mails++].folder = folder;
    }
}

/* From the Spool folder to a mailbox. */
static void deliver(const char *file)
{
    char from[PATH_MAX], id[ID_MAX];
    int folder = rand() % FOLDERS;

    snprintf(from, sizeof from, "%s/Spool/%s", root, file);
    snprintf(id, sizeof id, "%.*s", (int)(strlen(file) - strlen(".eml")), file);
    if (rename(from, path_of(folder, id)) == 0) {
        note("accepted %s 0\n", id);
        remember(id, folder);
    }
}

static bool is_mail(const char *file)
{
    size_t len = strlen(file);

    return file[0] != '.' && len > 4 && len < ID_MAX && strcmp(file + len - 4, ".eml") == 0;
}

/* What is in a folder at the start. What waits in Spool is delivered: it may be from before. */
static void look_through(const char *path, int folder)
{
    DIR *directory = opendir(path);

    if (directory == NULL) {
        return;
    }
    for (struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        if (is_mail(entry->d_name) && folder < 0) {
            deliver(entry->d_name);
        } else if (is_mail(entry->d_name)) {
            char id[ID_MAX];

            snprintf(id, sizeof id, "%.*s", (int)strlen(entry->d_name) - 4, entry->d_name);
            remember(id, folder);
        }
    }
    closedir(directory);
}

static void receive(void)
{
    static char text[BYTES_MAX];
    static int count;
    static time_t began;
    char id[ID_MAX], part[PATH_MAX], whole[PATH_MAX], file[ID_MAX + 4];
    size_t size = 100 + (size_t)rand() % (sizeof text - 100);

    began = began != 0 ? began : time(NULL);
    snprintf(id, sizeof id, "%s-%lld-%d-%d", name, (long long)began, (int)getpid(), ++count);
    snprintf(file, sizeof file, "%s.eml", id);
    snprintf(part, sizeof part, "%s/Spool/%s.part", root, id);
    snprintf(whole, sizeof whole, "%s/Spool/%s", root, file);
    memset(text, 'x', size);
    text[snprintf(text, sizeof text, "%s 0", id)] = ' ';
    text[size - 1] = '\n';
    int fd = open(part, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0640);
    if (fd < 0) {
        return;
    }
    bool ok = write(fd, text, size) == (ssize_t)size;
    ok = close(fd) == 0 && ok;
    if (ok && rename(part, whole) == 0) {
        deliver(file);
    } else {
        unlink(part);
    }
}

/* In place, and with the same size. */
static void change(const struct mail *mail)
{
    int fd = open(path_of(mail->folder, mail->id), O_RDWR | O_CLOEXEC);
    off_t at = (off_t)strlen(mail->id) + 1;
    char state;

    if (fd >= 0 && pread(fd, &state, 1, at) == 1) {
        state = state == '9' ? '1' : (char)(state + 1);
        if (pwrite(fd, &state, 1, at) == 1) {
            note("changed %s %c\n", mail->id, state);
        }
    }
    if (fd >= 0) {
        close(fd);
    }
}

static void move(struct mail *mail)
{
    int folder = rand() % FOLDERS;

    if (rename(path_of(mail->folder, mail->id), path_of(folder, mail->id)) == 0) {
        mail->folder = folder;
    }
}

static void delete(struct mail *mail)
{
    if (unlink(path_of(mail->folder, mail->id)) == 0) {
        note("deleted %s\n", mail->id);
        *mail = mails[--n_mails];
    }
}

static void something_happens(void)
{
    struct mail *mail = n_mails > 0 ? &mails[rand() % n_mails] : NULL;
    int what = rand() % 100;

    if (mail == NULL || what < 60) {
        receive();
    } else if (what < 80) {
        change(mail);
    } else if (what < 90) {
        move(mail);
    } else {
        delete (mail);
    }
}

int main(int argc, char **argv)
{
    const struct timespec pause = {0, EVERY_MS * 1000000L};
    char spool[PATH_MAX];

    if (argc != 3 || !read_settings(argv[1])) {
        fprintf(stderr, "mail_service: no settings in %s\n", argc > 1 ? argv[1] : "FOLDER");
        return 1;
    }
    name = argv[2];
    signal(SIGTERM, on_signal);
    if (daemon(0, 0) != 0) {
        perror("mail_service");
        return 1;
    }
    srand((unsigned)time(NULL) ^ (unsigned)getpid());
    note("began %s %s\n", name, root);
    claim();
    for (int folder = 0; folder < FOLDERS; folder++) {
        char path[PATH_MAX];

        snprintf(path, sizeof path, "%s/Domains/d1.test/Users/u%d", root, folder);
        look_through(path, folder);
    }
    snprintf(spool, sizeof spool, "%s/Spool", root);
    look_through(spool, -1);
    while (!ending) {
        claim();
        something_happens();
        nanosleep(&pause, NULL);
    }
    return 0;
}
