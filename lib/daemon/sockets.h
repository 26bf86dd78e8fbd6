/*
 * sockets.h - the sockets a daemon listens on: handed in or bound, all or
 * none, and what they are called.
 */
#ifndef BK_SOCKETS_H
#define BK_SOCKETS_H

#include "loop/listen/listen.h"
#include "tool/opt/opt.h"

#include <stdbool.h>

struct bk_sockets {
	int fds[BK_LISTEN_MAX];
	char *names[BK_LISTEN_MAX]; /* "127.0.0.1:3181", "unix:/path" */
	size_t n;
	bool is_bound; /* by us, not handed in */
};

/* Take those of in, or else bind those asked for, or else fallback. 0, or the
 * exit status after saying why; nothing is left open then. */
int bk_sockets_open(struct bk_sockets *s, const struct bk_opt_list *asked,
    const struct bk_inherited *in, const char *fallback);
/* The same for the pages of web.h: the sockets handed in by the name "metrics",
 * or else the one asked for, or none (NULL). */
int bk_sockets_open_web(struct bk_sockets *s, const char *asked,
    const struct bk_inherited *in);
/* Close, and remove the files of Unix sockets we bound. */
void bk_sockets_close(struct bk_sockets *s);
/* Write the names to a file, one a line, at once. 0, or the exit status after
 * saying why. */
int bk_sockets_tell(const struct bk_sockets *s, const char *path);

#endif
