/* state.c - reads and marks the state of a source: its errors, its losses and its need for a scan. */
#include "bk-add/bk-ship/source/source_impl.h"

#include "base/log/log.h"
#include "bk-add/writer/loss/loss.h"

#include <errno.h>

void
source_cannot_read(struct source *s, const char *path)
{
	if (errno == ESTALE || !s->positioned)
		return;
	s->incomplete = true;
	if (errno == s->warned)
		return;
	s->warned = errno;
	bk_log(BK_LOG_WARNING, "%s: cannot read: %s; trying again later", path,
	    content_error(path, errno));
}

bool
source_note_loss(struct source *s)
{
	s->reported = true;
	s->early_losses += !s->positioned;
	s->incomplete |= s->positioned;
	s->modified |= s->positioned;
	return (s->positioned);
}

void
source_report_early_losses(struct source *s)
{
	for (; s->early_losses > 0; s->early_losses--) {
		s->incomplete = true;
		loss_warn("%s: lines may be missing from the log: the file was "
			  "truncated or deleted while the log was unavailable",
		    s->path);
	}
}

void
source_request_scan(struct source *s)
{
	s->rescan = true;
	watch_schedule(s->watch, &s->watcher, 0);
}

struct generation *
source_live_generation(const struct source *s)
{
	for (size_t i = s->n; i-- > 0;)
		if (s->generations[i]->live)
			return (s->generations[i]);
	return (NULL);
}

bool
source_awaits_log(const struct source *s)
{
	if (s->settled)
		return (false);
	GENERATIONS_FOREACH(g, s)
		if (g->busy && g->lost)
			return (true);
	return (false);
}
