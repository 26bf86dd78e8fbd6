/*
 * raw-client.c - usage: raw-client CLUSTER KEY PEERS
 *
 * Sends raw operations to a test's gate and bookies, one for each line of its input. It
 * prints a line with the status and the data of each response. In a word, "\n", "\s" and
 * "\0" stand for a newline, a space and a NUL, and "$" for the last generated id. A PATH
 * may be a ledger id, and is otherwise relative to the root.
 *
 *   get PATH, exists PATH, list PATH, id
 *   create PATH DATA, ephemeral PATH DATA, set PATH DATA, delete PATH
 *   begin, commit          send the writes in between as one multi
 *   hold, release          send the reads, writes and multis in between without waiting
 *   append CHAIN LEDGER    list a ledger as a writer does
 *
 * The DATA "." is the ledger that the following commands load and edit. They print nothing:
 *
 *   load LEDGER, field NAME NUMBER, key NAME [VALUE], fragment INDEX FIRST BOOKIE...
 *
 * The following commands use the digest and password of that ledger. FLAGS has letters for
 * a (r)ecovery add, a (b)atch, a (c)orrupt digest and a wrong (k)ey:
 *
 *   add BOOKIE LEDGER FLAGS LAC ENTRY TIME TEXT [LENGTH]
 *   lac BOOKIE LEDGER FLAGS LAC, read BOOKIE LEDGER FLAGS ENTRY
 */
#include "client/core/credentials.h"
#include "config/opt/common.h"
#include "connect/runtime.h"
#include "meta/chain/chain.h"
#include "meta/ledger/tree.h"
#include "meta/store/meta_queue.h"
#include "wire/bookie/batch.h"

#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WORDS_MAX 16
#define OPS_MAX 8

static struct bk_runtime *s;
static struct bk_ledger_meta ledger;
static int64_t drawn = -1;

static struct bk_buf words[WORDS_MAX];
static size_t nwords;

static bool is_holding;
static struct bk_meta_calls held = STAILQ_HEAD_INITIALIZER(held);

static bool in_multi;
static size_t nops;
static struct bk_meta_op ops[OPS_MAX];
static char op_paths[OPS_MAX][BK_PATH_MAX + 1];
static struct bk_buf op_data[OPS_MAX];

static void
split(char *line)
{
	nwords = 0;
	for (char *w; nwords < WORDS_MAX && (w = strsep(&line, " ")) != NULL;) {
		struct bk_buf *out = &words[nwords++];

		bk_buf_fini(out);
		for (; *w != '\0'; w++) {
			if (*w == '$')
				(void)bk_buf_printf(out, "%" PRId64, drawn);
			else if (*w != '\\' || w[1] == '\0')
				(void)bk_buf_put(out, w, 1);
			else if (*++w == 'n')
				(void)bk_buf_put(out, "\n", 1);
			else
				(void)bk_buf_put(out, *w == 's' ? " " : "", 1);
		}
		(void)bk_buf_put(out, "", 1);
	}
}

static const char *
word(size_t i)
{
	return (i < nwords ? (const char *)bk_buf_head(&words[i]) : "");
}

static struct bk_bytes
bytes(size_t i)
{
	return ((struct bk_bytes){(const uint8_t *)word(i),
	    i < nwords ? bk_buf_len(&words[i]) - 1 : 0});
}

static int64_t
number(size_t i)
{
	return (strtoll(word(i), NULL, 10));
}

static bool
is(size_t i, const char *text)
{
	return (strcmp(word(i), text) == 0);
}

static void
find_path(char path[BK_PATH_MAX + 1])
{
	if (bk_digits_value(word(1)) >= 0)
		(void)bk_ledger_path(&s->tree, number(1), path);
	else
		bk_tree_path(&s->tree, path, "%s", word(1));
}

static void
print_result(enum bk_status status, struct bk_bytes data)
{
	printf("%s%s", bk_status_name(status), data.len > 0 ? " " : "");
	for (const uint8_t *p = data.data; p != data.data + data.len; p++) {
		if (*p == '\n' || *p == ' ')
			printf("\\%c", *p == ' ' ? 's' : 'n');
		else
			putchar(*p > ' ' && *p < 0x7f ? *p : '?');
	}
	putchar('\n');
}

static void
print_status(enum bk_status status)
{
	print_result(status, bk_text_bytes(""));
}

/* The functions below send requests to the gate. */

static void
print_reply(void *, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct bk_buf text = {};

	for (size_t i = 0; i < reply->nchildren; i++)
		(void)bk_buf_printf(&text, "%s,", reply->children[i]);
	print_result(status,
	    reply->nchildren > 0 ? bk_buf_content(&text) : reply->data);
	bk_buf_fini(&text);
}

static void
hold(void)
{
	is_holding = true;
}

static void
on_last_reply(void *done, enum bk_status status,
    const struct bk_meta_reply *reply)
{
	print_reply(nullptr, status, reply);
	bk_event_signal(done);
}

