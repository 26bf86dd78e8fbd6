/*
 * under_switch.c - what is the same for the whole cluster: the nodes all of it
 * rests on, whether repair is wanted, how long a lost bookie is waited for,
 * when everything was checked last.
 */
#include "meta/ledger.pb-c.h"
#include "meta/underrep/under_impl.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LAYOUT "type: \"BASIC\"\nversion: 1\n"
#define DISABLE "/underreplication/disable"
#define UNTIL "-bk/replication-off"

static const struct bk_bytes no_data = {NULL, 0};

static void
put(const struct bk_tree *tree, const char *under, struct bk_bytes data,
    enum bk_node_acl acl, bk_done_cb *cb, void *arg)
{
	struct bk_under_write w = {.tree = tree, .fine = BK_EEXIST};
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, "%s", under);
	w.op = (struct bk_meta_op){.kind = BK_OP_CREATE,
	    .path = path,
	    .data = data,
	    .node = BK_NODE_PERSISTENT,
	    .acl = acl};
	bk_under_do(&w, cb, arg);
}

static void
take_away(const struct bk_tree *tree, const char *under, bk_done_cb *cb,
    void *arg)
{
	struct bk_under_write w = {.tree = tree, .fine = BK_ENONODE};
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, "%s", under);
	w.op = (struct bk_meta_op){.kind = BK_OP_DELETE,
	    .path = path,
	    .version = BK_ANY_VERSION};
	bk_under_do(&w, cb, arg);
}

static int64_t
number_of(struct bk_bytes data)
{
	char text[24];

	if (data.len >= sizeof(text))
		return (-1);
	if (data.len > 0)
		memcpy(text, data.data, data.len);
	text[data.len] = '\0';
	return (bk_digits_value(text));
}

/* Opening. */

struct opening {
	const struct bk_tree *tree;
	int step;
	bk_done_cb *cb;
	void *arg;
};

static const char *const parts[] = {"/underreplication",
    "/underreplication/ledgers", "/underreplication/locks",
    "/underreplication/LAYOUT"};
enum { NPARTS = sizeof(parts) / sizeof(*parts) };

static void
open_finish(struct opening *op, enum bk_status status)
{
	op->cb(op->arg, status);
	free(op);
}

static void
on_layout(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	if (status == BK_OK &&
	    (reply->data.len != strlen(LAYOUT) ||
		memcmp(reply->data.data, LAYOUT, reply->data.len) != 0))
		status = BK_ECONFIG;
	open_finish(arg, status);
}

static void
on_part(void *arg, enum bk_status status)
{
	struct opening *op = arg;
	char path[BK_PATH_MAX + 1];
	struct bk_bytes data = no_data;

	if (status != BK_OK) {
		open_finish(op, status);
	} else if (op->step == NPARTS) {
		bk_tree_path(op->tree, path, "%s", parts[NPARTS - 1]);
		bk_meta_get(op->tree->meta, path, BK_NO_WATCH, on_layout, op);
	} else {
		if (op->step == NPARTS - 1)
			data = (struct bk_bytes){(const uint8_t *)LAYOUT,
			    strlen(LAYOUT)};
		put(op->tree, parts[op->step++], data, BK_ACL_CONF, on_part,
		    op);
	}
}

void
bk_under_open(const struct bk_tree *tree, bk_done_cb *cb, void *arg)
{
	struct opening *op = calloc(1, sizeof(*op));

	if (op == NULL) {
		cb(arg, BK_ENOMEM);
		return;
	}
	*op = (struct opening){tree, 0, cb, arg};
	on_part(op, BK_OK);
}

/* The switch. */

struct switching {
	const struct bk_tree *tree;
	struct bk_under_switch s;
	int64_t now_ms;
	bk_under_switch_cb *seen;
	bk_done_cb *cb;
	void *arg;
};

static void
switch_tell(struct switching *op, enum bk_status status)
{
	op->seen(op->arg, status, status == BK_OK ? &op->s : NULL);
	free(op);
}

