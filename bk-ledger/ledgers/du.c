/*
 * du.c - "bk-ledger du": prints the size of each named log.
 *
 * The usage of a ledger is its length times its write quorum. The length of an open
 * ledger comes from its bookies. With --disk, the bookies also report the space
 * that they really use. Otherwise the summaries of groups replace most ledgers of a
 * named log, unless a repair may have changed their write quorums.
 */
#include "bk-ledger/common/command/command.h"
#include "bk-ledger/common/command/connection.h"
#include "bk-ledger/common/command/operand.h"
#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/common/ledger/ledger_size.h"
#include "bk-ledger/common/ledger/log_groups.h"
#include "bk-ledger/common/ledger/named_log.h"
#include "bk-ledger/common/ledger/ownership.h"
#include "bk-ledger/ledgers/disk_usage.h"

#include "base/log/log.h"
#include "base/saturate.h"
#include "base/xalloc.h"
#include "bk-ledger/common/command/rows.h"
#include "bk-ledger/common/ledger/readable.h"
#include "client/core/lost.h"
#include "config/opt/common.h"
#include "format/format.h"

#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

#define WIDTH 128 /* Open ledgers that are measured at once. */
#define LOGS_WIDTH 32

static struct {
	bool disk;
	struct bk_opt_list match;
	struct rows_style style;
} opt;

static const struct rows_column columns[] = {
    {'n', "name", false, false},
    {'s', "stored", true, false},
    {'N', "ledgers", false, false},
    {'L', "length", true, true},
    /* The "disk" column is printed only with --disk. */
    {'d', "disk", true, false},
};

/* The usage of one ledger, or of a group. */
struct usage {
	const char *name; /* NULL for ledgers outside any named log. */
	struct ledger_size size;
	int64_t disk, ledgers;
	int copies, ensemble;
	enum bk_status damage; /* Why its last entry is unreadable, or BK_OK. */
};

struct usage_list {
	struct bk_runtime *s;
	/* The log that is being read, or NULL for all ledgers. */
	const char *name;
	struct usage *all;
	size_t n;
	bool failed, has_open;
	size_t unmeasured; /* Open ledgers whose length is unknown. */
	enum bk_status why;
	/* The disk space that the bookies report. The `tag` member of each
	 * result is the ledger's index in `all`. */
	struct disk_usage disk;
};

static void
add_usage(struct usage_list *sh, int64_t chain, struct usage one)
{
	one.name = sh->name;
	if (one.name == NULL && chain >= 0)
		one.name = ownership_chain_name(sh->s, chain);
	if (sh->failed) {
		sh->failed = true;
		return;
	}
	XARRAY_GROW(sh->all, sh->n);
	sh->all[sh->n++] = one;
	sh->has_open |= one.size.is_open;
}

static void
add_ledger(void *arg, int64_t id, const struct bk_ledger_meta *m)
{
	struct usage_list *sh = arg;

	if (readable_is_barred(sh->s, m))
		return;
	if (opt.disk && !sh->failed)
		disk_usage_add(&sh->disk, id, m, sh->n);
	add_usage(sh, bk_ledger_chain_id(m),
	    (struct usage){.size = ledger_size_of(id, m),
		.ledgers = 1,
		.copies = m->write_quorum,
		.ensemble = m->ensemble_size});
}

/* The functions below count the ledgers of named logs in groups. They report no errors,
 * because each ledger that they leave out is read afterwards. */

struct wanted {
	struct usage_list *sh;
	const char *const *names;
	const int64_t *ids; /* The ledgers to count, in ascending order. */
	bool *is_counted;
	size_t n;
};

struct wanted_log {
	struct wanted *wanted;
	struct log_groups groups;
};

/* Return the flag of a ledger that remains to be counted, or NULL. */
static bool *
find_uncounted(const struct wanted *w, int64_t id)
{
	const int64_t *at =
	    bsearch(&id, w->ids, w->n, sizeof(id), ledger_id_compare);

	return (at != NULL && !w->is_counted[at - w->ids] ?
		&w->is_counted[at - w->ids] :
		NULL);
}

