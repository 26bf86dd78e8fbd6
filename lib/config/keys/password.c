/* password.c - reads a ledger password from a file. */
#include "config/keys/password.h"

#include "base/file/secret.h"
#include "base/log/log.h"
#include "base/text/text.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CREDENTIAL "bk.password"

enum bk_status
bk_password_read(const char *path, struct bk_password *password, bool *got)
{
	static struct bk_buf file;
	char failed[512];
	enum bk_status status =
	    bk_password_load(path, &file, password, got, failed);

	if (status != BK_OK)
		bk_log(BK_LOG_ERROR, "password file %s: %s", failed,
		    status == BK_ESYS ? strerror(errno) :
					bk_status_text(status));
	return (status);
}

enum bk_status
bk_password_load(const char *path, struct bk_buf *file,
    struct bk_password *password, bool *got, char failed[512])
{
	const char *credentials = getenv("CREDENTIALS_DIRECTORY");
	bool optional = path == NULL;
	size_t n;

	bk_text_unload(file);
	*got = false;
	*password = (struct bk_password){(const uint8_t *)"", 0};
	if (path == NULL && credentials == NULL)
		return (BK_OK);
	if (path == NULL)
		(void)snprintf(failed, 512, "%s/" CREDENTIAL, credentials);
	else
		(void)snprintf(failed, 512, "%s", path);
	if (bk_text_load(open(failed, O_RDONLY | O_CLOEXEC),
		BK_PASSWORD_MAX + 1, file) == -1) {
		if (errno == EFBIG)
			return (BK_ETOOBIG);
		return (optional && errno == ENOENT ? BK_OK : BK_ESYS);
	}
	/* Remove only a final newline, and do not convert the encoding: other
	 * clients may read the same file and compare passwords byte by byte. */
	if ((n = bk_buf_len(file)) > 0)
		password->data = bk_buf_head(file);
	if (n > 0 && password->data[n - 1] == '\n')
		n--;
	if (n > BK_PASSWORD_MAX)
		return (BK_ETOOBIG);
	if (n > 0)
		(void)bk_secret_check(failed, false);
	password->len = n;
	*got = true;
	return (BK_OK);
}