static void
on_ended(void *arg, enum bk_status status)
{
	struct switching *op = arg;

	op->s = (struct bk_under_switch){false, 0};
	switch_tell(op, status);
}

static void
on_until(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct switching *op = arg;

	if (status == BK_OK)
		op->s.until_ms = number_of(reply->data);
	else if (status != BK_ENONODE) {
		switch_tell(op, status);
		return;
	}
	if (op->s.until_ms > 0 && op->s.until_ms <= op->now_ms)
		bk_under_set_switch(op->tree, 0, on_ended, op);
	else
		switch_tell(op, BK_OK);
}

static void
on_disable(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct switching *op = arg;
	char path[BK_PATH_MAX + 1];

	(void)reply;
	if (status != BK_OK) {
		switch_tell(op, status == BK_ENONODE ? BK_OK : status);
		return;
	}
	op->s.off = true;
	bk_tree_path(op->tree, path, UNTIL);
	bk_meta_get(op->tree->meta, path, BK_NO_WATCH, on_until, op);
}

void
bk_under_switch(const struct bk_tree *tree, int64_t now_ms,
    bk_under_switch_cb *cb, void *arg)
{
	struct switching *op = calloc(1, sizeof(*op));
	char path[BK_PATH_MAX + 1];

	if (op == NULL) {
		cb(arg, BK_ENOMEM, NULL);
		return;
	}
	op->tree = tree;
	op->now_ms = now_ms;
	op->seen = cb;
	op->arg = arg;
	bk_tree_path(tree, path, DISABLE);
	bk_meta_exists(tree->meta, path, BK_NO_WATCH, on_disable, op);
}

static void
on_set(void *arg, enum bk_status status)
{
	struct switching op = *(struct switching *)arg;

	free(arg);
	op.cb(op.arg, status);
}

/* Off: the end first, so that none is without one. On: the switch first. */
static void
on_first_half(void *arg, enum bk_status status)
{
	struct switching *op = arg;

	if (status != BK_OK)
		on_set(op, status);
	else if (op->s.until_ms > 0)
		put(op->tree, DISABLE, no_data, BK_ACL_CONF, on_set, op);
	else
		take_away(op->tree, UNTIL, on_set, op);
}

static void
on_old_end_gone(void *arg, enum bk_status status)
{
	struct switching *op = arg;
	char text[24];
	int n = snprintf(text, sizeof(text), "%" PRId64, op->s.until_ms);

	if (status != BK_OK)
		on_set(op, status);
	else
		put(op->tree, UNTIL,
		    (struct bk_bytes){(const uint8_t *)text, (size_t)n},
		    BK_ACL_CONF, on_first_half, op);
}

void
bk_under_set_switch(const struct bk_tree *tree, int64_t until_ms,
    bk_done_cb *cb, void *arg)
{
	struct switching *op = calloc(1, sizeof(*op));

	if (op == NULL) {
		cb(arg, BK_ENOMEM);
		return;
	}
	op->tree = tree;
	op->s.until_ms = until_ms;
	op->cb = cb;
	op->arg = arg;
	if (until_ms > 0)
		take_away(tree, UNTIL, on_old_end_gone, op);
	else
		take_away(tree, DISABLE, on_first_half, op);
}

/* Numbers: the delay, as text; the time of the last check, as a message. */

struct number {
	const struct bk_tree *tree;
	bk_under_delay_cb *cb;
	bk_done_cb *done;
	void *arg;
	char path[BK_PATH_MAX + 1];
	enum bk_node_acl acl;
	size_t len;
	uint8_t data[32];
};

static void
on_delay(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct number n = *(struct number *)arg;
	int64_t v = -1;

	free(arg);
	if (status == BK_OK && (v = number_of(reply->data)) < 0)
		status = BK_EBADMETA;
	n.cb(n.arg, status, v);
}

