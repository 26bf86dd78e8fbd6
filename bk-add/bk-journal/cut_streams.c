/* cut_streams.c - tracks the streams that are inside a line, and finds them again at a
 * start. */
#include "bk-add/bk-journal/cut_streams.h"

#include "base/text/prefix.h"
#include "base/xalloc.h"
#include "bk-add/writer/rules/rule_text.h"
#include "format/journal_json.h"

#include <stdio.h>
#include <stdlib.h>

#define FIELDS \
	"--output-fields=_STREAM_ID,_LINE_BREAK,CONTAINER_ID,CONTAINER_PARTIAL_MESSAGE,PRIORITY"
#define JOURNALD_CUT "_LINE_BREAK=line-max"
#define CONTAINER_CUT "CONTAINER_PARTIAL_MESSAGE=true"

/* One query looks for the last entries of this many streams. */
static constexpr size_t WANTED_MAX = 64;
/* After this many earlier entries of the streams that it has found, the query is repeated
 * without those streams. */
static constexpr size_t SURPLUS_MAX = 500;

struct stream_name {
	/* The match for journalctl that selects the stream, or "" if it has no usable id. */
	char match[128];
	/* A container keeps its id after a reboot, but does not continue its line. */
	char boot[ID_SIZE + 2];
	bool is_stderr;
};

struct recall {
	struct journalctl *child;
	struct stamp position;
	bool mixes_boots;
	char cursor_option[BK_CURSOR_SIZE + 16], boot_match[ID_SIZE + 16];
	struct cut_streams candidates; /* The streams that were ever cut. */
	struct cut_streams wanted; /* Those that the query has not found yet. */
	bool has_found_one;
	size_t surplus;
	struct cut_streams *found;
};

static bool
has_value(struct bk_bytes entry, const char *name, const char *value)
{
	return (
	    bk_bytes_equal(bk_journal_get(entry, name), bk_text_bytes(value)));
}

static struct stream_name
name_of(struct bk_bytes entry)
{
	bool is_container = bk_journal_get(entry, "CONTAINER_ID").len > 0;
	const char *field = is_container ? "CONTAINER_ID" : "_STREAM_ID";
	struct bk_bytes id = bk_journal_get(entry, field);
	struct bk_bytes boot = bk_journal_get(entry, "_BOOT_ID");
	/* Only the priority distinguishes a container's two streams. */
	struct stream_name name = {
	    .is_stderr = is_container && has_value(entry, "PRIORITY", "\"3\"")};
	char text[96];

	if (id.len > 0 && bk_journal_decode(id, text, sizeof(text)))
		(void)snprintf(name.match, sizeof(name.match), "%s=%s", field,
		    text);
	if (boot.len > 0)
		(void)bk_journal_decode(boot, name.boot, sizeof(name.boot));
	return (name);
}

static bool
is_same(const struct stream_name *a, const struct stream_name *b)
{
	return (a->is_stderr == b->is_stderr &&
	    strcmp(a->match, b->match) == 0 && strcmp(a->boot, b->boot) == 0);
}

/* Return the index of a stream, or s->n if it is absent. */
static size_t
index_of(const struct cut_streams *s, struct stream_name name)
{
	size_t i = 0;

	while (i < s->n && !is_same(&s->all[i], &name))
		i++;
	return (i);
}

static void
set_cut(struct cut_streams *s, struct stream_name name, bool is_cut)
{
	size_t i = index_of(s, name);

	if (is_cut && i == s->n) {
		s->all = xreallocarray(s->all, i + 1, sizeof(*s->all));
		s->all[s->n++] = name;
	} else if (!is_cut && i < s->n) {
		s->all[i] = s->all[--s->n];
	}
}

/* Return the cuts that the entry itself declares. */
static struct cuts
read_marks(struct bk_bytes entry)
{
	struct bk_bytes ordinal;

	if (!bk_contains(entry, "\"CONTAINER_PARTIAL_") &&
	    !bk_contains(entry, "\"line-max\""))
		return ((struct cuts){});
	ordinal = bk_journal_get(entry, "CONTAINER_PARTIAL_ORDINAL");
	return ((struct cuts){.before = ordinal.len > 0 &&
		!bk_bytes_equal(ordinal, bk_text_bytes("\"1\"")),
	    .after =
		has_value(entry, "CONTAINER_PARTIAL_MESSAGE", "\"true\"") ||
		has_value(entry, "_LINE_BREAK", "\"line-max\"")});
}

