/*
 * search_faults.c - tests that a shipper's search of a log fails if a ledger cannot be
 * read. A search that went on would find an older position, and lines would be repeated.
 *
 * The test includes orphans.c, because it calls a static function.
 */
#include "bk-add/bk-ship/files/orphans.c"

#include "bk-add/bk-journal/cursor.h"
#include "bk-add/bk-journal/journal.h"
#include "bk-add/bk-journal/rewind.h"
#include "bk-add/bk-ship/files/resume.h"
#include "bk-add/bk-ship/follow/follow_impl.h"
#include "bk-add/bk-ship/follow/stored.h"
#include "bk-add/bk-ship/history/history_impl.h"
#include "t/lib/fixtures/stored_log.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"
#include "t/sim/sim_cluster.h"

enum { LEDGERS = 3 };

static char directory[PATH_MAX], path[PATH_MAX + NAME_MAX];
static const struct ship_options ship;
static struct journal_options journal;
static const struct options options = {.target = "log",
    .ship = &ship,
    .journal = &journal,
    .source = path,
    .feed.input.framing = {.how = BK_FRAME_DELIM,
	.delim = "\n",
	.delim_len = 1,
	.max = 100}};

static struct sim_cluster *cluster;
static struct bk_runtime runtime;
static struct watch *watcher;
static struct follow *reader;

/* The store refuses one read of a ledger's metadata, after `skip` others. */
static struct refusal {
	enum bk_status status;
	int skip;
} refusal;

static struct mem_plan
refuse_one(void *arg, const struct mem_call *call)
{
	const bool is_ledger = strstr(call->path, "/L0") != NULL;

	(void)arg;
	return ((struct mem_plan){.refuse = is_ledger && refusal.skip-- == 0 ?
		refusal.status :
		BK_OK});
}

static enum bk_update
drop_entries(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	(void)arg;
	*status = BK_OK;
	m->last_entry = -1;
	m->length = 0;
	return (BK_UPDATE_WRITE);
}

static void
put_empty_ledger(int64_t id, const char *const *keys)
{
	struct bk_ledger_meta m;
	int32_t version = -1;

	put_closed_ledger(&runtime.tree, id, sim_bookie_id(cluster->bookies[0]),
	    keys);
	bk_ledger_meta_init(&m);
	require(bk_ledger_update(&runtime.tree, id, drop_entries, NULL, &m,
	    &version));
	bk_ledger_meta_fini(&m);
}

static void
write_file(const char *name)
{
	FILE *file;

	(void)snprintf(path, sizeof(path), "%s/%s", directory, name);
	if ((file = fopen(path, "w")) == NULL ||
	    fprintf(file, "%s\n", name) < 0 || fclose(file) == EOF)
		err(1, "%s", path);
}

/* The logs "log" and "former" have empty ledgers without positions, so that a search
 * reads them all. The only entry of the log "damaged" is missing on its bookie. */
static void
set_up(void)
{
	static const char *const keys[] = {BK_JOURNAL_KEY, NULL};
	const struct sim_process *p;

	cluster = sim_cluster_new(1, 1);
	p = sim_process_new(cluster, 3);
	runtime.env = p->env;
	runtime.meta = p->tree.meta;
	runtime.tree = p->tree;
	runtime.client = p->client;
	for (int id = 0; id < 2 * LEDGERS; id++)
		put_empty_ledger(id, NULL);
	(void)put_log(&runtime.tree, "log", (struct bk_chain){0}, 0,
	    LEDGERS - 1);
	(void)put_log(&runtime.tree, "former", (struct bk_chain){0}, LEDGERS,
	    2 * LEDGERS - 1);
	put_empty_ledger(10, keys);
	put_closed_ledger(&runtime.tree, 11, sim_bookie_id(cluster->bookies[0]),
	    keys);
	(void)put_log(&runtime.tree, "damaged", (struct bk_chain){0}, 10, 11);
	mem_store_plan(cluster->store, refuse_one, NULL);

	test_dir_make(directory, sizeof(directory));
	write_file("app.log.1");
	write_file("app.log");
	watcher = watch_new();
}

/* The searches. Each returns BK_OK if it has come to a conclusion. */

static enum bk_status
search_journal(const struct options *o)
{
	struct journal_progress found;
	struct last_ledger seen;

	return (cursor_search(&runtime, o, &found, &seen));
}

static enum bk_status
find_cursor(void)
{
	return (search_journal(&options));
}

static enum bk_status
resume_from(const struct predecessor *from)
{
	struct resume *r = sim_checked(resume_new(&runtime, &options, reader));
	enum bk_status status;

	resume_inherit(r, from, NULL);
	status = resume_search(r, nullptr);
	resume_free(r);
	return (status);
}

static enum bk_status
find_position(void)
{
	return (resume_from(NULL));
}

static enum bk_status
find_moved_position(void)
{
	static char former[] = "former";

	return (resume_from(&(struct predecessor){.log = former}));
}

static bool
excludes_nothing(void *arg, const char *name)
{
	(void)arg;
	(void)name;
	return (false);
}

static struct history *
begin_history(int64_t first_run)
{
	struct history *h;

	if (!follow_seek(reader, NULL, false))
		errx(1, "cannot start the reader");
	reader->source.horizon.past = (struct past){.first_run = first_run};
	h = sim_checked(history_new(&reader->source, excludes_nothing, NULL));
	history_reset(h);
	return (h);
}

static enum bk_status
search_history(int64_t first_run, const char *former)
{
	struct history *h = begin_history(first_run);
	enum bk_status status =
	    history_search(h, &runtime, "log", former, nullptr);

	history_free(h);
	return (status);
}

static enum bk_status
find_archives(void)
{
	return (search_history(INT64_MAX / 2, "former"));
}

