/*
 * compact_choice.c - tests which entry logs a compaction takes if there are more small
 * logs than it can merge. The test includes the source, to replace its view of the disk.
 */
#define space_is_tight fake_is_tight
#define space_measure fake_measure
#define space_release fake_release
#define space_roomiest fake_roomiest
#include "bk-bookied/store/maintenance/store_compact_choice.c"
#include "t/lib/tap.h"

#define NLOGS (COMPACT_LOGS + 26)
#define LIVE_BYTES 1000

static bool is_tight;
static unsigned releases;

bool
fake_is_tight(const struct space *sp)
{
	(void)sp;
	return (is_tight);
}

uint64_t
fake_measure(struct space *sp, const char *dir)
{
	(void)sp;
	(void)dir;
	return (is_tight ? 4 * MIB : 4096 * MIB);
}

void
fake_release(struct space *sp, const char *dir)
{
	(void)sp;
	(void)dir;
	releases++;
}

const char *
fake_roomiest(const struct space *sp)
{
	(void)sp;
	return ("data");
}

/* Choose among the logs 1 to NLOGS. They are small, except that the newest has `dead`
 * obsolete bytes, and the oldest `extra` more bytes, all in fragments. Return the highest chosen number, or 0
 * if no compaction of several logs is chosen. */
static uint32_t
newest_chosen(struct bk_loop *loop, uint64_t dead, uint64_t extra)
{
	struct log_usage logs[NLOGS];
	struct store_tasks tasks = {.usage = {.logs = logs, .n = NLOGS},
	    .damage_tried = NLOGS};
	struct store store = {.tasks = &tasks};
	struct compact_config config = {.dir = "data"};
	uint32_t old[COMPACT_LOGS];
	bool is_chosen;

	for (uint32_t i = 0; i < NLOGS; i++)
		logs[i] = (struct log_usage){.number = i + 1,
		    .extents = 1,
		    .bytes = LIVE_BYTES + OVERHEAD,
		    .live = LIVE_BYTES};
	logs[NLOGS - 1].bytes += dead;
	logs[0].bytes += extra;
	logs[0].live += extra;
	logs[0].fragments = extra;
	tasks.compact = bk_timer_new(loop, NULL, NULL);
	releases = 0;
	is_chosen = choose_logs(&store, &config, old);
	bk_timer_free(tasks.compact);
	return (is_chosen && config.nold > 1 ? old[config.nold - 1] : 0);
}

int
main(void)
{
	struct bk_loop *loop = bk_loop_new();

	tap_case("many small entry logs are merged in their order");
	is_int(newest_chosen(loop, 8 * MIB, 0), COMPACT_LOGS,
	    "the oldest logs are chosen");
	is_int(releases, 0, "the ballast file is kept");

	tap_case("an oversized old entry log does not block compaction");
	is_int(newest_chosen(loop, 8 * MIB, 2 * TARGET_MAX), COMPACT_LOGS + 1,
	    "the next logs are merged");
	is_int(newest_chosen(loop, 0, 2 * TARGET_MAX), COMPACT_LOGS + 1,
	    "they are merged even if no log has dead bytes");

	tap_case("on a nearly full disk, the log with most garbage goes first");
	is_tight = true;
	is_int(newest_chosen(loop, 8 * MIB, 0), NLOGS,
	    "the log with dead bytes does not wait for older logs");
	bk_loop_free(loop);
	return (tap_done());
}
