/* Whom a file may belong to that batond relies on, and where the service manager puts secrets.
 *
 * Under systemd a secret need not lie in a file that batond's user owns: LoadCredential= of
 * systemd.exec(5) hands it over in a folder that nobody else can enter.
 */
#ifndef BATON_SYSTEM_TRUST_H
#define BATON_SYSTEM_TRUST_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/stat.h>
#include <sys/types.h>

enum trust_rule {
    TRUST_LOOSE = 0, /* not everybody may write it: enough to simulate with */
    TRUST_FILE,      /* root or we own it, and nobody else may write it */
    TRUST_FOLDER,    /* a folder, likewise */
    TRUST_SECRET,    /* a file, likewise, that nobody else may read */
};

/* Is the file, or what a link leads to, as the rule says? False with a sentence that names it, its
 * mode and what to do. */
bool trust_file(const char *path, enum trust_rule rule, char *why, size_t size);

/* May we act by it? As sshd does: also each folder on the way from / and each link there belong to
 * root or us, and nobody else may write them; a folder with the sticky bit, like /tmp, is fine. */
bool trust_path(const char *path, enum trust_rule rule, char *why, size_t size);

/* Whose folders root must not use with its own rights. */
enum trust_whom {
    TRUST_NO_USER =
        0,        /* anybody's: for files of Baton, whose folder's owner is the daemon's user */
    TRUST_PEOPLE, /* only those of the daemon's user and of system users: for a file that the
                     administrator names, which may be below somebody's home */
};

/* The first user who could redirect `path`: the owner of a folder or link on the way. The file need
 * not exist. 0: there is none, or the caller is not root. The user who ran sudo counts as root. */
uid_t trust_path_owner(const char *path, enum trust_whom whom);

/* Root, or who we are. To root also the user that the service runs as: `batond --check` and
 * `baton` read the same files. */
bool trust_owner(uid_t uid);

/* Where root reads for a daemon that will be this user: his files count, too. */
void trust_also(const char *user);

/* "credential:webhook": the path of that credential, owned by the caller; NULL where `name` is
 * something else. */
char *trust_credential(const char *name);

/* Is it one of them? They belong to root and may have an ACL for the service's user, which shows
 * as the group's right to read. */
bool trust_is_credential(const char *path);

/* False outside the service, where they need not be there. */
bool trust_has_credentials(void);

#endif
