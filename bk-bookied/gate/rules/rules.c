/* rules.c - refuses every call of a peer with limited rights. */
#include "bk-bookied/gate/rules/rules.h"

#include <stdio.h>
#include <stdlib.h>

struct rules {
	struct bk_runtime *runtime;
	const int64_t *max_logs;
};

struct rules_peer {
	struct rules *rules;
	struct bk_server_conn *conn;
};

struct rules *
rules_new(struct bk_runtime *runtime, const int64_t *max_logs)
{
	struct rules *rules = malloc(sizeof(*rules));

	if (rules != NULL)
		*rules = (struct rules){runtime, max_logs};
	return (rules);
}

void
rules_free(struct rules *rules)
{
	free(rules);
}

struct rules_peer *
rules_peer_new(struct rules *rules, struct bk_server_conn *conn)
{
	struct rules_peer *peer = malloc(sizeof(*peer));

	if (peer != NULL)
		*peer = (struct rules_peer){rules, conn};
	return (peer);
}

void
rules_peer_free(struct rules_peer *peer)
{
	free(peer);
}

enum bk_status
rules_check(struct rules_peer *peer, struct bk_meta_call *call,
    char why[RULES_WHY])
{
	(void)peer;
	(void)call;
	(void)snprintf(why, RULES_WHY, "this key has only limited rights");
	return (BK_EACCESS);
}

enum bk_status
rules_filter(struct rules_peer *peer, const struct bk_meta_call *call,
    enum bk_status status, struct bk_meta_reply *reply, char why[RULES_WHY])
{
	(void)peer;
	(void)call;
	(void)reply;
	(void)why;
	return (status);
}

bool
rules_allow_event(struct rules_peer *peer, const char *path)
{
	(void)peer;
	(void)path;
	return (false);
}
