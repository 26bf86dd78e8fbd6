/*
 * keyring_file.h - the keys for end-to-end encryption (encrypt.h). They always
 * come from a file that other users cannot read, never from the command line.
 */
#ifndef BK_KEYRING_FILE_H
#define BK_KEYRING_FILE_H

#include "crypto/encrypt.h"

/* The option table entry for --seal. `path` is a const char * variable that is
 * initially NULL, and `what` is the help text. */
/* clang-format off */
#define BK_KEYRING_OPT(path, what) \
	{0, "seal", BK_OPT_TEXT, BK_OPT_BRIEF, &(path), .arg = "FILE", \
	    .help = (what)}
/* clang-format on */

/* Load a key file, and return EX_OK. On failure, log an error and return
 * EX_NOINPUT if the file is unreadable, EX_NOPERM if other users have access to
 * it, or EX_CONFIG if its content is invalid. The file is read again if it has
 * changed when data needs a key that it lacked. */
int bk_keyring_open(const char *path, struct bk_keyring **keyring);
void bk_keyring_close(struct bk_keyring *keyring);
/* Return the path of a keyring from bk_keyring_open(), or NULL if `keyring` is NULL. */
const char *bk_keyring_path(const struct bk_keyring *keyring);
/* Like bk_keyring_open(), but exit on failure. Returns NULL if path is NULL. */
struct bk_keyring *bk_keyring_load(const char *path);

/* Return the error text for an entry or message that could not be read or
 * decrypted. `keyring` holds the keys that were tried, or is NULL. The result
 * is valid until the next call. */
const char *bk_decrypt_status_text(const struct bk_keyring *keyring,
    enum bk_status status);

#endif
