/*
 * word_index.c - the keys and the format of word indexes, and their construction and
 * lookup in a simulated cluster. Small limits give each log many segments.
 */
#include "bk-ledger/index/index_plan.h"
#include "bk-ledger/index/index_sweep.h"
#include "bk-ledger/index/index_update.h"
#include "bk-read/index/index_search.h"
#include "client/index/index_keys.h"
#include "client/index/word_escapes.h"
#include "meta/ledger/all_ledgers.h"
#include "t/lib/fixtures/meta_fault.h"
#include "t/lib/fixtures/stored_log.h"
#include "t/lib/tap.h"
#include "t/sim/sim_actor.h"
#include "t/sim/sim_named_log.h"

#include <ctype.h>
#include <stdlib.h>

enum { TEXT_MAX = 3000, LEDGERS = 3, ENTRIES = 40, LINE_SIZE = 64 };

static unsigned seed = 1;

static size_t
below(size_t bound)
{
	return ((size_t)rand_r(&seed) % bound);
}

static size_t
word_end(const uint8_t *text, size_t at)
{
	while (isalnum(text[at]))
		at++;
	return (at);
}

/* Return a sum that identifies the keys' places, computed byte by byte. */
static uint64_t
expected_keys(const uint8_t *text, size_t len)
{
	uint64_t sum = 0;

	for (size_t at = 0; at < len; at = word_end(text, at) + 1) {
		size_t end = word_end(text, at);
		int words = 1;

		if (end > at)
			sum += bk_key_mix(at << 16 | end);
		for (; words < 3 && text[end] == '.' && isdigit(text[end + 1]);
		     words++)
			end = word_end(text, end + 1);
		if (words == 3 && isdigit(text[at]))
			sum += bk_key_mix(at << 16 | end);
	}
	return (sum);
}

static void
test_keys(void)
{
	static const char *const alphabets[] = {"1.", "09.a.Z_ ",
	    "/:@[`{azAZ\x80\xe1\xb0\x10", "x"};
	static struct bk_key_scan scan;

	tap_case("the scanner finds the words and triples of random texts");
	for (size_t round = 0; round < 600; round++) {
		const char *letters = alphabets[round % 4];
		size_t len = round % 3 == 0 ? 64 * below(40) : below(TEXT_MAX);
		uint8_t *text = calloc(len + BK_KEYS_PADDING, 1);
		uint64_t sum = 0;

		/* In turn, the letters of the first alphabet give the most keys. */
		for (size_t i = 0; i < len; i++)
			text[i] =
			    (uint8_t)letters[(round < 40 ? i : below(1000)) %
				strlen(letters)];
		bk_key_scan_init(&scan, (struct bk_bytes){text, len});
		while (bk_key_scan_step(&scan))
			for (size_t i = 0; i < scan.nkeys; i++)
				sum += bk_key_mix(scan.edges[2 * i] << 16 |
				    scan.edges[2 * i + 1]);
		is_int(sum, expected_keys(text, len), "text %zu", round);
		free(text);
	}
}

static void
test_escapes(void)
{
	static const char *const pieces[] = {"\\", "\\t", "\\u", "\\u001b", "#",
	    "#033", "#01", "\033", "[", "1", "00", ";", "m", "K", "n", "B",
	    "."};
	static uint8_t dense[TEXT_MAX + BK_KEYS_PADDING];
	static struct bk_key_scan scan;
	size_t nkeys = 0, nwrong = 0;

	tap_case(
	    "a word may begin exactly where the index takes an additional key");
	for (int round = 0; round < 2000; round++) {
		uint8_t text[256] = "";
		bool follows_escape[sizeof(text)] = {false};
		size_t len = 0;

		while (len < 200)
			len += (size_t)sprintf((char *)text + len, "%s",
			    pieces[below(sizeof(pieces) / sizeof(*pieces))]);
		for (size_t at = 0; at < len; at++)
			follows_escape[at + bk_escape_length(text + at)] |=
			    bk_escape_length(text + at) > 0;
		for (size_t at = 0; at < len; at++)
			nwrong += isalnum(text[at]) &&
			    follows_escape[at] !=
				bk_ends_with_escape(
				    (struct bk_bytes){text, at});
	}
	is_int(nwrong, 0, "both directions agree");
	for (size_t i = 0; i < TEXT_MAX / 8 * 8; i++)
		dense[i] = (uint8_t) "\\t1.1.1."[i % 8];
	bk_key_scan_init(&scan, bk_text_bytes((char *)dense));
	scan.looks_after_escapes = true;
	while (bk_key_scan_step(&scan))
		nkeys += scan.nkeys;
	is_int(nkeys, TEXT_MAX / 8 * 5, "each escape adds a word and a triple");
}

