/* outline.c - lists the files of the journal, and divides them into spans. */
#include "bk-add/bk-journal/read/outline.h"

#include "base/file/path.h"
#include "base/xalloc.h"
#include "bk-add/writer/fs/fs.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#define PATH_LABEL "File path: "
/* The name of a directory of journald starts with a machine id. */
#define JOURNALD_FILES "/log/journal/????????????????????????????????*/*"
/* How often a listed file may fail to open although its directory has not changed. */
#define FAILURES_MAX 3

/* The functions below list the files. */

struct listing {
	struct outline *o;
	size_t lines, machines;
};

static bool
on_header(void *arg, struct bk_bytes line)
{
	struct listing *l = arg;
	struct outline_file **f = &l->o->files;
	size_t label = strlen(PATH_LABEL);
	struct bk_bytes path;

	l->lines++;
	if (line.len <= label ||
	    strncasecmp((const char *)line.data, PATH_LABEL, label) != 0)
		return (true);
	path = (struct bk_bytes){line.data + label, line.len - label};
	while (*f != NULL && !bk_bytes_equal(path, bk_text_bytes((*f)->path)))
		f = &(*f)->next;
	if (*f == NULL) {
		*f = xcalloc(1, sizeof(**f));
		(*f)->path = xstrndup((const char *)path.data, path.len);
	}

	(*f)->is_listed = true;
	return (true);
}

static bool
on_machine(void *arg, struct bk_bytes line)
{
	struct listing *l = arg;

	l->machines += line.len == ID_SIZE - 1;
	return (l->machines < 2);
}

static void
drop_spans(struct outline *o, const struct outline_file *f)
{
	size_t kept = 0;

	for (size_t i = 0; i < o->nspans; i++)
		if (o->spans[i].file != f)
			o->spans[kept++] = o->spans[i];
	o->nspans = kept;
}

/* journald puts "@" into the name of every file that it sets aside. */
static void
note_vanished(struct outline *o)
{
	for (size_t i = 0; i < o->nspans; i++) {
		const struct outline_file *f = o->spans[i].file;
		struct vanished_span v = {.last = o->spans[i].last};

		if (f->is_listed ||
		    (!f->seen.is_archived &&
			strchr(bk_base_name(f->path), '@') == NULL))
			continue;
		XARRAY_GROW(o->vanished, o->nvanished);
		v.path = xstrdup(f->path);
		o->vanished[o->nvanished++] = v;
	}
}

void
outline_forget_vanished(struct outline *o)
{
	while (o->nvanished > 0)
		free(o->vanished[--o->nvanished].path);
}

/* Drop the files that are not marked as listed, and unmark the others. */
static void
sweep(struct outline *o)
{
	for (struct outline_file *f, **link = &o->files; (f = *link) != NULL;) {
		if (f->is_listed) {
			f->is_listed = false;
			link = &f->next;
			continue;
		}
		*link = f->next;
		drop_spans(o, f);
		free(f->path);
		free(f);
	}
}

static uint64_t
hash_directory(const char *path)
{
	DIR *dir = opendir(path);
	const struct dirent *e;
	uint64_t sum = 0;

	if (dir == NULL)
		return (0);
	while ((e = readdir(dir)) != NULL)
		if (strstr(e->d_name, ".journal") != NULL)
			sum += text_hash(e->d_name) ^ e->d_ino;
	(void)closedir(dir);
	return (sum);
}

static size_t
directory_len(const struct outline_file *f)
{
	return ((size_t)(bk_base_name(f->path) - f->path));
}

bool
outline_same_directory(const struct outline_file *a,
    const struct outline_file *b)
{
	return (directory_len(a) == directory_len(b) &&
	    strncmp(a->path, b->path, directory_len(a)) == 0);
}

/* The directory of a namespace is named MACHINE-ID.NAMESPACE. */
static struct bk_bytes
namespace_of(const struct outline_file *f)
{
	const char *name = f->path + directory_len(f);

	for (name -= name > f->path; name > f->path && name[-1] != '/';)
		name--;
	name = strspn(name, "0123456789abcdef") == ID_SIZE - 1 ?
	    name + ID_SIZE - 1 :
	    "";
	return ((struct bk_bytes){(const uint8_t *)name, strcspn(name, "/")});
}

static uint64_t
fingerprint(const struct outline *o)
{
	uint64_t sum = 0;

	for (const struct outline_file *f = o->files; f != NULL; f = f->next) {
		const struct outline_file *first = o->files;
		size_t len = directory_len(f);
		char path[PATH_MAX];

		while (first != f && !outline_same_directory(first, f))
			first = first->next;
		if (first != f)
			continue;
		(void)snprintf(path, sizeof(path), "%.*s.", (int)len, f->path);
		sum += hash_directory(path);
	}
	return (sum);
}