static enum bk_status
add_listed(void *arg, struct bk_visit *v)
{
	const struct wanted *w = ((struct wanted_log *)arg)->wanted;
	bool *is_counted = find_uncounted(w, v->id);

	if (v->status == BK_OK && is_counted != NULL) {
		*is_counted = true;
		add_ledger(w->sh, v->id, &v->meta);
	}
	return (BK_OK);
}

static bool
add_group(void *arg, const struct bk_group *g, size_t first, size_t end)
{
	const struct wanted_log *l = arg;
	const struct bk_named_log_ledger *ledgers = l->groups.ledgers;
	bool *is_counted;

	if (g->copies == 0 || g->copies > BK_ENSEMBLE_MAX)
		return (false);
	for (size_t i = first; i < end; i++)
		if (find_uncounted(l->wanted, ledgers[i].ledger_id) == NULL)
			return (false);
	for (size_t i = first; i < end; i++)
		if ((is_counted = find_uncounted(l->wanted,
			 ledgers[i].ledger_id)) != NULL)
			*is_counted = true;
	add_usage(l->wanted->sh, bk_named_log_reader_chain(l->groups.log)->id,
	    (struct usage){.size.length = g->length,
		.ledgers = g->ledgers,
		.copies = (int)g->copies});
	return (true);
}

static enum bk_status
add_log(void *arg, size_t i)
{
	struct wanted *w = arg;
	struct bk_runtime *s = w->sh->s;
	struct wanted_log l = {w,
	    {&s->tree, .visit = add_listed, .accepts = add_group, .arg = &l}};
	struct bk_named_log_ledger *ledgers = NULL;

	if (bk_named_log_reader_open(&s->client, w->names[i], &l.groups.log) ==
		BK_OK &&
	    named_log_list(l.groups.log, &ledgers, &l.groups.n) == BK_OK) {
		l.groups.ledgers = ledgers;
		(void)log_groups_walk(&l.groups);
	}
	bk_named_log_reader_free(l.groups.log);
	free(ledgers);
	return (BK_OK);
}

/* Count those of `ids` that belong to the log `name`, or to any log if that is NULL, and
 * remove them from the list. */
static void
add_logs(struct usage_list *sh, const char *name, int64_t *ids, size_t *n)
{
	struct wanted w = {sh, &name, ids, NULL, *n};
	struct bk_node all = {0};
	size_t nlogs = 1;

	if (log_groups_may_gain_copies(&sh->s->tree))
		return;
	if (name == NULL) {
		(void)bk_named_logs_list(&sh->s->client, &all);
		w.names = all.children;
		nlogs = all.nchildren;
	}
	if (nlogs > 0 && *n / nlogs >= BK_GROUPS_WORTHWHILE) {
		w.is_counted = xcalloc(*n, sizeof(*w.is_counted));
		qsort(ids, *n, sizeof(*ids), ledger_id_compare);
		/* The first call reads the names, which must not happen concurrently. */
		if (name == NULL)
			(void)ownership_chain_name(sh->s, 0);
		(void)bk_fiber_each(sh->s->env, nlogs, LOGS_WIDTH, add_log, &w);
		*n = 0;
		for (size_t i = 0; i < w.n; i++)
			if (!w.is_counted[i])
				ids[(*n)++] = ids[i];
	}
	free(w.is_counted);
	bk_node_fini(&all);
}

static enum bk_status
measure_open(void *arg, size_t i)
{
	struct usage_list *sh = arg;
	enum bk_status status;

	if (!sh->all[i].size.is_open)
		return (BK_OK);
	status = ledger_size_measure(sh->s, &sh->all[i].size);
	if (status == BK_ENOENTRY || bk_lost_is_damage(status)) {
		sh->all[i].damage = status;
	} else if (status != BK_OK && status != BK_ENOLEDGER) {
		sh->unmeasured++;
		sh->why = status;
	}
	return (BK_OK);
}

/* Fill in the sizes of the open ledgers, and return an exit status. */
static int
measure_all_open(struct usage_list *sh)
{
	enum bk_status status;

	start_local_bookies(sh->s);
	status = bk_fiber_each(sh->s->env, sh->n, WIDTH, measure_open, sh);
	if (status != BK_OK)
		return (bk_runtime_fail(status, "ledgers"));
	if (sh->unmeasured == 0)
		return (EX_OK);
	return (bk_runtime_fail(sh->why,
	    "the sizes omit %zu open ledger(s) that cannot be read",
	    sh->unmeasured));
}