static void
release(void)
{
	struct bk_event done = {.occurred = STAILQ_EMPTY(&held)};
	struct bk_meta_call *call;

	is_holding = false;
	while ((call = STAILQ_FIRST(&held)) != nullptr) {
		STAILQ_REMOVE_HEAD(&held, next);
		call->cb = STAILQ_EMPTY(&held) ? on_last_reply : print_reply;
		call->arg = &done;
		bk_meta_queue_submit(s->meta, call);
	}
	(void)bk_event_wait(s->env, &done, BK_FOREVER);
}

static void
send_call(struct bk_meta_call *call)
{
	if (call == nullptr)
		errx(1, "out of memory");
	STAILQ_INSERT_TAIL(&held, call, next);
	if (!is_holding)
		release();
}

static void
read_node(void)
{
	enum bk_meta_call_kind kind = BK_META_CALL_GET;
	char path[BK_PATH_MAX + 1];

	find_path(path);
	if (!is(0, "get"))
		kind =
		    is(0, "list") ? BK_META_CALL_CHILDREN : BK_META_CALL_EXISTS;
	send_call(bk_meta_call_new(kind, path, (struct bk_bytes){}, nullptr,
	    nullptr));
}

static void
commit(void)
{
	static const enum bk_meta_call_kind kinds[] = {[BK_OP_CREATE] =
							   BK_META_CALL_CREATE,
	    [BK_OP_SET] = BK_META_CALL_SET,
	    [BK_OP_DELETE] = BK_META_CALL_REMOVE};
	struct bk_meta_call *call = in_multi ?
	    bk_meta_call_new_multi(ops, nops, nullptr, nullptr) :
	    bk_meta_call_new(kinds[ops->kind], ops->path, ops->data, nullptr,
		nullptr);

	if (call != nullptr && !in_multi) {
		call->version = ops->version;
		call->node =
		    ops->kind == BK_OP_CREATE ? ops->node : BK_NODE_PERSISTENT;
	}
	send_call(call);
	in_multi = false;
	nops = 0;
}

static void
write_node(void)
{
	struct bk_buf *data = &op_data[nops];

	find_path(op_paths[nops]);
	bk_buf_fini(data);
	if (is(2, "."))
		(void)bk_ledger_meta_encode(&ledger, data);
	else
		(void)bk_buf_put(data, word(2), bytes(2).len);
	ops[nops] = (struct bk_meta_op){BK_OP_CREATE, op_paths[nops],
	    bk_buf_content(data), BK_ANY_VERSION,
	    is(0, "ephemeral") ? BK_NODE_EPHEMERAL : BK_NODE_PERSISTENT};
	if (is(0, "set") || is(0, "delete"))
		ops[nops].kind = is(0, "set") ? BK_OP_SET : BK_OP_DELETE;
	if (++nops == OPS_MAX || !in_multi)
		commit();
}

static void
begin(void)
{
	in_multi = true;
}

static void
draw_id(void)
{
	enum bk_status status = bk_ledger_new_id(&s->tree, &drawn);

	printf("%s %" PRId64 "\n", bk_status_name(status), drawn);
}

static void
append(void)
{
	static struct bk_chain_snapshot at, next;
	enum bk_status status = bk_chain_open(&s->tree, number(1), &at);

	if (status == BK_OK) {
		next = at;
		bk_chain_append(&next, number(2));
		status = bk_chain_commit(&s->tree, &at, &next, NULL, 0);
	}
	print_status(status);
}

/* The functions below edit the ledger. */

/* If the ledger cannot be read, the previous one stays loaded. */
static void
load(void)
{
	struct bk_ledger_meta m;

	if (bk_ledger_read(&s->tree, number(1), BK_NO_WATCH, &m, NULL) != BK_OK)
		return;
	bk_ledger_meta_fini(&ledger);
	ledger = m;
}

static void
set_field(void)
{
	int64_t n = number(2);

	if (is(1, "state"))
		ledger.state = (enum bk_ledger_state)n;
	else if (is(1, "last"))
		ledger.last_entry = n;
	else if (is(1, "length"))
		ledger.length = n;
	else if (is(1, "ctime"))
		ledger.ctime_ms = n;
	else if (is(1, "digest"))
		ledger.digest = (enum bk_digest_type)n;
	else if (is(1, "ack"))
		ledger.ack_quorum = (int32_t)n;
	else if (is(1, "password"))
		(void)bk_ledger_meta_set_password(&ledger, word(2),
		    bytes(2).len);
	else
		errx(1, "%s: unknown field", word(1));
}

static void
set_key(void)
{
	if (nwords == 2)
		bk_ledger_meta_remove_custom(&ledger, word(1));
	else
		(void)bk_ledger_meta_set_custom(&ledger, word(1), word(2),
		    bytes(2).len);
}

