/*
 * password.h - the ledger password. It always comes from a file, because other
 * users can see command-line arguments.
 */
#ifndef BK_PASSWORD_H
#define BK_PASSWORD_H

#include "client/core/client.h"

/* The option table entry for --password-file. path is a const char * variable
 * that is initially NULL. */
/* clang-format off */
#define BK_PASSWORD_OPT(path) \
	{0, "password-file", BK_OPT_TEXT, BK_OPT_CONFIG, .value = &(path), \
	    .arg = "FILE", .help = "read the ledger password from FILE", \
	    .env = "BK_PASSWORD_FILE"}
/* clang-format on */

/*
 * Read a password file and strip one trailing newline. If `path` is NULL, read
 * "bk.password" in $CREDENTIALS_DIRECTORY. If that default file does not exist,
 * *got is false and the password is empty. The password is valid until the next
 * call.
 *
 * Returns BK_OK, BK_ESYS, or BK_ETOOBIG above BK_PASSWORD_MAX bytes. An error is logged.
 */
enum bk_status bk_password_read(const char *path, struct bk_password *password,
    bool *got);
/* Like bk_password_read(), but keep the password in `file`, which starts zeroed.
 * The caller frees it with bk_text_unload(). Instead of logging an error, copy the
 * file name to `failed`; BK_ESYS comes with errno. */
enum bk_status bk_password_load(const char *path, struct bk_buf *file,
    struct bk_password *password, bool *got, char failed[512]);

#endif