struct cuts
cut_streams_find(const struct cut_streams *s, struct bk_bytes entry)
{
	struct cuts cuts = read_marks(entry);

	cuts.before |= s->n > 0 && index_of(s, name_of(entry)) < s->n;
	return (cuts);
}

struct cuts
cut_streams_pass(struct cut_streams *s, struct bk_bytes entry)
{
	struct cuts cuts = cut_streams_find(s, entry);

	if (cuts.before || cuts.after)
		set_cut(s, name_of(entry), cuts.after);
	return (cuts);
}

void
cut_streams_fini(struct cut_streams *s)
{
	free(s->all);
	*s = (struct cut_streams){};
}

/* The functions below search the journal backwards from the position. */

/* Return whether the caller of cut_streams_recall() will not read this entry. */
static bool
is_earlier(const struct recall *r, struct bk_bytes line)
{
	struct stamp entry;

	return (stamp_of_entry(&entry, line) &&
	    (r->mixes_boots || stamp_is_older(&entry, &r->position)));
}

static bool
on_cut_entry(void *arg, struct bk_bytes line)
{
	struct recall *r = arg;

	if (is_earlier(r, line))
		set_cut(&r->candidates, name_of(line), true);
	return (true);
}

static bool
on_stream_entry(void *arg, struct bk_bytes line)
{
	struct recall *r = arg;
	struct stream_name name = name_of(line);

	if (!is_earlier(r, line) || index_of(&r->wanted, name) == r->wanted.n)
		return (!r->has_found_one || ++r->surplus < SURPLUS_MAX);
	set_cut(r->found, name, read_marks(line).after);
	set_cut(&r->wanted, name, false);
	r->has_found_one = true;
	return (r->wanted.n > 0);
}

/* Pass each() the entries that have one of the NULL-terminated `matches`, at most
 * WANTED_MAX. */
static enum bk_status
query(struct recall *r, const char *const *matches,
    bool (*each)(void *arg, struct bk_bytes line))
{
	const char *more[3 + 3 * WANTED_MAX] = {"--reverse", r->cursor_option,
	    FIELDS};
	size_t n = 3;

	for (size_t i = 0; matches[i] != nullptr; i++) {
		if (i > 0)
			more[n++] = "+";
		if (!r->mixes_boots)
			more[n++] = r->boot_match;
		if (*matches[i] != '\0')
			more[n++] = matches[i];
	}
	return (journalctl_query(r->child, 0, more, each, r));
}

/* Move candidates to r->wanted, and search for the last entry of each. */
static enum bk_status
query_wanted(struct recall *r)
{
	const char *matches[WANTED_MAX + 1] = {};
	enum bk_status status;

	while (r->wanted.n < WANTED_MAX && r->candidates.n > 0)
		set_cut(&r->wanted, r->candidates.all[--r->candidates.n], true);
	for (size_t i = 0; i < r->wanted.n; i++) {
		matches[i] = r->wanted.all[i].match;
		/* A stream without an id may have any entry. */
		if (*matches[i] == '\0') {
			matches[0] = "";
			matches[1] = nullptr;
			break;
		}
	}
	r->has_found_one = false;
	r->surplus = 0;
	status = query(r, matches, on_stream_entry);
	/* A query that has reached the journal's start can find no more. */
	if (r->surplus < SURPLUS_MAX)
		r->wanted.n = 0;
	return (status);
}

enum bk_status
cut_streams_recall(struct cut_streams *s, struct journalctl *c,
    const char *cursor, bool mixes_boots)
{
	struct recall r = {.child = c, .mixes_boots = mixes_boots, .found = s};
	enum bk_status status;

	s->n = 0;
	if (!stamp_parse(&r.position, cursor))
		return (BK_OK);
	if (mixes_boots)
		(void)snprintf(r.cursor_option, sizeof(r.cursor_option),
		    "--cursor=%s", cursor);
	else
		stamp_format_seek(&r.position, r.cursor_option,
		    sizeof(r.cursor_option));
	(void)snprintf(r.boot_match, sizeof(r.boot_match), "_BOOT_ID=%s",
	    r.position.boot);
	status =
	    query(&r, (const char *[]){JOURNALD_CUT, CONTAINER_CUT, nullptr},
		on_cut_entry);
	while (status == BK_OK && r.candidates.n + r.wanted.n > 0)
		status = query_wanted(&r);
	cut_streams_fini(&r.wanted);
	cut_streams_fini(&r.candidates);
	return (status);
}