/* Name each ledger whose size is left out because of a fault of its own, and return an
 * exit status. */
static int
report_damage(const struct usage_list *sh)
{
	int code = EX_OK;

	for (size_t i = 0; i < sh->n; i++) {
		const struct usage *u = &sh->all[i];

		if (u->size.is_false)
			code = ledger_size_report_false(u->name, u->size.id);
		else if (u->damage != BK_OK)
			code = bk_runtime_fail(u->damage,
			    "the sizes omit ledger %lld",
			    (long long)u->size.id);
	}
	return (code);
}

/* Sort by log name, with the ledgers outside any named log last. */
static int
by_log_name(const void *a, const void *b)
{
	const char *x = ((const struct usage *)a)->name;
	const char *y = ((const struct usage *)b)->name;

	if (x == NULL || y == NULL)
		return ((x == NULL) - (y == NULL));
	return (strcmp(x, y));
}

static void
put_totals(struct rows *o, struct usage_list *sh)
{
	size_t i = 0;

	if (sh->n > 0)
		qsort(sh->all, sh->n, sizeof(*sh->all), by_log_name);
	while (i < sh->n) {
		const struct usage *first = &sh->all[i];
		int64_t stored = 0, length = 0, disk = 0, ledgers = 0;

		for (; i < sh->n && by_log_name(first, &sh->all[i]) == 0; i++) {
			bk_add_saturated(&stored,
			    sh->all[i].size.length * sh->all[i].copies);
			bk_add_saturated(&length, sh->all[i].size.length);
			bk_add_saturated(&disk, sh->all[i].disk);
			ledgers += sh->all[i].ledgers;
		}
		if (first->name != NULL)
			rows_text(o, 'n', first->name);
		rows_int(o, 's', stored);
		rows_int(o, 'N', ledgers);
		rows_int(o, 'L', length);
		if (opt.disk)
			rows_int(o, 'd', disk);
		rows_emit(o);
	}
}

/* Report that the cluster's ledgers cannot be listed, and return an exit status. */
static int
fail_to_list(const struct bk_runtime *s, enum bk_status status)
{
	int code = bk_runtime_fail(status, "ledgers");

	if (status == BK_EACCESS && s->meta->append_only)
		bk_log(BK_LOG_ERROR,
		    "to measure this key's logs, run: bk-ledger du --match '*'");
	return (code);
}

/* Collect the ledgers of a named log, or all ledgers if name is NULL. */
static int
gather(struct usage_list *sh, const char *name, bool is_matched)
{
	enum bk_status status;
	int64_t *ids;
	size_t n;
	int code;

	if ((sh->name = name) != NULL)
		status = named_log_ledger_ids(sh->s, name, &ids, &n);
	else
		status = ledger_list_all(sh->s, &ids, &n);
	if (status != BK_OK)
		return (name != NULL ?
			operand_report_listing(name, status, is_matched) :
			fail_to_list(sh->s, status));
	if (!opt.disk && n >= BK_GROUPS_WORTHWHILE)
		add_logs(sh, name, ids, &n);
	code = ledger_read_each(sh->s, ids, n, add_ledger, sh);
	free(ids);
	return (sh->failed ? bk_runtime_fail(BK_ENOMEM, "ledgers") : code);
}

/* The estimate in a share comes from the metadata, which lacks the length of an open ledger.
 * Such a share is therefore estimated from the measured length. */
static void
add_share(struct usage *ledger, const struct disk_share *share)
{
	bk_add_saturated(&ledger->disk,
	    ledger->size.is_open && !share->is_reported ?
		ledger->size.length / ledger->ensemble * ledger->copies :
		share->bytes);
}

/* Name a bookie whose disk use is estimated, and return an exit status. A bookie may be
 * down or Apache's, but a refusal or a failure of the query is an error. */
