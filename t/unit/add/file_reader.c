/*
 * file_reader.c - tests which bytes of a real file the shipper's reader hands out, and which
 * generations it forgets or gives up.
 */
#include "bk-add/bk-ship/follow/follow_impl.h"
#include "bk-add/bk-ship/source/source_impl.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"

#include <err.h>
#include <limits.h>
#include <unistd.h>

enum { OLD_GENERATIONS = 8 };

static char directory[PATH_MAX], path[PATH_MAX + NAME_MAX];
static struct watch *watcher;

static void
write_file(const char *name, const char *text)
{
	FILE *file = fopen(name, "w");

	if (file == NULL || fputs(text, file) == EOF || fclose(file) == EOF)
		err(1, "%s", name);
}

/* Return a reader at the start of a file with this content. */
static struct follow *
begin(const char *text)
{
	static const struct ship_options input;
	static const struct options o = {.ship = &input,
	    .source = path,
	    .feed.input.framing = {.how = BK_FRAME_DELIM,
		.delim = "\n",
		.delim_len = 1,
		.max = 100}};
	struct follow *f;

	write_file(path, text);
	if ((f = follow_new(watcher, NULL, &o)) == NULL ||
	    !follow_seek(f, NULL, false) || !source_is_ready(&f->source))
		errx(1, "cannot start the reader");
	return (f);
}

static void
test_reading(void)
{
	struct follow *f = begin("one\ntw");
	struct bk_input_item item;
	struct generation *g;

	tap_case("an unfinished last line of the live file is withheld");
	is_int(follow_next(f, &item), BK_INPUT_ITEM, "the first line is read");
	is_int(follow_next(f, &item), BK_INPUT_END, "the rest is left");
	follow_free(f);

	tap_case("no new generation is read while a scan is incomplete");
	f = begin("one\n");
	f->source.settled = false;
	is_int(follow_choose(f, &g), NOT_YET,
	    "an older file may still be found");
	f->source.settled = true;

	tap_case("the bytes of a file that was rewritten are not used");
	(void)follow_obtain_more(f);
	ok(f->reader != NULL, "the reader is open");
	write_file(path, "two\n");
	(void)follow_obtain_more(f);
	is_int(bk_splitter_rest(f->reader->splitter).len, 0,
	    "the new bytes do not pass for the old ones");
	follow_free(f);
}

static void
test_forgetting(void)
{
	struct follow *f = begin("one\n");
	struct source *s = &f->source;
	struct generation *g = NULL;
	struct position p;
	uint64_t unread, recent;

	tap_case("a position forgets only old generations that are stored");
	for (int i = 0; i < OLD_GENERATIONS; i++) {
		g = generation_insert(s, 0);
		g->started = g->p.rotated = true;
	}
	g->p.seen.end = 1;
	unread = g->p.id;
	s->generations[1]->p.mtime = INT64_MAX - 1;
	recent = s->generations[1]->p.id;
	source_position(s, source_live_generation(s), &p);
	ok(p.n <= OLD_GENERATIONS, "some are forgotten");
	ok(p.generations[0].id == unread, "one with unread lines stays");
	ok(p.generations[1].id == recent, "one beyond the horizon stays");
	follow_free(f);
}

static void
test_changed_directory(void)
{
	struct follow *f = begin("one\n");
	struct scan scan;

	tap_case("a scan is outdated if its directory has changed");
	scan_init(&scan, &f->source);
	/* This stands for a change in a later tick of the file system's clock. */
	f->source.watcher.directories[0]->info.ctime--;
	ok(!scan_is_current(&scan), "the change is noticed");
	scan_fini(&scan);
	follow_free(f);
}

static void
test_release(void)
{
	struct follow *f = begin("one\n");
	struct generation *g = source_live_generation(&f->source);

	tap_case("the release of a deleted file with unread lines is a loss");
	if (unlink(path) == -1)
		err(1, "%s", path);
	follow_release_deleted(&(struct deleted_file){.follow = f,
	    .g = g,
	    .file = g->file,
	    .has_unread = true});
	ok(follow_lost_lines(f), "the loss is reported");
	follow_free(f);
}

int
main(void)
{
	test_dir_make(directory, sizeof(directory));
	(void)snprintf(path, sizeof(path), "%s/app.log", directory);
	watcher = watch_new();
	test_reading();
	test_forgetting();
	test_changed_directory();
	test_release();
	watch_free(watcher);
	test_dir_remove(directory);
	return (tap_done());
}
