/*
 * keyring_file.c - loads the key file of --seal and formats the messages for
 * decryption errors.
 */
#include "config/keys/keyring_file.h"

#include "base/file/access_error.h"
#include "base/file/file_stamp.h"
#include "base/file/secret.h"
#include "base/log/log.h"
#include "base/text/text.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

struct keyring_file {
	struct bk_keyring keyring; /* This must be the first member. */
	struct stat stamp; /* The status of the file when it was last read. */
	char path[];
};

/* Initialize `s` from the key file. Returns 0, or an exit status after logging
 * an error. */
static int
read_keys(const char *key_path, struct bk_keyring *s)
{
	int fd = open(key_path, O_RDONLY | O_CLOEXEC), r;
	unsigned line, mode = fd != -1 ? bk_secret_check(key_path, true) : 0;
	struct bk_buf file;
	const char *why;

	if (mode != 0) {
		bk_log(BK_LOG_ERROR,
		    "key file %s: mode %04o gives other users access; run "
		    "chmod 600 on it",
		    key_path, mode);
		(void)close(fd);
		return (EX_NOPERM);
	}
	if (bk_text_load(fd, BK_TEXT_FILE_MAX, &file) == -1) {
		bk_log(BK_LOG_ERROR, "key file %s: %s", key_path,
		    bk_access_error(key_path, errno));
		return (EX_NOINPUT);
	}
	r = bk_keyring_init(s, bk_buf_content(&file), &why, &line);
	bk_text_unload(&file);
	if (r == 0)
		return (0);
	if (line > 0)
		bk_log(BK_LOG_ERROR, "key file %s:%u: %s", key_path, line, why);
	else
		bk_log(BK_LOG_ERROR, "key file %s: %s", key_path, why);
	return (EX_CONFIG);
}

static bool
reload(struct bk_keyring *s)
{
	struct keyring_file *f = (struct keyring_file *)s;
	struct bk_keyring fresh;

	if (!bk_file_restamp(f->path, &f->stamp) ||
	    !bk_file_is_rereadable(&f->stamp) ||
	    read_keys(f->path, &fresh) != 0)
		return (false);
	memcpy(s->keys, fresh.keys, sizeof(s->keys));
	s->nkeys = fresh.nkeys;
	bk_keyring_fini(&fresh);
	return (true);
}

int
bk_keyring_open(const char *path, struct bk_keyring **keyring)
{
	size_t size = strlen(path) + 1;
	struct keyring_file *f;
	int status;

	*keyring = NULL;
	if (sodium_init() == -1 || (f = calloc(1, sizeof(*f) + size)) == NULL) {
		bk_log(BK_LOG_ERROR,
		    "key file %s: cannot initialize encryption", path);
		return (EX_OSERR);
	}
	memcpy(f->path, path, size);
	(void)bk_file_restamp(path, &f->stamp);
	if ((status = read_keys(path, &f->keyring)) != 0) {
		free(f);
		return (status);
	}
	f->keyring.reload = reload;
	*keyring = &f->keyring;
	return (EX_OK);
}

const char *
bk_keyring_path(const struct bk_keyring *keyring)
{
	return (keyring != NULL ? ((const struct keyring_file *)keyring)->path :
				  NULL);
}

void
bk_keyring_close(struct bk_keyring *keyring)
{
	if (keyring != NULL)
		bk_keyring_fini(keyring);
	free(keyring);
}

struct bk_keyring *
bk_keyring_load(const char *path)
{
	static struct bk_keyring *keyring;
	int status;

	if (path == NULL)
		return (NULL);
	if ((status = bk_keyring_open(path, &keyring)) != EX_OK)
		exit(status);
	return (keyring);
}

const char *
bk_decrypt_status_text(const struct bk_keyring *keyring, enum bk_status status)
{
	static thread_local char why[80];

	if (status == BK_EBADVERSION)
		return ("the data is encrypted in a format that this version "
			"does not support");
	if (status != BK_ENOKEY || keyring == NULL)
		return (bk_status_text(status));
	(void)snprintf(why, sizeof(why),
	    "encrypted with key %08" PRIx32 ", which is not in the key file",
	    keyring->missing_id);
	return (why);
}