static void
test_format(void)
{
	static const uint8_t table[] = {'b', 'k', 'i', 'x', 1, 0, 0, 0, 0, 0, 0,
	    0, 7, 0, 1, 0, 1, 5, 6, 40, 1, 0, 2, 1, 1};
	const struct bk_index_source source = {5, 6, 40, 1};
	struct indexer_builder *b =
	    indexer_builder_new(&(struct indexer_limits){1, 1, 99, 99}, 7);
	struct bk_buf out = {0}, page = {0};
	struct bk_index_table t = {0};
	uint8_t votes[2] = {0};
	uint64_t sum = 0;

	tap_case("an index has the bytes that bk-disk(5) specifies");
	(void)indexer_builder_add(b, &source, 0, bk_text_bytes("GET 10.20.30"));
	(void)indexer_builder_add(b, &source, 1,
	    bk_text_bytes("get NullPointerException"));
	is_int(indexer_builder_finish(b), 2, "there is a table and a page");
	is_int(indexer_builder_entry(b, 0, &out) |
		indexer_builder_entry(b, 1, &page),
	    0, "both are encoded");
	is_mem(out.data, out.end, table, sizeof(table), "the table");
	for (size_t i = 0; i < page.end; i++)
		sum = sum * 257 + page.data[i];
	is_int(sum, UINT64_C(0x18ca57d5e9bde1f3), "the checksum of the page");

	tap_case("truncated entries and newer versions are rejected");
	for (size_t len = 0; len < sizeof(table); len++)
		is_int(bk_index_table_decode((struct bk_bytes){table, len}, &t),
		    BK_EBADMETA, "a table of %zu bytes", len);
	out.data[4]++;
	is_int(bk_index_table_decode(bk_buf_content(&out), &t), BK_ENEWER,
	    "version 2");
	require(
	    bk_index_table_decode((struct bk_bytes){table, sizeof(table)}, &t));
	for (size_t len = 0; len <= page.end; len++)
		is_int(bk_index_page_vote(&t, (struct bk_bytes){page.data, len},
			   0, votes),
		    len == page.end, "a page of %zu bytes", len);
	bk_index_table_fini(&t);
	bk_buf_fini(&out);
	bk_buf_fini(&page);
	indexer_builder_free(b);
}

static void
test_pages(void)
{
	enum { WORDS = 120000, PAGES_MAX = 100 };
	static struct bk_buf entries[PAGES_MAX];
	const struct bk_index_source source = {.last_entry = WORDS - 1};
	struct indexer_builder *b =
	    indexer_builder_new(&(struct indexer_limits){400000, 1, INT64_MAX,
				    SIZE_MAX},
		1);
	struct bk_index_table t = {0};
	char word[LINE_SIZE] = "";
	size_t n, in_vain = 0;

	tap_case(
	    "an index with many pages and crowded blocks has each word in its block");
	for (int i = 0; i < WORDS; i++) {
		(void)snprintf(word, sizeof(word), "w%d", i);
		(void)indexer_builder_add(b, &source, i, bk_text_bytes(word));
	}
	n = indexer_builder_finish(b);
	for (size_t i = 0; i < n; i++)
		(void)indexer_builder_entry(b, i, &entries[i]);
	require(bk_index_table_decode(bk_buf_content(entries), &t));
	for (int i = 0; i < WORDS; i += 97) {
		uint8_t votes[BK_INDEX_BLOCKS_MAX] = {0};
		uint64_t hash;

		(void)snprintf(word, sizeof(word), "W%d", i);
		hash = bk_key_hash(t.seed, bk_text_bytes(word));
		ok(bk_index_page_vote(&t,
		       bk_buf_content(&entries[1 + bk_index_page_of(&t, hash)]),
		       hash, votes),
		    "the page of %s is valid", word);
		for (size_t k = 0; k < t.nblocks; k++)
			if (i >= t.blocks[k].first && i <= t.blocks[k].last)
				is_int(votes[k], 1, "%s is found", word);
			else
				in_vain += votes[k];
	}
	ok(in_vain < 5, "%zu blocks would be read in vain", in_vain);
	for (size_t i = 0; i < n; i++)
		bk_buf_fini(&entries[i]);
	bk_index_table_fini(&t);
	indexer_builder_free(b);
}

struct world {
	struct sim_cluster *c;
	struct sim_process *indexer, *other;
	int64_t chain_id, ids[LEDGERS];
	struct indexer_limits limits;
	struct bk_fiber *rival;
	bk_fiber_fn *rival_main;
};

