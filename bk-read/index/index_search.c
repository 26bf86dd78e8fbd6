/*
 * index_search.c - looks up the keys of a query in the indexes of a log.
 *
 * A lookup takes three round trips, for the index's metadata, its table and its pages.
 * Each key has its own reader, so that the pages are requested together.
 */
#include "bk-read/index/index_search.h"

#include "base/xalloc.h"
#include "client/index/index_keys.h"
#include "client/index/index_reader.h"
#include "client/index/index_stamp.h"
#include "crypto/encrypt.h"
#include "env/ahead.h"
#include "meta/chain/index_nodes.h"
#include "meta/ledger/tree.h"

#include <stdlib.h>
#include <sys/param.h>

#define KEYS_MAX 12
/* How many segments are looked up at once, the first time and later. */
#define FIRST_GROUP 32
#define READERS_MAX 256
#define INDEX_READERS_MAX 32 /* Of those, the readers of one index. */
/* Looking up this many alternatives for each block costs about as much as scanning the
 * blocks. A few alternatives are always looked up. */
#define ALTERNATIVES_PER_BLOCK 8
#define FEW_ALTERNATIVES 32
/* No index has enough blocks to be consulted for more alternatives than this. */
#define ALTERNATIVES_MAX ((size_t)ALTERNATIVES_PER_BLOCK * BK_INDEX_BLOCKS_MAX)

struct segment {
	bool is_requested, is_parked;
	bool is_trusted;             /* The stamp is valid. */
	struct bk_index_table table; /* It is empty if the index is unusable. */
	uint8_t *demands_met; /* The mask of each block; see may_match(). */
};

/* The parts of a query: its `texts` and its `also`. */
enum { DEMAND_TEXTS = 1, DEMAND_ALSO = 2 };

/* A block meets a demand if it has all keys of one of the demand's alternatives. */
struct alternative {
	uint8_t demand;
	struct bk_buf texts;
	struct bk_bytes keys[KEYS_MAX]; /* They point into `texts`. */
	size_t nkeys;
};

struct index_search {
	struct index_query query;
	struct alternative *alternatives;
	size_t nalternatives;
	/* The number of texts of `exempt`, which follow those in `alternatives`. */
	size_t nexempt;
	/* A mask of demands. A demand is left out if one of its alternatives has no keys. */
	uint8_t demands;
	/* The largest number of keys in an alternative, or 0 if there is no demand. */
	size_t most_keys;
	/* The number of alternatives that are looked up at once in one index. */
	size_t width;
	struct bk_fiber *lister;
	struct bk_event listed;
	struct bk_index_nodes nodes;
	uint64_t epoch;
	bool has_epoch;
	struct segment *segments; /* One for each node. */
	size_t group_start, group_size;
	struct bk_runs counted; /* The positions that `unindexed` includes. */
	int64_t unindexed;
};

/* Return whether `a` is a part of `b` in memory, as a word is of its triple. */
static bool
is_inside(struct bk_bytes a, struct bk_bytes b)
{
	return (a.data >= b.data && a.data + a.len <= b.data + b.len);
}

/* Numbers and long words tend to be rare. */
static size_t
rarity(struct bk_bytes key)
{
	size_t score = key.len;

	for (size_t i = 0; i < key.len; i++)
		score += key.data[i] <= '9' ? 3 : 0;
	return (score);
}

/* Any subset of the keys gives a correct result, so keep the most promising ones. */
static void
offer_key(struct alternative *s, struct bk_bytes key)
{
	size_t n = 0, weakest = 0;

	for (size_t i = 0; i < s->nkeys; i++)
		if (!is_inside(s->keys[i], key) &&
		    !bk_bytes_equal(s->keys[i], key))
			s->keys[n++] = s->keys[i];
	if ((s->nkeys = n) < KEYS_MAX) {
		s->keys[s->nkeys++] = key;
		return;
	}
	for (size_t i = 1; i < n; i++)
		if (rarity(s->keys[i]) < rarity(s->keys[weakest]))
			weakest = i;
	if (rarity(key) > rarity(s->keys[weakest]))
		s->keys[weakest] = key;
}

