/*
 * admission.c - admits a process once it holds one of a log's slots.
 *
 * A slot is a name in the abstract namespace of Unix sockets. It needs no writable
 * directory, and the kernel frees it however the process ends.
 */
#include "bk-add/writer/append/admission.h"

#include "config/opt/common.h"

#include <errno.h>
#include <poll.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

/* With several slots, one stopped process cannot hold up the others. */
#define SLOTS 8
#define PAUSE_MAX (2 * BK_SECOND)
#define HASH_BYTES crypto_generichash_BYTES_MIN

/* Identify the log and its cluster by a text that fits into a socket's name. */
static void
hash_log(const char *log, char hex[2 * HASH_BYTES + 1])
{
	char text[1024];
	uint8_t hash[HASH_BYTES];

	(void)snprintf(text, sizeof(text), "%s %s", log,
	    bk_common.cluster != NULL ? bk_common.cluster : "");
	(void)crypto_generichash(hash, sizeof(hash), (const uint8_t *)text,
	    strlen(text), NULL, 0);
	(void)sodium_bin2hex(hex, 2 * HASH_BYTES + 1, hash, sizeof(hash));
}

/* Bind the socket to a free slot. Return false only if all slots are taken, because no
 * other failure is a reason to wait. */
static bool
take_slot(int fd, const char *hash)
{
	for (int i = 0; i < SLOTS; i++) {
		struct sockaddr_un name = {.sun_family = AF_UNIX};

		(void)snprintf(name.sun_path + 1, sizeof(name.sun_path) - 1,
		    "bk-add/%u/%s/%d", (unsigned)geteuid(), hash, i);
		if (bind(fd, (struct sockaddr *)&name, sizeof(name)) == 0 ||
		    errno != EADDRINUSE)
			return (true);
	}
	return (false);
}

void
admission_wait(struct waiting *w)
{
	static int
	    slot; /* This descriptor stays open until the process exits. */
	char hash[2 * HASH_BYTES + 1];
	struct stat in;
	int64_t left;

	if (w->o->wait == 0 || w->o->fence || fstat(STDIN_FILENO, &in) == -1 ||
	    !S_ISSOCK(in.st_mode) || sodium_init() == -1 ||
	    (slot = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)) == -1)
		return;
	hash_log(w->o->target, hash);
	while (!take_slot(slot, hash) &&
	    (left = waiting_continue(w, BK_EHELD,
		 "other senders are ahead of this one")) > 0) {
		int64_t pause = waiting_pause(w, PAUSE_MAX);

		(void)poll(NULL, 0, (int)(MIN(pause, left) / BK_MS) + 1);
	}
	w->pause = 0;
}
