/*
 * old-hub.c - usage: old-hub [SHARD]
 *
 * Registers in $BK_CLUSTER as a hub without a feature level, names itself as the owner of
 * the shard, prints "ready", and waits for a signal. Its port accepts connections but
 * never responds, so no other hub can take it for dead.
 */
#include "connect/runtime.h"
#include "meta/hub/hub_tree.h"
#include "meta/store/node.h"

#include <arpa/inet.h>
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

static struct bk_hub_info self = {.id = "00000000000000aa", .host = "stray"};

static void
must(enum bk_status status)
{
	if (status != BK_OK)
		errx(1, "%s", bk_status_text(status));
}

static void
open_port(void)
{
	struct sockaddr_in a = {.sin_family = AF_INET,
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t len = sizeof(a);
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	if (bind(fd, (struct sockaddr *)&a, len) == -1 ||
	    listen(fd, SOMAXCONN) == -1 ||
	    getsockname(fd, (struct sockaddr *)&a, &len) == -1)
		err(1, "cannot listen");
	(void)snprintf(self.tcp, sizeof(self.tcp), "127.0.0.1:%u",
	    ntohs(a.sin_port));
}

static void
register_hub(const struct bk_tree *t)
{
	char path[BK_PATH_MAX + 1];
	struct bk_buf text = {0};

	if (bk_hub_info_encode(&self, &text) == -1)
		err(1, "cannot encode the registration");
	(void)bk_hub_path(t, self.id, path);
	must(bk_node_create_path(t->meta, path, bk_buf_content(&text),
	    BK_NODE_EPHEMERAL, NULL));
	bk_buf_fini(&text);
}

static void
take_shard(const struct bk_tree *t, uint32_t number)
{
	char path[BK_PATH_MAX + 1];
	struct bk_buf text = {0};
	struct bk_shard shard;
	int32_t version;

	must(bk_shard_read(t, number, &shard, &version));
	bk_shard_next_term(&shard, self.id);
	if (bk_shard_encode(&shard, &text) == -1)
		err(1, "cannot encode the shard");
	(void)bk_shard_path(t, number, path);
	must(bk_node_set(t->meta, path, bk_buf_content(&text), version, NULL));
	bk_shard_fini(&shard);
	bk_buf_fini(&text);
}

int
main(int argc, char **argv)
{
	const struct bk_runtime_config config = {.cluster =
						     getenv("BK_CLUSTER"),
	    .session_timeout = 5 * BK_SECOND};
	const bool never = false;
	struct bk_runtime *s;

	self.pid = getpid();
	open_port();
	must(bk_runtime_open(&config, &s));
	register_hub(&s->tree);
	if (argc > 1)
		take_shard(&s->tree, (uint32_t)atoi(argv[1]));
	(void)puts("ready");
	(void)fflush(stdout);
	(void)bk_loop_run_until(s->loop, &never, BK_FOREVER);
	return (1);
}
