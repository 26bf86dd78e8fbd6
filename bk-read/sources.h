/* sources.h - builds a pipeline for each log or ledger, and runs them. */
#ifndef READ_SOURCES_H
#define READ_SOURCES_H

#include "bk-read/select/selection.h"
#include "env/ahead.h"

struct pipeline {
	struct sources *all;
	bool has_fiber;
	struct bk_ahead_job job; /* Opens the log before its turn. */
	/* The first stage, which contains the others. */
	struct selection select;
};

struct sources {
	struct run run;
	/* The parts of the stages that all pipelines share. */
	struct bookie_health health;
	struct merge *merge; /* NULL unless logs are merged. */
	struct printer printer;

	struct pipeline **items; /* There are run.n of them. */
	void *by_name;           /* A tsearch(3) tree of the same pipelines. */
	/* The state of the fiber that lists the logs for --match, or NULL. */
	struct pipeline *finder;
	size_t nfibers; /* Number of fibers that have not ended. */
	struct bk_event fiber_ended;
	size_t started; /* Number of sources whose reading has started. */
	/* Opens the next sources, if they are read in turn. */
	struct bk_ahead ahead;
	bool complete; /* All sources have been read. */
};

/* Fills all->items from the operands and --match. Returns an exit status. */
int sources_list(struct sources *all);
/* Reads the next source or, if they are read at once, all of them. */
void sources_read_next(struct sources *all);
/* Closes the logs that were opened before their turn. */
void sources_cancel_ahead(struct sources *all);
bool sources_has_printed(struct pipeline *p);
void sources_free(struct sources *all);

#endif
