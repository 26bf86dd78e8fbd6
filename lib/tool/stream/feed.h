/*
 * feed.h - the run of a program that stores its input (bk-add, hub-pub). Items
 * go from the input to whoever stores them as long as there is room, wait until
 * they are stored, and are then told of on standard output.
 *
 * The run ends when the input does, when storing fails, or on a signal. It then
 * waits for the items in flight. Exit status 0 means that all input is stored,
 * except for the unread part of a stream that SIGTERM leaves to a successor.
 *
 * In order: bk_feed_new(), _start(), _opened() once items are taken, _run(),
 * _settle(), and bk_feed_free() before the loop goes.
 */
#ifndef BK_FEED_H
#define BK_FEED_H

#include "meta/ledger/ledger_tree.h"
#include "tool/format/format.h"
#include "tool/format/framing.h"
#include "tool/stream/pending.h"

struct bk_feed_spec {
	const char *target; /* who is spoken of in messages */
	const char *what;   /* "entries stored" */
	struct bk_input_spec input;
	struct bk_format *format; /* print this of each one stored, or NULL */
	bool tee;                 /* copy each one stored */
	const char *unacked;      /* file for what is not stored, or NULL */
	bool keep;                /* the format's tokens need payloads */
};

/* The values of the options that a spec is made of. */
struct bk_feed_opts {
	struct bk_framing_opts framing;
	const char *message; /* -m, or NULL */
	const char *format;  /* -o, or NULL */
	const char *unacked;
	bool tee;
};

/* Fill in all but target, what, input.item and the files, which are set. max:
 * bytes of an item; tokens: of the format. Usage errors end the program. */
void bk_feed_take(const struct bk_feed_opts *given, size_t max,
    const char *tokens, struct bk_feed_spec *spec);

struct bk_feed_ops {
	/* Begin to store an item; its ids, as far as they are known. 0, or -1
	 * with errno: EAGAIN, and bk_feed_room() follows; EPIPE, and
	 * bk_feed_failed() does; EBADMSG, it makes no sense, and why has been
	 * said; or else. */
	int (*add)(void *arg, const struct bk_input_item *item,
	    int64_t *ledger_id, int64_t *id);
	/* Nothing more comes, also after a failure: done() once nothing is on
	 * its way any more. */
	void (*close)(void *arg, bk_done_cb *done, void *done_arg);
	/* The format's tokens, of the first pending item. */
	bk_value_fn *value;
};

struct bk_feed;

/* Create a feed and catch signals. Until bk_feed_start() or bk_feed_opened(), a
 * signal saves the input and ends the process. spec is kept by reference and ops
 * is copied. Returns 0, or an exit status after logging an error. */
int bk_feed_new(const struct bk_feed_spec *spec, const struct bk_feed_ops *ops,
    void *arg, struct bk_feed **feed);
void bk_feed_free(struct bk_feed *f);

/* Until this is called again with NULL, exit() saves all input to the --unacked
 * file. This covers start-up steps that exit on failure. */
void bk_feed_save_at_exit(const struct bk_feed_spec *spec);

/* Attach the feed to the loop. Returns 0, or -1 with errno. */
int bk_feed_start(struct bk_feed *f, struct bk_loop *loop);
/* Items are taken from now on; or never, and why has been said. */
void bk_feed_opened(struct bk_feed *f, enum bk_status status);
/* add() is to be tried again. */
void bk_feed_room(struct bk_feed *f);
/* Nothing more is stored; why has been said. The first reason counts. */
void bk_feed_failed(struct bk_feed *f, enum bk_status status);

/* For add(): say why an item makes no sense. Returns -1 with errno EBADMSG. */
int bk_feed_refuse(const struct bk_feed *f, const struct bk_input_item *item,
    const char *why);

/* What was added and not yet popped. */
struct bk_pending *bk_feed_pending(const struct bk_feed *f);
/* The first of them is stored: tell of it and forget it. Items that are stored
 * before others in front of them are only marked so. */
void bk_feed_pop(struct bk_feed *f);

/* Turn the loop until nothing is on its way. */
void bk_feed_run(struct bk_feed *f);
/* Say what is not stored, write it back, and return the exit status. */
int bk_feed_settle(struct bk_feed *f);
/* Return the signal that the caller must pass to bk_end_by_signal() after its
 * cleanup, or 0. SIGTERM is never returned: it leads to an exit status. */
int bk_feed_signal(const struct bk_feed *f);

#endif