static void
choose_keys(struct alternative *s, const struct bk_bytes *texts, size_t ntexts)
{
	static const uint8_t padding[BK_KEYS_PADDING];
	struct bk_key_scan scan;

	for (size_t i = 0; i < ntexts; i++) {
		xbuf_put(&s->texts, texts[i].data, texts[i].len);
		xbuf_put_u8(&s->texts, '\n');
	}
	xbuf_put(&s->texts, padding, sizeof(padding));
	bk_key_scan_init(&scan,
	    (struct bk_bytes){bk_buf_head(&s->texts),
		bk_buf_len(&s->texts) - sizeof(padding)});
	while (bk_key_scan_step(&scan))
		for (size_t i = 0; i < scan.nkeys; i++)
			offer_key(s, bk_key_scan_at(&scan, i));
}

static void
add_demand(struct index_search *s, uint8_t demand, const struct bk_bytes *texts,
    size_t ntexts, bool any)
{
	size_t first = s->nalternatives, most = s->most_keys;

	for (size_t i = 0; i < (any ? ntexts : 1); i++) {
		struct alternative *a = &s->alternatives[s->nalternatives++];

		*a = (struct alternative){.demand = demand};
		choose_keys(a, texts + i, any ? 1 : ntexts);
		if (a->nkeys == 0) {
			while (s->nalternatives > first)
				bk_buf_fini(
				    &s->alternatives[--s->nalternatives].texts);
			return;
		}
		most = MAX(most, a->nkeys);
	}
	s->most_keys = most;
	s->demands |= demand;
}

/* The number of lookups in one index. All texts of `exempt` count as one. */
static size_t
count_lookups(const struct index_search *s)
{
	return (s->nalternatives + (s->nexempt > 0));
}

static void
choose_alternatives(struct index_search *s)
{
	const struct index_query *q = &s->query;
	size_t ntexts = q->any && q->ntexts > ALTERNATIVES_MAX ? 0 : q->ntexts;
	size_t nexempt = 0, n;

	while (q->nalso > 0 && q->exempt[nexempt] != NULL)
		nexempt++;
	n = (q->any ? ntexts : 1) + q->nalso + nexempt;
	s->alternatives = xcalloc(n + 1, sizeof(*s->alternatives));
	if (ntexts > 0)
		add_demand(s, DEMAND_TEXTS, q->texts, ntexts, q->any);
	if (q->nalso > 0)
		add_demand(s, DEMAND_ALSO, q->also, q->nalso, true);
	while ((s->demands & DEMAND_ALSO) != 0 && s->nexempt < nexempt) {
		struct bk_bytes text = bk_text_bytes(q->exempt[s->nexempt]);

		n = s->nalternatives + s->nexempt++;
		choose_keys(&s->alternatives[n], &text, 1);
	}
	s->width =
	    MIN(count_lookups(s), INDEX_READERS_MAX / MAX(s->most_keys, 1));
}

static bool
may_match(const struct index_search *s, const struct segment *segment,
    size_t block)
{
	return (segment->demands_met[block] == s->demands);
}

/* Read the list of indexes, and the epoch unless it is cached, in one round trip. */
static void
read_store(struct index_search *s)
{
	const struct index_query *q = &s->query;
	const struct bk_tree *tree = q->client->tree;
	struct epoch_cache epoch = {.time = bk_now(q->client->env)};
	bool is_cached = q->epoch_cache != NULL && q->epoch_cache->is_valid &&
	    bk_ahead_is_recent(q->client->env, q->epoch_cache->time);
	struct bk_node_call *call = NULL;
	char path[BK_PATH_MAX + 1];

	if (is_cached) {
		epoch = *q->epoch_cache;
	} else {
		bk_tree_path(tree, path, BK_FORCED_PATH);
		call = bk_node_begin_exists(tree->meta, path, BK_NO_WATCH,
		    &epoch.forced);
	}
	(void)bk_index_nodes_list(tree, q->chain_id, &s->nodes);
	if (!is_cached) {
		enum bk_status status = bk_node_end(tree->meta, call);

		epoch.is_valid = status == BK_OK || status == BK_ENONODE;
		if (q->epoch_cache != NULL)
			*q->epoch_cache = epoch;
	}
	s->has_epoch = epoch.is_valid;
	s->epoch = bk_index_epoch_of(&q->name_stat, &epoch.forced);
}

/* After a failure the list is empty, and the log is scanned. */
static void
list_indexes(void *arg)
{
	struct index_search *s = arg;

	read_store(s);
	s->segments = xcalloc(s->nodes.n + 1, sizeof(*s->segments));
	bk_event_signal(&s->listed);
}

