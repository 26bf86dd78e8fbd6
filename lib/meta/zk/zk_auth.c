/* zk_auth.c - read and check the ZooKeeper credentials file. */
#include "meta/zk/zk_auth.h"

#include "base/text.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define LINE_MAX_BYTES 1024

static _Thread_local char why_text[512];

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

/*
 * Return the logins to present to ZooKeeper, separated by newlines. The first
 * login is `login`. If the file's untrimmed first line differs from `login`,
 * that line is added as a second login. Version 0.1.0 of these programs logged
 * in without removing blanks or a byte order mark, so the nodes that it created
 * are accessible only with the untrimmed login.
 */
static char *
list_logins(const char *login, struct bk_bytes file)
{
	char literal[LINE_MAX_BYTES + 1], *logins;

	(void)snprintf(literal, sizeof(literal), "%.*s", (int)file.len,
	    (const char *)file.data);
	literal[strcspn(literal, "\r\n")] = '\0';
	if (strchr(literal, ':') == NULL || strcmp(literal, login) == 0)
		logins = strdup(login);
	else if (asprintf(&logins, "%s\n%s", login, literal) == -1)
		logins = NULL;
	sodium_memzero(literal, sizeof(literal));
	return (logins);
}

char *
bk_zk_auth_read(const char *path, enum bk_status *status, const char **why)
{
	struct bk_text t = {.comments = BK_COMMENTS_NONE};
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	const char *login = "", *wrong;
	char *line, *auth = NULL;
	struct stat st = {0};
	struct bk_buf file;

	*status = BK_ECONFIG;
	*why = why_text;
	if (fd != -1)
		/* If fstat() fails, st_mode stays 0 and the file is
		 * rejected. */
		(void)fstat(fd, &st);
	if (bk_text_load(fd, BK_TEXT_FILE_MAX, &file) == -1) {
		wrong = strerror(errno);
	} else {
		t.input = bk_buf_content(&file);
		if ((line = bk_text_next(&t)) != NULL)
			login = bk_text_trim(line);
		wrong = t.why != NULL ? t.why : check_file(&st, login);
		if (wrong == NULL &&
		    (auth = list_logins(login, bk_buf_content(&file))) == NULL)
			wrong = "out of memory";
		bk_text_fini(&t);
		bk_text_unload(&file);
	}
	if (auth == NULL)
		(void)snprintf(why_text, sizeof(why_text), "%s: %s", path,
		    wrong);
	return (auth);
}

void
bk_zk_auth_free(char *auth)
{
	if (auth == NULL)
		return;
	sodium_memzero(auth, strlen(auth));
	free(auth);
}