static enum bk_status
list_files(struct outline *o, struct journalctl *c)
{
	struct listing l = {.o = o};
	enum bk_status status;

	o->fingerprint = fingerprint(o);
	/* A vacuum during the listing causes diagnostics, or even a failure. */
	status = journalctl_query(c, MAY_FAIL,
	    (const char *[]){"--header", NULL}, on_header, &l);
	note_vanished(o);
	sweep(o);
	if (status == BK_OK && c->has_failed && !outline_has_rotated(o)) {
		(void)journalctl_report(c);
		return (BK_ESYS);
	}
	if (status == BK_OK &&
	    (c->operands->names_files || c->operands->merges))
		status = journalctl_query(c, MAY_FAIL,
		    (const char *[]){"--field=_MACHINE_ID", NULL}, on_machine,
		    &l);
	for (const struct outline_file *f = o->files; f != NULL; f = f->next)
		o->has_several_namespaces |=
		    !bk_bytes_equal(namespace_of(f), namespace_of(o->files));
	o->has_several_machines = l.machines > 1;
	o->is_opaque = o->files == NULL && l.lines > 0;
	o->is_stale = status != BK_OK;
	return (status);
}

/* The functions below examine the files. Those with an int result return 0 or an
 * errno. */

static int
add_spans(struct outline *o, struct outline_file *f, const struct table *t)
{
	struct span s = {.file = f};

	while ((s.row = table_next(t, s.end, t->n, &s.first)) < t->n) {
		/* Most files have a single boot. */
		if (table_get(t, t->n - 1, &s.last) &&
		    stamp_same_boot(&s.last, &s.first))
			s.end = t->n;
		else
			s.end = table_skip(t, s.row + 1, t->n, stamp_same_boot,
			    &s.first);
		if (!table_get(t, s.end - 1, &s.last))
			return (EIO);
		XARRAY_GROW(o->spans, o->nspans);
		o->spans[o->nspans++] = s;
	}
	return (0);
}

/* journald appends "~" to the name of a file that was not closed cleanly. It is writing
 * the files in its own directories that end in the running boot. Elsewhere, even a file
 * that grows may be a copy. */
static void
judge_indexes(struct outline_file *f, const struct table *t)
{
	struct file_info info = {0};
	struct stamp last;
	bool is_written = fs_stat(f->path, FS_FILE, &info) == 0 &&
	    (fnmatch("/run" JOURNALD_FILES, f->path, FNM_PATHNAME) == 0 ||
		fnmatch("/var" JOURNALD_FILES, f->path, FNM_PATHNAME) == 0) &&
	    table_get(t, t->n - 1, &last) &&
	    strcmp(last.boot, stamp_running_boot()) == 0;

	f->birth = info.birth;
	f->is_sound =
	    f->path[strlen(f->path) - 1] != '~' && (t->is_synced || is_written);
}

static int
examine_file(struct outline *o, struct outline_file *f)
{
	struct table t;
	int error = table_open(&t, f->path);

	if (error == 0 &&
	    (t.size != f->seen.size || t.n != f->seen.n ||
		memcmp(t.header, f->seen.header, sizeof(t.header)) != 0)) {
		o->is_behind = true;
		judge_indexes(f, &t);
		drop_spans(o, f);
		error = add_spans(o, f, &t);
	}
	table_close(&t);
	f->seen = error == 0 ? t : (struct table){0};
	return (error);
}

/* Archived files are examined only if `all` is true. */
static int
examine_files(struct outline *o, bool all)
{
	int error = 0;

	for (struct outline_file *f = o->files; f != NULL && error == 0;
	     f = f->next)
		if (all || !f->seen.is_archived)
			error = examine_file(o, f);
	return (error);
}

static void
collect_boots(struct outline *o)
{
	o->nboots = 0;
	o->is_behind = false;
	for (size_t i = 0; i < o->nspans; i++) {
		const struct stamp *last = &o->spans[i].last;
		size_t b = 0;

		while (b < o->nboots && !stamp_same_boot(&o->boots[b], last))
			b++;
		if (b < o->nboots && !stamp_precedes(&o->boots[b], last))
			continue;
		if (b == o->nboots)
			XARRAY_GROW(o->boots, o->nboots);
		o->nboots += b == o->nboots;
		o->boots[b] = *last;
	}
}

/* Check once that journalctl prints a single file. A script in its place may not. */
static enum bk_status
probe(struct outline *o, struct journalctl *c)
{
	enum bk_status status;
	struct table t;

	if (o->prints_files || o->files == NULL ||
	    table_open(&t, o->files->path) != 0)
		return (BK_OK);
	c->file = t.fd;
	status = journalctl_query(c, WITH_FILE | MAY_FAIL,
	    (const char *[]){"--file=-", "--lines=0", NULL}, NULL, NULL);
	o->prints_files = status == BK_OK && !c->has_failed;
	table_close(&t);
	return (status);
}

