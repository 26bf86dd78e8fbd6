/* gate_hosts.c - keeps the list of gates, and the file with the learnt ones. */
#include "meta/gate/gate_hosts.h"

#include "base/file/dir.h"
#include "base/log/log.h"
#include "meta/store/meta.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SERVERS_MAX 4096

/* Return whether the list has this entry, which includes its comma. */
static bool
has_entry(const char *list, const char *entry, size_t len)
{
	for (; *list != '\0'; list += strcspn(list, ",") + 1)
		if (strncmp(list, entry, len) == 0)
			return (true);
	return (false);
}

/* Replace the learnt part of the list. Return false, and keep it, if that fails. */
static bool
set_learnt(struct bk_gate_hosts *h, const char *servers)
{
	char text[sizeof("bk://") + SERVERS_MAX], *list;
	struct bk_cluster_uri uri = {0};
	const char *why, *rest = "";
	size_t len;

	if (*servers != '\0') {
		(void)snprintf(text, sizeof(text), "bk://%s", servers);
		if (strlen(servers) >= SERVERS_MAX ||
		    bk_cluster_uri_parse(text, &uri, &why) == -1)
			return (false);
		rest = uri.hosts;
	}
	if ((list = calloc(1, h->configured_len + strlen(rest) + 2)) != NULL) {
		memcpy(list, h->list, h->configured_len);
		for (; *rest != '\0'; rest += len + (rest[len] == ',')) {
			len = strcspn(rest, ",");
			(void)snprintf(text, sizeof(text), "%.*s,", (int)len,
			    rest);
			if (!has_entry(list, text, len + 1))
				memcpy(list + strlen(list), text, len + 2);
		}
		if (h->next > h->configured_len && strcmp(list, h->list) != 0)
			h->next = h->configured_len;
		free(h->list);
		h->list = list;
	}
	bk_cluster_uri_fini(&uri);
	return (list != NULL);
}

/* Store the file's line, or "" if it is missing or incomplete. Other users can write to
 * the directory, so the file may be of any type. */
static void
read_file(const char *path, char servers[SERVERS_MAX])
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	ssize_t len = fd != -1 ? read(fd, servers, SERVERS_MAX) : 0;

	servers[len > 0 && servers[len - 1] == '\n' ? len - 1 : 0] = '\0';
	if (fd != -1)
		(void)close(fd);
}

/* A rename lets each user who may write to the directory replace the file. */
static void
write_file(const char *path, const char *servers)
{
	char temporary[PATH_MAX];
	int fd;

	(void)snprintf(temporary, sizeof(temporary), "%s.XXXXXX", path);
	if ((fd = mkostemp(temporary, O_CLOEXEC)) == -1)
		return;
	if (fchmod(fd, 0644) == 0 && dprintf(fd, "%s\n", servers) > 0 &&
	    fsync(fd) == 0 && rename(temporary, path) == 0) {
		(void)bk_dir_sync_parent(path);
	} else {
		bk_log(BK_LOG_INFO, "%s: cannot save the list of servers: %s",
		    path, strerror(errno));
		(void)unlink(temporary);
	}
	(void)close(fd);
}

enum bk_status
bk_gate_hosts_init(struct bk_gate_hosts *h, const char *configured,
    const char *peers_file)
{
	const char *slash = strrchr(peers_file, '/');
	uint8_t hash[crypto_generichash_BYTES_MIN];
	char name[2 * sizeof(hash) + 1], servers[SERVERS_MAX];

	*h = (struct bk_gate_hosts){.configured_len = strlen(configured) + 1};
	(void)crypto_generichash(hash, sizeof(hash),
	    (const uint8_t *)configured, strlen(configured), NULL, 0);
	(void)sodium_bin2hex(name, sizeof(name), hash, sizeof(hash));
	if (asprintf(&h->list, "%s,", configured) == -1)
		h->list = NULL;
	if (asprintf(&h->path, "%.*s" BK_LEARNT_DIR "/%s",
		slash != NULL ? (int)(slash + 1 - peers_file) : 0, peers_file,
		name) == -1)
		h->path = NULL;
	if (h->list == NULL || h->path == NULL)
		return (BK_ENOMEM);
	read_file(h->path, servers);
	(void)set_learnt(h, servers);
	return (BK_OK);
}

void
bk_gate_hosts_fini(struct bk_gate_hosts *h)
{
	free(h->list);
	free(h->path);
}

void
bk_gate_hosts_next(struct bk_gate_hosts *h, char *host, size_t size)
{
	size_t len;

	if (h->list[h->next] == '\0')
		h->next = 0;
	len = strcspn(h->list + h->next, ",");
	(void)snprintf(host, size, "%.*s", (int)len, h->list + h->next);
	h->is_learnt = h->next >= h->configured_len;
	h->next += len + 1;
}

void
bk_gate_hosts_learn(struct bk_gate_hosts *h, const char *servers)
{
	char saved[SERVERS_MAX];

	read_file(h->path, saved);
	if (set_learnt(h, servers) && strcmp(saved, servers) != 0)
		write_file(h->path, servers);
}
