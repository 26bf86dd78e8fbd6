/*
 * index_writer.c - writes the ledger of an index.
 *
 * The node is created before the entries are written, so that the deletion of the log
 * finds an unfinished index too. The index takes effect when its ledger is closed.
 */
#include "bk-ledger/index/index_writer.h"

#include "crypto/encrypt.h"
#include "env/fiber.h"

#include <errno.h>

struct writing {
	struct bk_env *env;
	struct bk_writer *writer;
	struct bk_event changed;
	enum bk_status failure;
};

static void
on_acked(void *arg, int64_t last_entry)
{
	(void)arg;
	(void)last_entry;
}

static void
on_writable(void *arg)
{
	struct writing *w = arg;

	bk_event_signal(&w->changed);
}

static void
on_failed(void *arg, enum bk_status status)
{
	struct writing *w = arg;

	w->failure = status;
	bk_event_signal(&w->changed);
}

static enum bk_status
create_ledger(const struct indexer_target *t, struct writing *w)
{
	static const struct bk_writer_events events = {.acked = on_acked,
	    .writable = on_writable,
	    .failed = on_failed};
	const struct bk_ledger_meta *m = t->model;
	struct bk_ledger_params params = {
	    .ledger_id = -1,
	    .ensemble_size = m->ensemble_size,
	    .write_quorum = m->write_quorum,
	    .ack_quorum = m->ack_quorum,
	    .allow_degraded =
		t->chain->ensemble_size == 0 || t->chain->allow_degraded,
	    .previous = m,
	    /* Damage that no digest reveals could hide entries from a search. */
	    .digest =
		m->digest == BK_DIGEST_DUMMY ? BK_DIGEST_CRC32C : m->digest,
	    .password = {m->password, m->password_len},
	};
	enum bk_status status = BK_ENOMEM;
	struct bk_ledger_meta labels;

	if (bk_ledger_meta_custom(m, BK_ENCRYPT_MARK) != NULL)
		params.keyring = t->keyring;
	bk_ledger_meta_init(&labels);
	/* With the name, the bookies apply the log's rights to the index. */
	if (bk_ledger_meta_set_number(&labels, BK_INDEX_KEY, t->chain->id) ==
		0 &&
	    bk_ledger_meta_set_number(&labels, BK_INDEX_KEYS_KEY,
		BK_INDEX_KEYS_VERSION) == 0 &&
	    (t->parked_mark < 0 ||
		bk_ledger_meta_set_number(&labels, BK_INDEX_PARKED_KEY,
		    t->parked_mark) == 0) &&
	    bk_ledger_meta_set_custom(&labels, BK_NAME_KEY, t->name,
		strlen(t->name)) == 0) {
		params.custom = labels.custom;
		params.ncustom = labels.ncustom;
		status = bk_writer_create(t->client, &params, &events, w,
		    &w->writer);
	}
	bk_ledger_meta_fini(&labels);
	return (status);
}

static enum bk_status
add_entry(struct writing *w, struct bk_bytes entry)
{
	enum bk_status status;
	int64_t id;

	while (bk_writer_add(w->writer, entry.data, entry.len, &id) != 0) {
		if (w->failure != BK_OK)
			return (w->failure);
		if (errno != EAGAIN && errno != EPIPE)
			return (errno == EMSGSIZE ? BK_ETOOBIG : BK_ENOMEM);
		if ((status = bk_event_wait(w->env, &w->changed, BK_FOREVER)) !=
		    BK_OK)
			return (status);
	}
	/* This ends the batch, so that a search can fetch the page by itself. */
	return (bk_sleep(w->env, 0));
}

static enum bk_status
add_entries(struct writing *w, struct indexer_builder *builder, size_t n)
{
	enum bk_status status = BK_OK;
	struct bk_buf entry = {0};

	for (size_t i = 0; i < n && status == BK_OK; i++) {
		status = indexer_builder_entry(builder, i, &entry) == 0 ?
		    add_entry(w, bk_buf_content(&entry)) :
		    BK_ENOMEM;
		bk_buf_consume(&entry, bk_buf_len(&entry));
	}
	bk_buf_fini(&entry);
	return (status);
}

enum bk_status
indexer_write(const struct indexer_target *target,
    struct indexer_builder *builder, struct bk_index_node *node)
{
	const struct bk_tree *tree = target->client->tree;
	struct writing w = {.env = target->client->env};
	size_t n = indexer_builder_finish(builder);
	enum bk_status status = n > 0 ? create_ledger(target, &w) : BK_ENOMEM;

	if (status != BK_OK)
		return (status);
	node->ledger_id = bk_writer_ledger(w.writer);
	if ((status = bk_index_node_create(tree, target->chain->id, node)) ==
		BK_OK &&
	    (status = add_entries(&w, builder, n)) == BK_OK)
		status = bk_writer_finish(w.writer);
	bk_writer_free(w.writer);
	/* If this fails too, indexer_sweep() deletes the ledger later. */
	if (status != BK_OK)
		(void)bk_index_remove(tree, target->chain->id, node);
	return (status);
}
