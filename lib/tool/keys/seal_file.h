/*
 * seal_file.h - the keys that seal entries and messages (seal.h): from a file that
 * nobody else may read, never from an argument.
 */
#ifndef BK_SEAL_FILE_H
#define BK_SEAL_FILE_H

#include "crypto/seal.h"

/* A line of an option table; path is a const char * that holds NULL. */
/* clang-format off */
#define BK_SEAL_OPT(path, what) \
	{0, "seal", BK_OPT_TEXT, BK_OPT_HIDDEN, &(path), .arg = "FILE", \
	    .help = what}
/* clang-format on */

/* The keys of a file, ready for use until the program ends; path NULL: NULL. Ends
 * the program after saying what is wrong: EX_NOINPUT the file cannot be read,
 * EX_NOPERM others can read it, EX_CONFIG it has no keys. */
struct bk_seal *bk_seal_file_take(const char *path);

/* What to say of an entry or message that could not be opened; valid until the
 * next call. seal as it was used, or NULL. */
const char *bk_unseal_text(const struct bk_seal *seal, enum bk_status status);

#endif
