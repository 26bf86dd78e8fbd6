/* run.c - suspends, resumes and stops the sources. */
#include "bk-read/run/run.h"

#include <sys/param.h>
#include <sysexits.h>

/* Total bytes to read ahead, divided among the logs that are read at once. A search
 * needs more, to keep its threads busy. */
#define READ_AHEAD ((size_t)4 * 1024 * 1024)
#define SEARCH_AHEAD (2 * READ_AHEAD)
#define READ_AHEAD_MIN ((size_t)32 * 1024)

void
run_record_status(struct run *run, int status)
{
	if (status != EX_OK)
		run->status = status;
}

void
run_stop(struct run *run)
{
	struct source *source;

	run->stop = true;
	STAILQ_FOREACH(source, &run->sources, link)
		bk_event_signal(&source->wake);
}

bool
run_count_distorts_tally(const struct run *run)
{
	const struct options *o = run->o;

	/* With a cursor, the next run counts the remaining entries. */
	return (o->tally && o->printer.format != NULL && o->count > 0 &&
	    o->cursor == NULL);
}

void
source_init(struct source *source, struct run *run, const char *name)
{
	*source = (struct source){.run = run, .name = name, .index = run->n};
	STAILQ_INSERT_TAIL(&run->sources, source, link);
}

void
source_suspend(struct source *source, int64_t duration)
{
	(void)bk_event_wait(source->run->s->env, &source->wake, duration);
}

void
source_resume(struct source *source)
{
	if (source->reader != NULL)
		bk_reader_resume(source->reader);
}

size_t
run_read_ahead(const struct run *run)
{
	size_t total = run->sieve != NULL ? SEARCH_AHEAD : READ_AHEAD;

	return (MAX(total / run->concurrent, READ_AHEAD_MIN));
}
