/* zk_auth.c - read and check the ZooKeeper credentials file. */
#include "meta/zk/zk_auth.h"

#include "base/file/access_error.h"
#include "base/log/log.h"
#include "base/text/text.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define LINE_MAX_BYTES 1024

static thread_local char why_text[512];

static const char *
check_file(const struct stat *st, const char *line)
{
	const char *colon = strchr(line, ':');

	if (!S_ISREG(st->st_mode) && !S_ISFIFO(st->st_mode))
		return ("the credentials file is not a regular file or a pipe");
	if (S_ISREG(st->st_mode) && (st->st_mode & S_IRWXO) != 0)
		return ("the credentials file is accessible to all users; "
			"run chmod o-rwx on it");
	if (colon == NULL || colon == line || colon[1] == '\0')
		return ("expected \"user:password\" on the first line of the "
			"credentials file");
	return (NULL);
}

/* Append a login to the newline-separated list *logins, which may be NULL. */
static int
add_login(char **logins, const char *login)
{
	char *old = *logins;

	if (asprintf(logins, "%s%s%s", old != NULL ? old : "",
		old != NULL ? "\n" : "", login) == -1)
		*logins = NULL;
	bk_zk_auth_free(old);
	return (*logins != NULL ? 0 : -1);
}

/*
 * Add `login`, and the file's untrimmed first line if it differs. Existing nodes may
 * be accessible only with a login that includes blanks or a byte order mark.
 */
static int
add_logins(char **logins, const char *login, struct bk_bytes file)
{
	char literal[LINE_MAX_BYTES + 1];
	int r = add_login(logins, login);

	(void)snprintf(literal, sizeof(literal), "%.*s", (int)file.len,
	    (const char *)file.data);
	literal[strcspn(literal, "\r\n")] = '\0';
	if (r == 0 && strchr(literal, ':') != NULL &&
	    strcmp(literal, login) != 0)
		r = add_login(logins, literal);
	sodium_memzero(literal, sizeof(literal));
	return (r);
}

/* Warn about a further line that is not a comment. The first line may then be
 * a comment that was taken for the login. */
static void
check_rest(const char *path, struct bk_text *t)
{
	t->comments = BK_COMMENTS_CONFIG;
	if (bk_text_next(t) != NULL)
		bk_log(BK_LOG_WARNING,
		    "%s:%u: ignoring this line; the first line of the "
		    "credentials file is the login",
		    path, t->number);
}

static int
read_file(char **logins, const char *path)
{
	struct bk_text t = {.comments = BK_COMMENTS_NONE};
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	const char *login = "", *wrong;
	struct stat st = {0};
	struct bk_buf file;
	char *line;

	if (fd != -1)
		/* If fstat() fails, st_mode stays 0 and the file is
		 * rejected. */
		(void)fstat(fd, &st);
	if (fd == -1 && errno == ENOENT && path[strcspn(path, ":/")] == ':') {
		/* Keep what is probably a password out of the log. */
		path = "auth-file";
		wrong = "no such file; expected a file name, not the "
			"credentials themselves";
	} else if (bk_text_load(fd, BK_TEXT_FILE_MAX, &file) == -1) {
		wrong = bk_access_error(path, errno);
	} else {
		t.input = bk_buf_content(&file);
		if ((line = bk_text_next(&t)) != NULL)
			login = bk_text_trim(line);
		wrong = t.why != NULL ? t.why : check_file(&st, login);
		if (wrong == NULL &&
		    add_logins(logins, login, bk_buf_content(&file)) != 0)
			wrong = "out of memory";
		if (wrong == NULL)
			check_rest(path, &t);
		bk_text_fini(&t);
		bk_text_unload(&file);
	}
	if (wrong == NULL)
		return (0);
	(void)snprintf(why_text, sizeof(why_text), "%s: %s", path, wrong);
	return (-1);
}

char *
bk_zk_auth_read(const char *path, char *const *more, enum bk_status *status,
    const char **why)
{
	char *logins = NULL;
	int r = read_file(&logins, path);

	while (r == 0 && more != NULL && *more != NULL)
		r = read_file(&logins, *more++);
	if (r == 0)
		return (logins);
	bk_zk_auth_free(logins);
	*status = BK_ECONFIG;
	*why = why_text;
	return (NULL);
}

void
bk_zk_auth_free(char *auth)
{
	if (auth == NULL)
		return;
	sodium_memzero(auth, strlen(auth));
	free(auth);
}