struct index_search *
index_search_new(const struct index_query *query)
{
	struct index_search *s = xcalloc(1, sizeof(*s));

	s->query = *query;
	s->group_size = FIRST_GROUP;
	choose_alternatives(s);
	if (s->most_keys == 0 ||
	    bk_fiber_run(query->client->env, &s->lister, list_indexes, s) ==
		BK_OK)
		return (s);
	index_search_free(s);
	return (NULL);
}

void
index_search_free(struct index_search *s)
{
	if (s == NULL)
		return;
	bk_fiber_cancel(&s->lister);
	for (size_t i = 0; i < s->nodes.n; i++) {
		bk_index_table_fini(&s->segments[i].table);
		free(s->segments[i].demands_met);
	}
	free(s->segments);
	free(s->nodes.node);
	bk_runs_fini(&s->counted);
	for (size_t i = 0; i < s->nalternatives + s->nexempt; i++)
		bk_buf_fini(&s->alternatives[i].texts);
	free(s->alternatives);
	free(s);
}

bool
index_search_has_keys(const struct index_search *s)
{
	return (s->most_keys > 0);
}

int64_t
index_search_unindexed(const struct index_search *s)
{
	return (s->unindexed);
}

/* Like bk_fiber_each(), but without a fiber for a single item, because a new stack costs as
 * much as the lookup in a small index. */
static enum bk_status
run_each(const struct index_search *s, size_t n, size_t width, bk_each_fn *fn,
    void *arg)
{
	return (n == 1 ?
		fn(arg, 0) :
		bk_fiber_each(s->query.client->env, n, width, fn, arg));
}

struct lookup {
	const struct index_search *search;
	struct segment *segment;
	int64_t ledger_id;
	struct bk_reader *reader;
};

struct alternative_lookup {
	const struct lookup *lookup;
	const struct bk_bytes *keys;
	uint8_t *votes; /* The number of keys that each block has. */
};

static enum bk_status
open_index(struct lookup *l)
{
	const struct index_search *s = l->search;
	const struct index_query *q = &s->query;
	struct segment *segment = l->segment;
	const struct bk_ledger_meta *m;
	enum bk_status status = bk_index_open(q->client, q->chain_id,
	    l->ledger_id, q->password, &l->reader);
	bool is_of_epoch;
	int64_t mark;

	if (status != BK_OK)
		return (status);
	m = bk_reader_meta(l->reader);
	mark = bk_ledger_meta_number(m, BK_INDEX_PARKED_KEY);
	segment->is_parked = mark >= 0;
	is_of_epoch = s->has_epoch && mark == bk_index_parked_mark(s->epoch);
	if (!bk_index_has_all_keys(m) || (segment->is_parked && !is_of_epoch))
		return (BK_EBADMETA);
	status = bk_index_read_table(l->reader, q->keyring, &segment->table);
	segment->is_trusted = s->has_epoch && !segment->is_parked &&
	    bk_index_stamp_get(m) != BK_INDEX_NO_STAMP &&
	    bk_index_stamp_get(m) == bk_index_stamp(&segment->table, s->epoch);
	return (status);
}

static enum bk_status
read_key(void *arg, size_t key)
{
	const struct alternative_lookup *a = arg;
	const struct lookup *l = a->lookup;
	const struct index_query *q = &l->search->query;
	const struct bk_index_table *t = &l->segment->table;
	/* The first key of the query uses the reader that has read the table. */
	bool is_first = key == 0 && a->keys == l->search->alternatives[0].keys;
	struct bk_reader *own = NULL;
	enum bk_status status = is_first ?
	    BK_OK :
	    bk_reader_open_saved(q->client, l->ledger_id,
		bk_reader_meta(l->reader), bk_reader_lac(l->reader), &own);

	if (status == BK_OK)
		status =
		    bk_index_read_key(is_first ? l->reader : own, q->keyring, t,
			bk_key_hash(t->seed, a->keys[key]), a->votes);
	bk_reader_free(own);
	return (status);
}

/* Set DEMAND_ALSO in the exempt blocks. The texts are looked up one by one, because the first
 * text usually rules out all blocks. */
