/* run.c - suspends, resumes and stops the sources. */
#include "bk-read/run/run.h"

#include <sysexits.h>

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
