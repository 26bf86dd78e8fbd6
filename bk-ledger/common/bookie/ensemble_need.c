/* ensemble_need.c - finds the largest ensemble size that is in use. */
#include "bk-ledger/common/bookie/ensemble_need.h"

#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/common/ledger/log_scan.h"

#include "bk-ledger/common/command/store_error.h"
#include "meta/hub/hub_tree.h"

#include <bsd/string.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define WIDTH 64 /* Concurrent reads of hub shards. */

struct quorum_settings ensemble_settings;

/* Return the quorum sizes of a writer that is given no options. */
static struct bk_ledger_params
default_sizes(const struct bk_runtime *s)
{
	struct bk_ledger_params p = {
	    .ensemble_size = (int)ensemble_settings.ensemble,
	    .write_quorum = (int)ensemble_settings.write,
	    .ack_quorum = (int)ensemble_settings.ack,
	};

	bk_runtime_quorum(s, &p);
	return (p);
}

/* Raise `need` to what the sizes `p` need. `user` describes what uses them, and
 * `log` is the name of its named log, or "". */
static void
raise_need(struct ensemble_need *need, struct bk_ledger_params p,
    const char *user, const char *log)
{
	char label[sizeof(need->user)];

	(void)snprintf(label, sizeof(label), "%s%s%s", user,
	    log[0] != '\0' ? " " : "", log);
	if (bk_ledger_params_needed(&p) > need->writable) {
		need->writable = bk_ledger_params_needed(&p);
		(void)strlcpy(need->strictest, label, sizeof(need->strictest));
	}
	if (p.ensemble_size <= need->size)
		return;
	need->size = p.ensemble_size;
	(void)strlcpy(need->log, log, sizeof(need->log));
	(void)strlcpy(need->user, label, sizeof(need->user));
}

/* Update `need` with the ensemble size of ledger `id`. Use the default size
 * instead if `id` is -1 or the ledger's metadata cannot be read. */
static enum bk_status
add_ledger(struct bk_runtime *s, int64_t id, const char *user,
    struct ensemble_need *need)
{
	struct bk_ledger_meta m;
	enum bk_status status =
	    id >= 0 ? ledger_read(s, id, &m, NULL) : BK_ENOLEDGER;

	if (status == BK_OK) {
		struct bk_ledger_params p = default_sizes(s);

		/* A ledger does not record whether its sizes were chosen. */
		p.allow_degraded &= m.ensemble_size == p.ensemble_size &&
		    m.write_quorum == p.write_quorum;
		p.ensemble_size = m.ensemble_size;
		p.write_quorum = m.write_quorum;
		p.ack_quorum = m.ack_quorum;
		raise_need(need, p, user, "");
		if (bk_ledger_meta_number(&m, BK_SHARD_KEY) >= 0)
			need->hub_copies = m.write_quorum;
		bk_ledger_meta_fini(&m);
	} else {
		raise_need(need, default_sizes(s), "a new log", "");
	}
	return (store_error(status, SKIP_CORRUPT | SKIP_NEWER));
}

static struct bk_ledger_params
log_sizes(const struct bk_runtime *s, const struct bk_chain *c)
{
	if (c->ensemble_size == 0)
		return (default_sizes(s));
	return ((struct bk_ledger_params){.ensemble_size = c->ensemble_size,
	    .write_quorum = c->write_quorum,
	    .ack_quorum = c->ack_quorum,
	    .allow_degraded = c->allow_degraded != 0});
}

int
ensemble_need_log_copies(const struct bk_runtime *s, const struct bk_chain *c)
{
	return (log_sizes(s, c).write_quorum);
}

struct log_needs {
	struct bk_runtime *s;
	struct bk_node names;
	int64_t deadline;
	struct ensemble_need *need;
	enum bk_status status;
};