static enum bk_status
find_first_run(void)
{
	return (search_history(0, NULL));
}

static enum bk_status
recall_archives(void)
{
	struct history *h = begin_history(INT64_MAX / 2);
	enum bk_status status;

	reader->source.horizon.past.is_imported = true;
	status = history_recall(h, &runtime, "log", true);
	history_free(h);
	return (status);
}

static bool
wants_more(void *arg, int64_t ledger_id, const struct progress *start)
{
	(void)arg;
	(void)ledger_id;
	(void)start;
	return (true);
}

static enum bk_status
find_stored_ledgers(void)
{
	return (stored_each_ledger(&(struct stored_log){.s = &runtime,
				       .o = &options},
	    wants_more, NULL));
}

/* An empty log may be deleted. */
static enum bk_status
find_no_entries(void)
{
	struct backward b;
	bool result;

	backward_open(&b, &runtime, "log", DELETED_IS_ERROR);
	result = backward_next(&b) && is_empty(&b);
	(void)backward_close(&b);
	return (result ? BK_OK : BK_EEXIST);
}

static enum bk_status visit_only_log(
    enum bk_status (*visit)(void *arg, size_t i))
{
	static char name[] = "log";
	struct shipping all = {.s = &runtime, .o = &options};
	struct survey s = {.all = &all};

	s.logs = &(struct orphan){.survey = &s, .name = name};
	return (visit(&s, 0));
}

static enum bk_status
find_origin(void)
{
	return (visit_only_log(visit_log));
}

static enum bk_status
find_clashing_file(void)
{
	return (visit_only_log(visit_clash));
}

static enum bk_status
find_common_entry(void)
{
	struct bk_journal_position position = {0};
	struct outline outline = {0};

	return (rewind_position(&runtime, &options, &outline, &position));
}

/* The tests. */

static enum bk_status
run_search(enum bk_status (*search)(void), struct refusal fault)
{
	enum bk_status status;

	reader = sim_checked(follow_new(watcher, NULL, &options));
	refusal = fault;
	status = search();
	follow_free(reader);
	return (status);
}

static void
test_search(const char *object, enum bk_status (*search)(void))
{
	static const enum bk_status errors[] = {BK_ESYS, BK_ETIMEOUT,
	    BK_EACCESS, BK_EBADMETA, BK_ENEWER};
	int reads;

	tap_case("an unreadable ledger fails the search for %s", object);
	is_int(run_search(search, (struct refusal){0}), BK_OK,
	    "it succeeds without a fault");
	reads = -refusal.skip;
	ok(reads >= LEDGERS, "it reads all ledgers");
	for (int i = 0; i < reads; i++)
		for (size_t e = 0; e < sizeof(errors) / sizeof(*errors); e++)
			ok(run_search(search, (struct refusal){errors[e], i}) !=
				BK_OK,
			    "it does not pass over a read error: %s in read %d",
			    bk_status_name(errors[e]), i);
}

/* These searches pass over a damaged ledger, because waiting would not help. */
static void
test_outage(const char *object, enum bk_status (*search)(void))
{
	tap_case("an outage fails the search for %s", object);
	is_int(run_search(search, (struct refusal){0}), BK_OK,
	    "it succeeds without a fault");
	is_int(run_search(search, (struct refusal){BK_ETIMEOUT, 0}),
	    BK_ETIMEOUT, "it reports the outage");
	is_int(run_search(search, (struct refusal){BK_EBADMETA, 0}), BK_OK,
	    "damage does not stop it");
}

static bool
ignore_line(void *arg, struct bk_bytes line)
{
	(void)arg;
	(void)line;
	return (true);
}

static void
test_unreadable_entry(void)
{
	struct options o = options;
	struct bk_ledger_meta m, next;
	int32_t version;

	tap_case("an unreadable last entry yields no older position");
	refusal = (struct refusal){0};
	o.target = "damaged";
	ok(search_journal(&o) != BK_OK, "the search for the cursor fails");
	ok(stored_each_line(&(struct stored_log){.s = &runtime, .o = &o}, 11,
	       ignore_line, NULL) != BK_OK,
	    "the search for the stored lines fails");
	bk_ledger_meta_init(&next);
	if (!sim_cluster_metadata(cluster, 11, &m, &version))
		errx(1, "the ledger is gone");
	ok(bk_shipper_state_carry(&runtime.client, 11, &m, &next) != BK_OK,
	    "retention carries no cursor forward");
	bk_ledger_meta_fini(&m);
	bk_ledger_meta_fini(&next);
}

static void
test_deleted_ledger(void)
{
	tap_case("a search passes over a ledger that has been deleted");
	require(bk_ledger_remove(&runtime.tree, 1));
	is_int(run_search(find_cursor, (struct refusal){0}), BK_OK,
	    "the search for the cursor succeeds");
	is_int(run_search(find_position, (struct refusal){0}), BK_OK,
	    "the search for the position succeeds");
}

int
main(void)
{
	bk_log_level(BK_LOG_ERROR);
	set_up();
	test_search("the journal's cursor", find_cursor);
	test_search("a file's position", find_position);
	test_search("a moved file's position", find_moved_position);
	test_search("the imported archives", find_archives);
	test_search("the first run", find_first_run);
	test_search("the originals of new archives", recall_archives);
	test_search("the stored lines", find_stored_ledgers);
	test_search("the entries of an abandoned log", find_no_entries);
	test_outage("a log's origin", find_origin);
	test_outage("the owner of a log's name", find_clashing_file);
	test_outage("an entry that the journal still has", find_common_entry);
	test_unreadable_entry();
	test_deleted_ledger();
	watch_free(watcher);
	test_dir_remove(directory);
	sim_cluster_free(cluster);
	return (tap_done());
}
