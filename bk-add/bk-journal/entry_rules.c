/* entry_rules.c - applies --omit and --mask to the entries of the journal. */
#include "bk-add/bk-journal/journal_impl.h"

#include "base/xalloc.h"
#include "bk-add/writer/rules/line_rules.h"
#include "format/journal_json.h"

/* Return whether an earlier run has begun to store this entry in parts, and get the stamp
 * that it has recorded. */
static bool
is_begun(const struct journal *j, const struct stamp *entry,
    struct stamp *split)
{
	return (stamp_parse(split, j->progress.at.split) &&
	    stamp_same_entry(split, entry));
}

enum bk_status
entry_rules_recall(struct journal *j)
{
	enum bk_status status;

	if (!rules_have_any() || j->cuts_state != CUTS_UNKNOWN)
		return (BK_OK);
	status = cut_streams_recall(&j->cuts, &j->child, j->progress.at.stored,
	    journal_mixes_boots(j));
	if (status == BK_OK)
		j->cuts_state = CUTS_RECALLED;
	return (status);
}

void
entry_rules_skip(struct journal *j, const struct stamp *entry,
    struct bk_bytes line)
{
	if (j->cuts_state == CUTS_RECALLED &&
	    !stamp_is_older(entry, &j->skipper.position))
		(void)cut_streams_pass(&j->cuts, line);
}

void
entry_rules_count(struct journal *j, const struct stamp *entry, size_t size)
{
	/* A round may read omitted entries again. */
	if (stamp_same_boot(entry, &j->counted) &&
	    !stamp_precedes(&j->counted, entry))
		return;
	j->counted = *entry;
	j->progress.omitted += (int64_t)size;
}

bool
entry_rules_omit(struct journal *j, const struct stamp *entry,
    struct bk_bytes line)
{
	struct stamp split;
	struct cuts cuts;

	if (!rules_have_omit() || is_begun(j, entry, &split))
		return (false);
	/* The rest of a line may come much later, so its parts cannot be judged together. */
	cuts = cut_streams_find(&j->cuts, line);
	if (cuts.before || cuts.after)
		return (false);
	/* A round reads the last entry again, and the metrics must count it once. */
	return (
	    stamp_same_entry(entry, &j->omitted) || journal_rules_omit(line));
}

/* Replace the hash in the cursor by one digit, because its length also depends on the
 * fields. */
static void
hide_hash(struct journalctl *source, struct bk_bytes line)
{
	static const char field[] = ";x=";
	struct bk_bytes cursor = bk_journal_get(line, "__CURSOR");
	const uint8_t *found =
	    memmem(cursor.data, cursor.len, field, strlen(field));
	uint8_t *head = bk_buf_head(&source->output);
	size_t start, digits;

	if (found == NULL)
		return;
	start = (size_t)(found - head) + strlen(field);
	if ((digits = strspn((const char *)head + start, "0123456789abcdef")) ==
	    0)
		return;
	head[start] = '0' + HIDDEN_HASH;
	memmove(head + digits - 1, head, start + 1);
	journalctl_consume(source, digits - 1);
}

void
entry_rules_mask(struct journal *j, const struct stamp *entry,
    struct journalctl *source)
{
	bool is_masked = false;
	struct bk_bytes line;
	struct cuts cuts = {};
	struct stamp split;

	(void)journalctl_peek(source, &line);
	if (rules_have_any()) {
		cuts = cut_streams_pass(&j->cuts, line);
		j->cuts_state = CUTS_CURRENT;
	}
	if (rules_have_mask()) {
		j->unmasked.end = 0;
		xbuf_put(&j->unmasked, line.data, line.len);
		journal_rules_mask(bk_buf_head(&source->output), line.len,
		    cuts);
		is_masked = !bk_bytes_equal(line, bk_buf_content(&j->unmasked));
	}
	/* The remaining parts must fit the stored ones, even if the rules have changed. */
	if (is_begun(j, entry, &split) ? split.hash == HIDDEN_HASH : is_masked)
		hide_hash(source, line);
}

void
entry_rules_pass_omitted(struct journal *j)
{
	struct bk_journal_position *at = &j->progress.at;
	char cursor[BK_CURSOR_SIZE];

	stamp_format(&j->omitted, cursor);
	bk_journal_advance(at, cursor);
	/* The rank counts only stored entries. */
	at->rank--;
	j->ends_omitted = false;
	j->is_unsaved = j->has_passed_omitted = true;
}
