/* steer.c - connects to the hubs and selects the topics for an operator's command. */
#include "hub-sub/steer/steer.h"

#include "base/log/log.h"
#include "hub-sub/steer/steer_impl.h"
#include "hub-sub/subscribe/session.h"

#include <sysexits.h>

/* No hub has ever run in the local cluster, so no topic exists. */
static int
without_hubs(const struct options *o)
{
	if (o->subscriber != NULL)
		return (session_without_hubs(o));
	for (size_t i = 0; i < o->ntopics; i++)
		bk_log(BK_LOG_ERROR, "%s: no such topic", o->topics[i]);
	return (o->ntopics > 0 ? EX_NOINPUT : 0);
}

int
steer_run(const struct options *o, const struct bk_buf *names)
{
	/* For a pause, the hubs select the topics of a pattern. */
	const bool expands_patterns =
	    o->subscriber != NULL && o->task != TASK_PAUSE;
	const struct bk_hub_events events = {0};
	struct steering s = {.o = o};
	enum bk_status status = bk_hubs_open(&o->hubs, &events, NULL, &s.hubs);

	if (status == BK_ENONODE && o->hubs.cluster == NULL)
		return (without_hubs(o));
	if (status != BK_OK)
		return (bk_status_exit(status));
	status = selection_add_named(&s.selected, o, names);
	if (status == BK_OK && o->npatterns > 0)
		selection_copy(&s.named, &s.selected);
	selection_sort(&s.named);
	for (size_t i = 0;
	     expands_patterns && i < o->npatterns && status == BK_OK; i++)
		status = selection_add_matches(&s.selected, s.hubs,
		    o->subscriber, o->patterns[i]);
	selection_sort(&s.selected);
	if (status != BK_OK) {
		bk_log(BK_LOG_ERROR, "cannot list the topics: %s",
		    bk_hubs_status_text(s.hubs, status));
		s.exit = bk_status_exit(status);
	} else if (!o->all_ids && s.selected.n != 1) {
		bk_log(BK_LOG_ERROR,
		    "ids need exactly one topic, but --topics lists %zu",
		    s.selected.n);
		s.exit = EX_USAGE;
	} else if (o->task == TASK_PAUSE) {
		pause_or_resume(&s);
	} else if (o->task != TASK_LIST) {
		move_jobs(&s);
	} else if (o->subscriber != NULL) {
		list_jobs(&s);
	} else {
		list_topics(&s);
	}
	selection_fini(&s.selected);
	selection_fini(&s.named);
	bk_hubs_close(s.hubs);
	return (s.exit);
}