static enum bk_status
read_exempt(const struct lookup *l)
{
	const struct index_search *s = l->search;
	size_t nblocks = l->segment->table.nblocks, left = nblocks;
	uint8_t *votes = malloc(2 * nblocks), *is_exempt;
	enum bk_status status = BK_OK;

	if (votes == NULL)
		return (BK_ENOMEM);
	is_exempt = votes + nblocks;
	memset(is_exempt, true, nblocks);
	for (size_t i = 0; status == BK_OK && left > 0 && i < s->nexempt; i++) {
		const struct alternative *a =
		    &s->alternatives[s->nalternatives + i];

		memset(votes, 0, nblocks);
		for (size_t key = 0; status == BK_OK && key < a->nkeys; key++)
			status = read_key(&(struct alternative_lookup){l,
					      a->keys, votes},
			    key);
		for (size_t block = left = 0; block < nblocks; block++)
			left += is_exempt[block] &= votes[block] > 0;
	}
	for (size_t block = 0; block < nblocks; block++)
		l->segment->demands_met[block] |=
		    is_exempt[block] ? DEMAND_ALSO : 0;
	free(votes);
	return (status);
}

static enum bk_status
read_alternative(void *arg, size_t i)
{
	const struct lookup *l = arg;
	const struct alternative *a = &l->search->alternatives[i];
	size_t nblocks = l->segment->table.nblocks;
	uint8_t *votes = calloc(nblocks, 1);
	enum bk_status status = votes == NULL ?
	    BK_ENOMEM :
	    run_each(l->search, a->nkeys, KEYS_MAX, read_key,
		&(struct alternative_lookup){l, a->keys, votes});

	for (size_t block = 0; status == BK_OK && block < nblocks; block++)
		l->segment->demands_met[block] |=
		    votes[block] >= a->nkeys ? a->demand : 0;
	free(votes);
	return (status);
}

static enum bk_status
read_lookup(void *arg, size_t i)
{
	const struct lookup *l = arg;

	return (i < l->search->nalternatives ? read_alternative(arg, i) :
					       read_exempt(l));
}

static enum bk_status
find_blocks(struct lookup *l)
{
	const struct index_search *s = l->search;
	const struct bk_index_table *t = &l->segment->table;

	if (s->nalternatives <=
	    MAX(FEW_ALTERNATIVES, ALTERNATIVES_PER_BLOCK * t->nblocks))
		return (
		    run_each(s, count_lookups(s), s->width, read_lookup, l));
	memset(l->segment->demands_met, s->demands, t->nblocks);
	return (BK_OK);
}

static enum bk_status
look_up(void *arg, size_t i)
{
	const struct index_search *s = arg;
	struct segment *segment = &s->segments[s->group_start + i];
	struct lookup l = {s, segment,
	    s->nodes.node[s->group_start + i].ledger_id, NULL};
	struct bk_env *env = s->query.client->env;

	segment->is_requested = true;
	if (open_index(&l) != BK_OK ||
	    (segment->demands_met = calloc(segment->table.nblocks, 1)) ==
		NULL ||
	    find_blocks(&l) != BK_OK)
		bk_index_table_fini(&segment->table);
	bk_reader_free(l.reader);
	return (bk_fiber_check(env));
}

/* Look up segment `i` together with its neighbours. */
static enum bk_status
look_up_group(struct index_search *s, size_t i)
{
	size_t start = i, end = i + 1;

	while (end - start < s->group_size && end < s->nodes.n &&
	    !s->segments[end].is_requested)
		end++;
	while (end - start < s->group_size && start > 0 &&
	    !s->segments[start - 1].is_requested)
		start--;
	s->group_start = start;
	s->group_size = READERS_MAX;
	return (run_each(s, end - start,
	    READERS_MAX / (s->width * s->most_keys), look_up, s));
}

/* What the indexes say about one ledger. */
struct verdict {
	struct bk_index_source source;
	struct bk_runs excluded;
	bool is_indexed;
};

static void
apply_segment(const struct index_search *s, const struct segment *segment,
    struct verdict *v)
{
	const struct bk_index_table *t = &segment->table;
	const struct bk_index_part *p = bk_index_table_find(t, &v->source);

	if (segment->is_parked && t->nparts == 1 &&
	    bk_index_source_continues(&v->source, &t->parts[0].source))
		p = &t->parts[0];
	if (p == NULL)
		return;
	v->is_indexed = true;
	for (size_t i = p->first_block; i < p->first_block + p->nblocks; i++) {
		const struct bk_run *block = &segment->table.blocks[i];

		if (!may_match(s, segment, i))
			xcheck(bk_runs_add(&v->excluded, block->first,
			    block->last));
	}
}

