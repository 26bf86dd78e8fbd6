/* time_preview.c - prints the time format and the period of an input. */
#include "bk-add/writer/append/time_preview.h"

#include "loop/core/loop.h"

#include <stdio.h>
#include <time.h>

void
time_preview_add(struct time_preview *p, const struct bk_splitter *splitter,
    const struct bk_split_entry *cut)
{
	if (!p->finder.is_settled)
		p->finder = bk_splitter_dater(splitter)->finder;
	p->has_envelopes = bk_splitter_dater(splitter)->has_envelopes;
	if (cut->time.origin != BK_TIME_OWN)
		return;
	if (p->first_ms == 0)
		p->first_ms = cut->time.ms;
	p->last_ms = cut->time.ms;
}

static void
print_time(const char *label, int64_t ms)
{
	time_t seconds = (time_t)(ms / 1000);
	char date[32], zone[8];
	struct tm tm;

	if (ms == 0 || localtime_r(&seconds, &tm) == NULL) {
		printf("%s none\n", label);
		return;
	}
	(void)strftime(date, sizeof(date), "%FT%T", &tm);
	(void)strftime(zone, sizeof(zone), "%z", &tm);
	printf("%s %s.%03d%.3s:%s\n", label, date, (int)(ms % 1000), zone,
	    zone + 3);
}

void
time_preview_print(const struct time_preview *p, const char *file)
{
	char format[BK_TIME_DESCRIPTION_SIZE];

	if (file != NULL) {
		printf("file ");
		for (; *file != '\0'; file++)
			putchar((unsigned char)*file < ' ' ? '?' : *file);
		putchar('\n');
	}
	bk_time_finder_describe(&p->finder, format);
	printf("time-format %s\n",
	    p->has_envelopes ? "container envelope" : format);
	print_time("first-time", p->first_ms);
	print_time("last-time", p->last_ms);
}
