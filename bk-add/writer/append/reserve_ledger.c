/*
 * reserve_ledger.c - makes this process the only writer of a ledger that
 * "bk-ledger create" created.
 *
 * The ledger must be empty. The process records its identity in the ledger's
 * custom metadata with a compare-and-set. Only one of several concurrent
 * writers can succeed, and later writers see that the ledger is taken.
 */
#include "bk-add/writer/append/reserve_ledger.h"

#include "base/log/log.h"
#include "client/core/error_rank.h"
#include "client/core/lost.h"
#include "client/core/permission.h"
#include "client/ledger/ledger_times.h"
#include "client/ledger/reader/reader.h"
#include "client/name/named_log.h"
#include "crypto/encrypt.h"
#include "meta/hub/hub_tree.h"

#include <stdio.h>
#include <string.h>

struct reservation {
	const struct options *o;
	char self[BK_LOCK_OWNER_SIZE]; /* The value for BK_WRITER_KEY. */
};

/* Return why the ledger belongs to someone else, or NULL if it is free. */
static const char *
ownership_conflict(const struct bk_ledger_meta *m)
{
	static char why[256];
	const struct bk_custom *mark = bk_ledger_meta_custom(m, BK_WRITER_KEY);

	if (bk_ledger_has_chain(m))
		return ("belongs to a named log; write to the log by its name");
	if (bk_ledger_meta_custom(m, BK_SHARD_KEY) != NULL)
		return ("belongs to a hub shard; use hub-pub to publish");
	if (mark == NULL)
		return (NULL);
	(void)snprintf(why, sizeof(why),
	    "already claimed by another writer: %.*s",
	    (int)(mark->len < 128 ? mark->len : 128), (char *)mark->value);
	return (why);
}

static enum bk_update
add_writer_mark(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	const struct bk_custom *mark = bk_ledger_meta_custom(m, BK_WRITER_KEY);
	struct reservation *c = arg;

	/* If the metadata already names this process, an earlier update
	 * succeeded but its response was lost. */
	if (mark != NULL && mark->len == strlen(c->self) &&
	    memcmp(mark->value, c->self, mark->len) == 0)
		return (BK_UPDATE_DONE);
	if (m->state != BK_LEDGER_OPEN) {
		*status = BK_ECLOSED;
		return (BK_UPDATE_STOP);
	}
	if (ownership_conflict(m) != NULL) {
		*status = BK_EACCESS;
		return (BK_UPDATE_STOP);
	}
	if (c->o->params.keyring == NULL &&
	    bk_ledger_meta_custom(m, BK_ENCRYPT_MARK) != NULL) {
		*status = BK_ESEALED;
		return (BK_UPDATE_STOP);
	}
	bk_ledger_meta_remove_custom(m, BK_RESTORED_KEY);
	if (bk_ledger_meta_set_custom(m, BK_WRITER_KEY, c->self,
		strlen(c->self)) == 0 &&
	    (!c->o->feed.input.framing.line_time ||
		(bk_ledger_mark_line_times(m, 0) == 0 &&
		    bk_ledger_declare_lag(m, BK_LAG_MAX) == 0)) &&
	    (c->o->params.keyring == NULL ||
		bk_ledger_meta_set_custom(m, BK_ENCRYPT_MARK,
		    BK_ENCRYPT_MARK_VALUE, strlen(BK_ENCRYPT_MARK_VALUE)) == 0))
		return (BK_UPDATE_WRITE);
	*status = BK_ENOMEM;
	return (BK_UPDATE_STOP);
}

static bool
on_entry(void *arg, const struct bk_read_entry *entry)
{
	(void)entry;
	*(bool *)arg = true;
	return (true);
}

/* Check that the ledger is open, unreserved and empty, and that its bookies would
 * accept this writer. *why may get a better reason than the status. */
static enum bk_status
check_ledger(struct bk_client *c, struct bk_reader *r, const char **why)
{
	static const struct bk_read_options any = {.unconfirmed = true};
	bool has_entries = bk_reader_lac(r) >= 0;
	struct bk_permission_config config;
	enum bk_status status = BK_OK;

	if (bk_reader_closed(r))
		return (BK_ECLOSED);
	if ((*why = ownership_conflict(bk_reader_meta(r))) != NULL)
		return (BK_EACCESS);
	if (!has_entries)
		status = bk_reader_scan(r, 0, 0, &any, on_entry, &has_entries);
	if (has_entries) {
		*why = "already has entries; bk-add can only write to an "
		       "empty ledger; use a named log to append";
		return (BK_EACCESS);
	}
	if (status != BK_OK && !bk_status_is_absent(status))
		return (status);
	config = bk_permission_for_ledger(bk_reader_meta(r), BK_INTENT_WRITE);
	status = bk_permission_ask(c, &config);
	/* Bookies that are down are no reason to stop, because the writer can
	 * replace them. */
	return (bk_error_is_refusal(status) || status == BK_ENOMEM ? status :
								     BK_OK);
}

enum bk_status
reserve_ledger(struct bk_runtime *s, const struct options *o,
    struct bk_ledger_meta *m, int32_t *version)
{
	struct reservation c = {.o = o};
	const char *why = NULL;
	enum bk_status status;
	struct bk_reader *r;
	uint64_t nonce;

	s->env->ops->random(s->env, &nonce, sizeof(nonce));
	bk_lock_owner_self(nonce, c.self);
	bk_ledger_meta_init(m);
	*version = -1;
	status =
	    bk_reader_open(&s->client, o->ledger_id, &o->params.password, &r);
	if (status == BK_OK)
		status = check_ledger(&s->client, r, &why);
	bk_reader_free(r);
	if (status == BK_OK &&
	    (status = bk_ledger_update(&s->tree, o->ledger_id, add_writer_mark,
		 &c, m, version)) == BK_EACCESS)
		why = ownership_conflict(m);
	if (status != BK_OK && !bk_fiber_cancelled())
		bk_log(BK_LOG_ERROR, "ledger %s: %s", o->target,
		    why != NULL ? why : bk_status_text(status));
	return (status);
}