enum bk_status
outline_update(struct outline *o, struct journalctl *c)
{
	int error, failures = c->operands->has_other_root ? FAILURES_MAX : 0;

	for (; failures < FAILURES_MAX; o->is_stale = true) {
		bool lists = o->is_stale || o->is_opaque;
		enum bk_status status = lists ? list_files(o, c) : BK_OK;

		if (status != BK_OK || (status = probe(o, c)) != BK_OK)
			return (status);
		/* The second pass finds every entry that precedes one of the first. */
		if ((error = examine_files(o, lists)) == 0) {
			collect_boots(o);
			error = examine_files(o, false);
		}
		if (error == ENOMEM)
			return (journalctl_out_of_memory(c));
		if (outline_has_rotated(o))
			continue;
		if (error == 0 && (o->prints_files || o->files == NULL))
			return (BK_OK);
		failures++;
	}
	sweep(o);
	o->nboots = 0;
	o->fingerprint = 0;
	o->is_opaque = true;
	o->is_stale = o->is_behind = false;
	return (BK_OK);
}

bool
outline_has_rotated(const struct outline *o)
{
	return (fingerprint(o) != o->fingerprint);
}

bool
outline_has_changed(struct outline *o)
{
	o->is_stale |= outline_has_rotated(o) || examine_files(o, false) != 0;
	return (o->is_stale || o->is_behind);
}

void
outline_extend(struct outline *o)
{
	if (o->is_stale)
		return;
	collect_boots(o);
	o->is_stale = examine_files(o, false) != 0 || outline_has_rotated(o);
}

void
outline_fini(struct outline *o)
{
	sweep(o);
	outline_forget_vanished(o);
	free(o->vanished);
	free(o->spans);
	free(o->boots);
}

/* The functions below look for entries. */

bool
outline_open(struct outline *o, const struct span *s, struct table *t)
{
	if (table_open(t, s->file->path) == 0 && t->n >= s->end &&
	    strcmp(t->file_id, s->file->seen.file_id) == 0)
		return (true);
	table_close(t);
	o->is_stale = true;
	return (false);
}

static bool
has_number(const struct span *s, const struct stamp *entry)
{
	return (stamp_same_sequence(&s->first, entry) &&
	    s->first.number <= entry->number &&
	    entry->number <= s->last.number);
}

static enum presence
find_in_span(const struct table *t, const struct span *s,
    const struct stamp *entry)
{
	uint64_t row = has_number(s, entry) ?
	    table_skip(t, s->row, s->end, stamp_precedes, entry) :
	    s->end;
	struct stamp found;

	if (table_next(t, row, s->end, &found) < s->end &&
	    stamp_same_content(&found, entry))
		return (ENTRY_PRESENT);
	for (row = table_skip(t, s->row, s->end, stamp_is_older, entry);
	     (row = table_next(t, row, s->end, &found)) < s->end &&
	     found.monotonic == entry->monotonic;
	     row++)
		if (stamp_same_content(&found, entry))
			return (ENTRY_RENUMBERED);
	return (ENTRY_ABSENT);
}

enum presence
outline_find(struct outline *o, const struct stamp *entry)
{
	enum presence best = ENTRY_ABSENT;

	for (size_t i = 0; i < o->nspans && best != ENTRY_PRESENT; i++) {
		const struct span *s = &o->spans[i];
		bool has_time = !stamp_is_older(entry, &s->first) &&
		    !stamp_is_older(&s->last, entry);
		enum presence found;
		struct table t;

		if (!stamp_same_boot(&s->first, entry) ||
		    !(has_time || has_number(s, entry)) ||
		    !outline_open(o, s, &t))
			continue;
		if ((found = find_in_span(&t, s, entry)) != ENTRY_ABSENT)
			best = found;
		table_close(&t);
	}
	return (best);
}

/* Within a boot, the files of the system and of the users share one counter. */
bool
outline_has_successor(const struct outline *o, const struct stamp *entry)
{
	bool found = false;

	for (size_t i = 0; i < o->nspans; i++) {
		const struct span *s = &o->spans[i];

		/* After a revert, another entry can have the same number. */
		if (has_number(s, entry) && s->last.number == entry->number)
			return (false);
		found |= s->first.number == entry->number + 1 &&
		    (stamp_same_boot(&s->first, entry) ?
			    !stamp_is_older(&s->first, entry) :
			    stamp_same_sequence(&s->first, entry));
	}
	return (found);
}