static int
report_estimate(const struct disk_bookie *b)
{
	bool is_expected =
	    b->problem == BK_EBADVERSION || disk_usage_is_silence(b->problem);

	bk_log(is_expected ? BK_LOG_WARNING : BK_LOG_ERROR,
	    "bookie %s: did not report its disk use, so the uncompressed size of its "
	    "ledgers is used as an estimate: %s",
	    b->id, bk_status_text(b->problem));
	return (is_expected ? EX_OK : bk_status_exit(b->problem));
}

/* Fill in the disk space of each ledger, and return an exit status. */
static int
measure(struct usage_list *sh)
{
	struct disk_usage *u = &sh->disk;
	enum bk_status status = disk_usage_measure(u, sh->s);
	int code = EX_OK, one;

	if (status != BK_OK)
		return (bk_runtime_fail(status,
		    "cannot measure the disk use of the ledgers"));
	for (size_t i = 0; i < u->nshares; i++)
		add_share(&sh->all[u->shares[i].tag], &u->shares[i]);
	for (size_t i = 0; i < u->nbookies; i++)
		if (u->bookies[i].problem != BK_OK &&
		    (one = report_estimate(&u->bookies[i])) != EX_OK)
			code = one;
	return (code);
}

/* Exit with a usage error if the format has a token that needs --disk.
 * rows_open() reports any other error in the format. */
static void
check_format(void)
{
	const char *text = opt.style.format, *why;
	struct bk_format *f;
	bool uses_disk;

	if (opt.disk || text == NULL ||
	    (f = bk_format_parse(text, "nsNLd", &why)) == NULL)
		return;
	uses_disk = bk_format_uses(f, 'd');
	bk_format_free(f);
	if (uses_disk)
		bk_usage("format '%s': %%d needs --disk", text);
}

/* Return whether names[k] repeats an earlier name. */
static bool
is_repeated(char **names, int k)
{
	for (int i = 0; i < k; i++)
		if (strcmp(names[i], names[k]) == 0)
			return (true);
	return (false);
}

int
command_du(int argc, char **argv)
{
	static const char *const examples[] = {"seq 1 9 | bk-add numbers",
	    "bk-ledger du --human", "bk-ledger du --disk numbers",
	    "bk-ledger du -o '%s %n\\n' | sort -n", NULL};
	struct bk_opt opts[] =
	    {{0, "disk", BK_OPT_FLAG, .value = &opt.disk,
		 .help = "also show the space used after compression"},
		MATCH_OPT(opt.match), ROWS_OPTS(opt.style), BK_COMMON_OPTS,
		BK_OPT_END};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "du",
	    .usage = "[OPTION...] [NAME...]",
	    .purpose = "show each named log's uncompressed size; --disk "
		       "adds its disk usage",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv), k, status = EX_OK, code;
	struct usage_list sh = {.n = 0};
	struct operands list = {0};
	enum cluster_need need = opt.disk ? NEED_ALL_BOOKIES : NEED_REGISTRY;
	struct rows *o;

	check_format();
	operand_require_names(argv + i, argc - i);
	operand_check_patterns(&opt.match);
	sh.s = opt.match.n > 0 ? connect_cluster(need) :
				 require_cluster(need, argc - i, argv + i);
	if ((code = operands_select(&list, sh.s, argv + i, argc - i,
		 &opt.match)) != EX_OK) {
		operands_fini(&list);
		return (code);
	}
	if (list.n == 0)
		status = ownership_report_names(gather(&sh, NULL, false));
	for (k = 0; k < (int)list.n; k++) {
		if (k < argc - i && is_repeated(list.texts, k))
			continue;
		code = gather(&sh, list.texts[k], k >= argc - i);
		status = code != EX_OK ? code : status;
	}
	if (sh.has_open && (code = measure_all_open(&sh)) != EX_OK)
		status = code;
	if ((code = report_damage(&sh)) != EX_OK)
		status = code;
	if (opt.disk && (code = measure(&sh)) != EX_OK)
		status = code;
	o = rows_open(columns,
	    sizeof(columns) / sizeof(*columns) - (opt.disk ? 0 : 1),
	    &opt.style);
	put_totals(o, &sh);
	disk_usage_fini(&sh.disk);
	free(sh.all);
	status = rows_close(o, status);
	operands_fini(&list);
	return (status);
}