static void
on_checked(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct number n = *(struct number *)arg;
	Bk__CheckAllLedgersFormat *m = NULL;
	int64_t v = -1;

	free(arg);
	if (status == BK_OK)
		m = bk__check_all_ledgers_format__unpack(NULL, reply->data.len,
		    reply->data.data);
	if (m != NULL && m->has_checkallledgersctime)
		v = m->checkallledgersctime;
	else if (status == BK_OK)
		status = BK_EBADMETA;
	if (m != NULL)
		bk__check_all_ledgers_format__free_unpacked(m, NULL);
	n.cb(n.arg, status, v);
}

static struct number *
number_new(const struct bk_tree *tree, const char *under, void *arg)
{
	struct number *n = calloc(1, sizeof(*n));

	if (n == NULL)
		return (NULL);
	n->tree = tree;
	n->arg = arg;
	bk_tree_path(tree, n->path, "%s", under);
	return (n);
}

void
bk_under_delay(const struct bk_tree *tree, struct bk_watch w,
    bk_under_delay_cb *cb, void *arg)
{
	struct number *n =
	    number_new(tree, "/underreplication/lostBookieRecoveryDelay", arg);

	if (n == NULL) {
		cb(arg, BK_ENOMEM, -1);
		return;
	}
	n->cb = cb;
	bk_meta_get(tree->meta, n->path, w, on_delay, n);
}

void
bk_under_checked(const struct bk_tree *tree, bk_id_cb *cb, void *arg)
{
	struct number *n =
	    number_new(tree, "/underreplication/checkallledgersctime", arg);

	if (n == NULL) {
		cb(arg, BK_ENOMEM, -1);
		return;
	}
	n->cb = cb;
	bk_meta_get(tree->meta, n->path, BK_NO_WATCH, on_checked, n);
}

static void
on_number_set(void *arg, enum bk_status status)
{
	struct number n = *(struct number *)arg;

	free(arg);
	n.done(n.arg, status);
}

/* Set what is there, or make it. */
static void
on_number_tried(void *arg, enum bk_status status)
{
	struct number *n = arg;
	struct bk_under_write w = {.tree = n->tree};

	if (status != BK_ENONODE) {
		on_number_set(n, status);
		return;
	}
	w.op = (struct bk_meta_op){.kind = BK_OP_CREATE,
	    .path = n->path,
	    .data = {n->data, n->len},
	    .node = BK_NODE_PERSISTENT,
	    .acl = n->acl};
	bk_under_do(&w, on_number_set, n);
}

static void
number_set(struct number *n)
{
	struct bk_under_write w = {.tree = n->tree};

	w.op = (struct bk_meta_op){.kind = BK_OP_SET,
	    .path = n->path,
	    .data = {n->data, n->len},
	    .version = BK_ANY_VERSION};
	bk_under_do(&w, on_number_tried, n);
}

void
bk_under_set_delay(const struct bk_tree *tree, int64_t seconds, bk_done_cb *cb,
    void *arg)
{
	struct number *n =
	    number_new(tree, "/underreplication/lostBookieRecoveryDelay", arg);

	if (n == NULL) {
		cb(arg, BK_ENOMEM);
		return;
	}
	n->done = cb;
	n->acl = BK_ACL_OPEN;
	n->len = (size_t)snprintf((char *)n->data, sizeof(n->data), "%" PRId64,
	    seconds);
	number_set(n);
}

void
bk_under_set_checked(const struct bk_tree *tree, int64_t now_ms, bk_done_cb *cb,
    void *arg)
{
	struct number *n =
	    number_new(tree, "/underreplication/checkallledgersctime", arg);
	Bk__CheckAllLedgersFormat m;

	if (n == NULL) {
		cb(arg, BK_ENOMEM);
		return;
	}
	bk__check_all_ledgers_format__init(&m);
	m.has_checkallledgersctime = true;
	m.checkallledgersctime = now_ms;
	n->done = cb;
	n->acl = BK_ACL_CONF;
	n->len = bk__check_all_ledgers_format__pack(&m, n->data);
	number_set(n);
}