static void
rank_log(struct long_log *longest, const char *name, const struct bk_chain *c)
{
	struct long_log log = {.ledgers = c->count - c->first};

	(void)strlcpy(log.name, name, sizeof(log.name));
	for (size_t i = LONGEST_LOGS;
	     i-- > 0 && log.ledgers > longest[i].ledgers;) {
		if (i + 1 < LONGEST_LOGS)
			longest[i + 1] = longest[i];
		longest[i] = log;
	}
}

static bool
add_log(void *arg, size_t i, enum bk_status status,
    struct bk_named_log_reader *log)
{
	struct log_needs *k = arg;
	struct ensemble_need *need = k->need;

	if (status == BK_OK) {
		const struct bk_chain *c = bk_named_log_reader_chain(log);

		raise_need(need, log_sizes(k->s, c), "log",
		    k->names.children[i]);
		rank_log(need->longest, k->names.children[i], c);
	} else if (status == BK_EBADMETA)
		(void)snprintf(need->corrupt, sizeof(need->corrupt), "log %s",
		    k->names.children[i]);
	k->status = store_error(status, SKIP_CORRUPT | SKIP_NEWER);
	if (bk_clock_now() <= k->deadline)
		return (k->status == BK_OK);
	need->skipped_logs = k->names.nchildren - 1 - i;
	return (false);
}

static enum bk_status
add_logs(struct bk_runtime *s, int64_t deadline, struct ensemble_need *need)
{
	struct log_needs k = {.s = s, .deadline = deadline, .need = need};
	enum bk_status status = bk_named_logs_list(&s->client, &k.names);

	if (status == BK_OK)
		log_scan(&s->client, &k.names, add_log, &k);
	bk_node_fini(&k.names);
	return (status != BK_OK ? status : k.status);
}

/* The state of the concurrent reads of the metadata of all hub shards. */
struct shard_scan {
	const struct bk_tree *tree;
	struct ensemble_need *need;
	int64_t newest; /* The highest ledger id of any shard, or -1. */
};

static enum bk_status
scan_shard(void *arg, size_t number)
{
	struct shard_scan *scan = arg;
	struct bk_shard shard;
	enum bk_status status =
	    bk_shard_read(scan->tree, (uint32_t)number, &shard, NULL);

	for (size_t i = 0; i < shard.nledgers; i++)
		scan->newest = MAX(scan->newest, shard.ledgers[i].ledger_id);
	bk_shard_fini(&shard);
	if (status == BK_EBADMETA)
		(void)strlcpy(scan->need->corrupt, "a hub shard",
		    sizeof(scan->need->corrupt));
	return (store_error(status, SKIP_CORRUPT | SKIP_NEWER));
}

static enum bk_status
add_hubs(struct bk_runtime *s, struct ensemble_need *need)
{
	struct shard_scan scan = {&s->tree, need, -1};
	struct bk_region region;
	enum bk_status status = bk_region_open(&s->tree, NULL, &region);

	if (status != BK_OK)
		return (store_error(status, SKIP_CORRUPT | SKIP_NEWER));
	status = bk_fiber_each(s->meta->env, region.nshards, WIDTH, scan_shard,
	    &scan);
	if (status != BK_OK)
		return (status);
	return (add_ledger(s, scan.newest, "the hubs", need));
}

enum bk_status
ensemble_need_read(struct bk_runtime *s, int64_t deadline,
    struct ensemble_need *need)
{
	const struct quorum_settings *q = &ensemble_settings;
	struct bk_ledger_params defaults = default_sizes(s);
	enum bk_status status;

	memset(need, 0, sizeof(*need));
	need->by_default = bk_ledger_params_needed(&defaults);
	if (q->ensemble > 0 || q->write > 0 || q->ack > 0)
		raise_need(need, defaults, "the configuration", "");
	if ((status = add_hubs(s, need)) == BK_OK)
		status = add_logs(s, deadline, need);
	return (status);
}

enum bk_status
ensemble_need_complete(struct bk_runtime *s, int64_t newest,
    struct ensemble_need *need)
{
	return (need->size == 0 ?
		add_ledger(s, newest, "the newest ledger", need) :
		BK_OK);
}
