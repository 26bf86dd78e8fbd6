/*
 * resume_lines.c - reads a file's last stored lines back from the log.
 *
 * They help to recognize the file after a rotation. The first line alone is not enough,
 * because every version of the file may start with the same header.
 */
#include "bk-add/bk-ship/files/resume_impl.h"

#include "bk-add/bk-ship/content/progress_mark.h"
#include "client/core/placement.h"

#include <sys/param.h>

/* The number of entries that are read back to recognize the file. */
#define LAST_LINES 64
/* The number that is read back if those entries are masked completely. */
#define LAST_MASKED_LINES 16384

/* Mark the last lines, which end with `entry`. */
static void
mark_last_lines(struct search *search, const struct bk_read_entry *entry)
{
	const struct options *o = search->r->o;
	struct progress *p = &search->found.generations[search->found.current];
	const struct bk_encrypt_key *key = progress_key(o->params.keyring, p);
	struct sample *s = &search->last_lines;
	int64_t later = search->last_entry - entry->entry_id;

	if ((later > 0 && !p->is_masked) || (key == NULL && p->key_id != -1) ||
	    p->delim_len != (int64_t)o->feed.input.framing.delim_len)
		return;
	s->end = p->offset;
	if (later > 0)
		s->end -= search->length -
		    MIN(search->lengths.before, search->length) +
		    later * (p->delim_len - search->lengths.overhead);
	if (s->len > 0 && s->end >= (int64_t)s->len)
		search->has_marked |= progress_mark_stored(p, s, key);
}

static bool
on_last_line(void *arg, const struct bk_read_entry *entry)
{
	struct search *search = arg;
	const struct bk_framing_spec *f = &search->r->o->feed.input.framing;
	struct sample *s = &search->last_lines;

	if (stored_gap(&search->lengths, entry) > 0)
		s->len = 0;
	sample_append(s, entry->payload);
	mark_last_lines(search, entry);
	sample_append(s,
	    (struct bk_bytes){(const uint8_t *)f->delim, f->delim_len});
	if (entry->entry_id == search->last_entry)
		follow_note_stored_time(search->r->follow, entry->time_ms);
	return (true);
}

static enum bk_status
scan_last_lines(struct search *search, struct bk_reader *reader,
    const struct bk_read_options *options, int64_t count)
{
	const struct progress *p =
	    &search->found.generations[search->found.current];
	enum bk_status status;

	search->last_lines.len = 0;
	search->lengths = stored_lengths_of(bk_reader_meta(reader));
	status = bk_reader_scan(reader, MAX(0, search->last_entry - count + 1),
	    search->last_entry, options, on_last_line, search);
	if (status == BK_OK && p->is_masked && !search->has_marked &&
	    count == LAST_LINES)
		return (scan_last_lines(search, reader, options,
		    LAST_MASKED_LINES));
	return (status);
}

/* The lines only help to identify the file, so ignore a failed read. If too few
 * bookies are writable, however, the cause is probably an outage, so fail the
 * search. */
enum bk_status
resume_read_last_lines(struct search *search, const struct bk_ledger_meta *m)
{
	const struct options *o = search->r->o;
	struct bk_client *c = &search->r->s->client;
	struct bk_read_options options = {0};
	struct bk_reader *reader;
	enum bk_status status = bk_reader_open_saved(c,
	    search->walk.at.ledger_id, m, m->last_entry, &reader);

	if (status != BK_OK)
		return (BK_OK);
	search->last_entry = m->last_entry;
	search->length = m->length;
	if (bk_ledger_meta_custom(m, BK_ENCRYPT_MARK) != NULL &&
	    (options.keyring = o->params.keyring) == NULL)
		status = BK_ESEALED;
	else if (m->last_entry >= 0 &&
	    scan_last_lines(search, reader, &options, LAST_LINES) != BK_OK)
		status = bk_placement_check_writable(c, m->ack_quorum);
	bk_reader_free(reader);
	return (status);
}