static void
set_fragment(void)
{
	const char *bookies[BK_ENSEMBLE_MAX];
	size_t index = (size_t)number(1);

	for (int i = 0; i < ledger.ensemble_size; i++)
		bookies[i] = word(3 + (size_t)i);
	if (index >= ledger.nfragments) {
		(void)bk_ledger_meta_append(&ledger, number(2), bookies);
		return;
	}
	ledger.fragments[index].first_entry = number(2);
	for (int i = 0; i < ledger.ensemble_size; i++)
		(void)bk_ledger_meta_replace(&ledger, index, i, bookies[i]);
}

/* The functions below send requests to a bookie. */

static bool
has_flag(char letter)
{
	return (strchr(word(3), letter) != NULL);
}

static void
on_response(void *done, const struct bk_response *resp)
{
	print_status(resp->status);
	bk_event_signal(done);
}

static void
encode_entry(const struct bk_digester *d, struct bk_buf *body)
{
	struct bk_batch_entry e = {{number(2), number(5), number(4), 0},
	    bytes(7), number(6), (int)d->type};
	struct bk_batch_builder batch = {0};

	e.header.length = number(8);
	if (has_flag('c'))
		e.digest = BK_BATCH_OPAQUE;
	if (!has_flag('b'))
		(void)bk_batch_entry_rebuild(&e, body);
	else if (bk_batch_add(&batch, &e) == 0)
		(void)bk_batch_finish(&batch, NULL, body);
	bk_batch_builder_fini(&batch);
}

static void
ask_bookie(void)
{
	struct bk_request req = {.op = BK_OP_READ,
	    .ledger_id = number(2),
	    .entry_id = number(4)};
	struct bk_peer *peer = s->env->ops->peer(s->env, word(1));
	uint8_t packet[BK_LAC_PACKET_MAX];
	struct bk_event done = {0};
	struct bk_ledger_keys keys;
	struct bk_buf body = {0};

	if (bk_ledger_keys_derive(&ledger, NULL, &keys) != BK_OK)
		errx(1, "no valid ledger is loaded");
	keys.key[0] ^= has_flag('k');
	if (!is(0, "read")) {
		req.flags = BK_REQ_KEY | (has_flag('r') ? BK_REQ_RECOVERY : 0);
		req.master_key = (struct bk_bytes){keys.key, sizeof(keys.key)};
	}
	if (is(0, "add")) {
		encode_entry(&keys.digester, &body);
		req.op = has_flag('b') ? BK_OP_ADD_BATCH : BK_OP_ADD;
		req.entry_id = number(5);
		req.time_ms = has_flag('b') ? 0 : number(6);
		req.body = bk_buf_content(&body);
	} else if (is(0, "lac")) {
		req.op = BK_OP_WRITE_LAC;
		req.lac = number(4);
		req.body = (struct bk_bytes){packet,
		    bk_lac_encode(&keys.digester, req.ledger_id, req.lac,
			packet)};
		packet[req.body.len - 1] ^= has_flag('c');
	}
	if (peer == NULL ||
	    s->env->ops->send(s->env, peer, &req, 60 * BK_SECOND, on_response,
		&done) == 0)
		errx(1, "%s: cannot send the request", word(1));
	(void)bk_event_wait(s->env, &done, BK_FOREVER);
	bk_buf_fini(&body);
}

static const struct {
	const char *name;
	void (*run)(void);
} commands[] = {{"get", read_node}, {"exists", read_node}, {"list", read_node},
    {"create", write_node}, {"ephemeral", write_node}, {"set", write_node},
    {"delete", write_node}, {"begin", begin}, {"commit", commit},
    {"hold", hold}, {"release", release}, {"id", draw_id}, {"append", append},
    {"load", load}, {"field", set_field}, {"key", set_key},
    {"fragment", set_fragment}, {"add", ask_bookie}, {"lac", ask_bookie},
    {"read", ask_bookie}, {NULL, NULL}};

int
main(int argc, char **argv)
{
	static char line[65536];
	enum bk_status status;

	if (argc != 4)
		errx(1, "usage: raw-client CLUSTER KEY PEERS");
	bk_common.key_file = argv[2];
	bk_common.peers_file = argv[3];
	status = bk_runtime_open(&(struct bk_runtime_config){.cluster = argv[1],
				     .bookies = true},
	    &s);
	if (status != BK_OK)
		errx(1, "%s", bk_status_text(status));
	bk_ledger_meta_init(&ledger);
	while (
	    fflush(stdout) == 0 && fgets(line, sizeof(line), stdin) != NULL) {
		size_t i = 0;

		line[strcspn(line, "\n")] = '\0';
		split(line);
		while (commands[i].name != NULL && !is(0, commands[i].name))
			i++;
		if (commands[i].name == NULL)
			errx(1, "%s: unknown command", word(0));
		commands[i].run();
	}
	bk_runtime_close(s);
	return (0);
}