static enum bk_status
await_list(struct index_search *s)
{
	return (s->lister != NULL ?
		bk_event_wait(s->query.client->env, &s->listed, BK_FOREVER) :
		BK_OK);
}

size_t
index_search_count(struct index_search *s)
{
	return (await_list(s) == BK_OK ? s->nodes.n : 0);
}

size_t
index_search_readers(struct index_search *s)
{
	return (index_search_count(s) * s->width * s->most_keys);
}

static enum bk_status
consult_indexes(struct index_search *s, uint64_t position, struct verdict *v)
{
	enum bk_status status = await_list(s);

	for (size_t i = 0; status == BK_OK && i < s->nodes.n &&
	     s->nodes.node[i].first.position <= position;
	     i++)
		if (s->nodes.node[i].last.position >= position &&
		    (s->segments[i].is_requested ||
			(status = look_up_group(s, i)) == BK_OK))
			apply_segment(s, &s->segments[i], v);
	if (!v->is_indexed && v->source.length != BK_INDEX_UNKNOWN &&
	    !bk_runs_contain(&s->counted, (int64_t)position)) {
		xcheck(bk_runs_add(&s->counted, (int64_t)position,
		    (int64_t)position));
		s->unindexed += v->source.length;
	}
	return (status);
}

enum bk_status
index_search_ledger(struct index_search *s, struct bk_named_log_ledger ledger,
    const struct bk_ledger_meta *meta, struct bk_runs *candidates)
{
	bool is_encrypted =
	    bk_ledger_meta_custom(meta, BK_ENCRYPT_MARK) != NULL;
	enum bk_status status = BK_OK;
	struct verdict v = {0};
	int64_t next = 0;

	if ((bk_index_source_init(&v.source, ledger.ledger_id, meta) ||
		bk_index_source_init_open(&v.source, ledger.ledger_id, meta)) &&
	    is_encrypted == (s->query.keyring != NULL))
		status = consult_indexes(s, ledger.position, &v);
	candidates->set.n = 0;
	for (size_t i = 0; i < v.excluded.set.n; i++) {
		xcheck(bk_runs_add(candidates, next,
		    bk_runs_at(&v.excluded, i).first - 1));
		next = bk_runs_at(&v.excluded, i).last + 1;
	}
	xcheck(bk_runs_add(candidates, next,
	    v.is_indexed && meta->state == BK_LEDGER_CLOSED ? meta->last_entry :
							      BK_ENTRY_ID_MAX));
	bk_runs_fini(&v.excluded);
	return (status);
}

static int
compare_id(const void *key, const void *part)
{
	int64_t a = *(const int64_t *)key;
	int64_t b = ((const struct bk_index_part *)part)->source.ledger_id;

	return ((a > b) - (a < b));
}

/* Advance *next over the ledger's entries that cannot match. Return whether that has
 * reached the ledger's end. */
static bool
skip_entries(const struct index_search *s, const struct segment *segment,
    int64_t ledger_id, int64_t *next)
{
	const struct bk_index_table *t = &segment->table;
	const struct bk_index_part *p;

	if (!segment->is_trusted || t->nparts == 0)
		return (false);
	p = bsearch(&ledger_id, t->parts, t->nparts, sizeof(*p), compare_id);
	/* A stamped table omits only the empty ledgers of its segment. */
	if (p == NULL)
		return (ledger_id > t->parts[0].source.ledger_id &&
		    ledger_id < t->parts[t->nparts - 1].source.ledger_id);
	for (size_t i = p->first_block; i < p->first_block + p->nblocks; i++)
		if (!may_match(s, segment, i) && t->blocks[i].first == *next)
			*next = t->blocks[i].last + 1;
	return (*next > p->source.last_entry);
}

bool
index_search_rules_out(struct index_search *s,
    struct bk_named_log_ledger ledger)
{
	size_t n = index_search_count(s);
	int64_t next = 0;

	for (size_t i = 0;
	     i < n && s->nodes.node[i].first.position <= ledger.position; i++)
		if (s->nodes.node[i].last.position >= ledger.position &&
		    (s->segments[i].is_requested ||
			look_up_group(s, i) == BK_OK) &&
		    skip_entries(s, &s->segments[i], ledger.ledger_id, &next))
			return (true);
	return (false);
}