static struct bk_bytes
line_of(int ledger, int entry, char line[LINE_SIZE])
{
	(void)snprintf(line, LINE_SIZE, "get id%dx%02d 10.0.%d.%02d", ledger,
	    entry, ledger, entry);
	return (bk_text_bytes(line));
}

static int64_t
append_ledger(struct world *w, int number)
{
	struct log_writer a = {.p = w->other};
	int64_t ledger_id = -1, id;
	char line[LINE_SIZE];

	require(writer_open(&a, w->c, "log"));
	w->chain_id = bk_named_log_writer_chain_id(a.w);
	for (int e = 0; e < ENTRIES; e++)
		(void)bk_named_log_writer_add(a.w, line,
		    line_of(number, e, line).len, &ledger_id, &id);
	require(writer_close(&a));
	w->other = a.p;
	return (ledger_id);
}

static enum bk_status
update(const struct world *w, struct sim_process *p)
{
	struct indexer_update u = {.client = &p->client,
	    .name = "log",
	    .limits = w->limits};
	enum bk_status status = indexer_sweep(&p->tree);

	return (status == BK_OK ? indexer_update(&u) : status);
}

/* With `merges`, the first ledger has an index, which the next update replaces. */
static void
world_init(struct world *w, uint64_t world_seed, struct indexer_limits limits,
    bool merges)
{
	*w = (struct world){.c = sim_cluster_new(world_seed, 2),
	    .limits = limits};
	w->indexer = sim_process_new(w->c, 3);
	if (merges)
		w->limits.min_bytes = 1;
	for (int l = 0; l < LEDGERS; l++) {
		w->ids[l] = append_ledger(w, l);
		if (merges && l == 0)
			require(update(w, w->indexer));
	}
}

/* Search for a random line, check that it is a candidate, and count the candidates.
 * With `is_replaced`, the ledgers appear to be newer ones with the same ids. */
static int
search(const struct world *w, bool is_replaced)
{
	int ledger = (int)below(LEDGERS), entry = (int)below(ENTRIES),
	    count = 0;
	char line[LINE_SIZE];
	struct bk_bytes text = line_of(ledger, entry, line);
	struct index_search *s =
	    index_search_new(&(struct index_query){.client = &w->other->client,
		.chain_id = w->chain_id,
		.texts = &text,
		.ntexts = 1});
	struct bk_runs runs = {0};
	struct bk_ledger_meta m;

	for (int i = 0, l = (int)below(LEDGERS); i < LEDGERS;
	     i++, l = (l + 1) % LEDGERS) {
		require(bk_ledger_read(&w->other->tree, w->ids[l], BK_NO_WATCH,
		    &m, NULL));
		m.ctime_ms += is_replaced;
		require(index_search_ledger(s,
		    (struct bk_named_log_ledger){(uint64_t)l, w->ids[l]}, &m,
		    &runs));
		ok(l != ledger || bk_runs_contain(&runs, entry),
		    "'%s' is a candidate", line);
		ok(runs.set.n == 0 || is_replaced ||
			!index_search_rules_out(s,
			    (struct bk_named_log_ledger){(uint64_t)l,
				w->ids[l]}),
		    "a ledger with candidates is not ruled out");
		for (int e = 0; e < ENTRIES; e++)
			count += bk_runs_contain(&runs, e);
		bk_ledger_meta_fini(&m);
	}
	bk_runs_fini(&runs);
	index_search_free(s);
	return (count);
}

static size_t
count_ledgers(const struct world *w)
{
	int64_t *ids;
	size_t n;

	require(bk_all_ledgers(&w->other->tree, &ids, &n));
	free(ids);
	return (n);
}

static void
check_complete(const struct world *w)
{
	struct indexer_plan plan;

	require(indexer_plan_make(&w->other->client, "log", NULL, 1, &plan));
	ok(!plan.has_work, "each entry has exactly one index");
	ok(!plan.needs_stamps, "each index has its stamp");
	is_int(count_ledgers(w), LEDGERS + plan.nodes.n,
	    "no ledger is left over");
	ok(search(w, false) <= 5, "only one block is a candidate");
	indexer_plan_fini(&plan);
}

