/*
 * repl_sink.h - a shard follows the same shard of another region: its messages, on
 * topics that somebody here wants, are stored here too, each once and in their
 * order (relay.h). What carries requests there and answers back is the user's.
 */
#ifndef HUB_REPL_SINK_H
#define HUB_REPL_SINK_H

#include "wire/hedwig.h"

#include <bsd/sys/queue.h>

struct repl_sink;
struct remote;
struct shard;

struct repl_sink_events {
	/* Send this; txn_id is the user's to fill in, always the same. Also
	 * called inside repl_sink_new(). */
	void (*send)(void *arg, struct bk_hub_request *r);
	/* It is over, and has been freed: the other side said no, which is DOWN
	 * when that may change soon; or, with OK, the shard is not ours any
	 * more. */
	void (*ended)(void *arg, enum bk_hub_code code, const char *why);
};

/* events are kept by reference. NULL when the shard does not serve, or out of
 * memory. */
struct repl_sink *repl_sink_new(struct shard *s, struct remote *remote,
    const struct repl_sink_events *events, void *arg);
/* The connection has gone. NULL is fine. */
void repl_sink_free(struct repl_sink *f);
/* What came with the txn id. False: it is over. */
bool repl_sink_receive(struct repl_sink *f, const struct bk_hub_response *r);
/* Whether the other side has said yes. */
bool repl_sink_is_open(const struct repl_sink *f);
/* Whether more came than the log takes: stop reading until shard_events.room(). */
bool repl_sink_is_full(const struct repl_sink *f);

#endif