static void
test_segments(void)
{
	struct bk_index_nodes nodes;
	struct world w;

	tap_case(
	    "segments of any size hide no entry, and lost ones are built again");
	for (unsigned round = 1; round <= 20; round++) {
		world_init(&w, round,
		    (struct indexer_limits){5 * (int64_t)round, 1,
			1 + (int64_t)below(3000), 10 * (size_t)round},
		    false);
		is_int(search(&w, false), LEDGERS * ENTRIES,
		    "without an index, all is read");
		require(update(&w, w.indexer));
		check_complete(&w);
		is_int(search(&w, true), LEDGERS * ENTRIES,
		    "the index is not used for other ledgers");
		require(
		    bk_index_nodes_list(&w.other->tree, w.chain_id, &nodes));
		for (int i = 0; i < 5; i++) {
			require(bk_ledger_remove(&w.other->tree,
			    nodes.node[below(nodes.n)].ledger_id));
			(void)search(&w, false);
		}
		require(update(&w, w.indexer));
		check_complete(&w);
		free(nodes.node);
		sim_cluster_free(w.c);
	}
}

static void
test_merges(void)
{
	enum { DAYS = 365 };
	int64_t entries = 0;
	struct world w;

	tap_case(
	    "an update after each of %d ledgers leaves few segments and reads little",
	    DAYS);
	world_init(&w, 1, INDEXER_LIMITS, true);
	for (int day = LEDGERS; day < DAYS; day++) {
		struct indexer_update u = {.client = &w.indexer->client,
		    .name = "log",
		    .limits = w.limits};
		struct bk_index_nodes nodes;

		(void)append_ledger(&w, day);
		require(indexer_update(&u));
		entries += u.entries;
		require(
		    bk_index_nodes_list(&w.other->tree, w.chain_id, &nodes));
		ok(nodes.n > 0 && nodes.n <= 5, "day %d has %zu segments", day,
		    nodes.n);
		free(nodes.node);
	}
	ok(entries / ENTRIES / DAYS < 10,
	    "an entry is read %d times on average",
	    (int)(entries / ENTRIES / DAYS));
	ok(count_ledgers(&w) <= DAYS + 5, "the merged indexes are deleted");
	is_int(search(&w, false), ENTRIES, "only one ledger is a candidate");
	sim_cluster_free(w.c);
}

static void
index_as_rival(void *arg)
{
	const struct world *w = arg;
	enum bk_status status = update(w, w->other);

	ok(status == BK_OK || status == BK_EHELD, "the rival does not fail");
}

static void
delete_as_rival(void *arg)
{
	const struct world *w = arg;

	require(bk_named_log_delete(&w->other->client, "log"));
}

static void
start_rival(void *arg)
{
	struct world *w = arg;

	sim_process_run(w->other, &w->rival, w->rival_main, w);
}

static bool
disturb(enum meta_fault_kind kind, bk_fiber_fn *rival, int n, bool merges)
{
	struct world w;
	struct meta_fault fault = {.kind = kind,
	    .skip = n,
	    .start_rival = start_rival,
	    .rival_time = BK_SECOND,
	    .arg = &w};
	enum bk_status status;

	world_init(&w, 1, (struct indexer_limits){100, 2000, 1300, 1000},
	    merges);
	w.rival_main = rival;
	meta_fault_arm(&fault, w.c->store, w.indexer->tree.meta);
	status = update(&w, w.indexer);
	fault.client = NULL;
	sim_cluster_advance(w.c, 2 * BK_SECOND);
	sim_process_end(w.indexer);
	sim_cluster_advance(w.c, MINUTE);
	if (rival == delete_as_rival && meta_fault_was_hit(&fault)) {
		ok(status == BK_OK || status == BK_ENONAME, "request %d: %s", n,
		    bk_status_name(status));
		is_int(count_ledgers(&w), 0, "request %d: no index is left", n);
	} else {
		(void)search(&w, false);
		is_int(update(&w, w.other), BK_OK,
		    "request %d: the next run succeeds", n);
		check_complete(&w);
	}
	sim_cluster_free(w.c);
	return (meta_fault_was_hit(&fault));
}

int
main(void)
{
	test_keys();
	test_escapes();
	test_format();
	test_pages();
	test_segments();
	test_merges();
	for (enum meta_fault_kind k = 0; k < META_FAULT_KINDS; k++) {
		tap_case("the next run completes the index after %s",
		    meta_fault_name(k));
		for (int n = 0; disturb(k, index_as_rival, n, false); n++)
			continue;
		tap_case("the next run completes a merge after %s",
		    meta_fault_name(k));
		for (int n = 0; disturb(k, index_as_rival, n, true); n++)
			continue;
	}
	tap_case("a log that is deleted while it is indexed leaves no index");
	for (int n = 0; disturb(META_RIVAL, delete_as_rival, n, false); n++)
		continue;
	return (tap_done());
}
