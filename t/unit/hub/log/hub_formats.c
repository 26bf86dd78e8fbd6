/*
 * hub_formats.c - checks that t/upgrade, the upgrade test's data, has a sample
 * of each format that the hub writes to a shard's log.
 */
#include "hub-relay/delays/codec.h"
#include "hub-relay/persistence/copy_table.h"
#include "hub-relay/persistence/packed_entry.h"
#include "hub-relay/region/repl_backlog.h"
#include "hub-relay/region/repl_state.h"
#include "hub-relay/subscriptions/job_record.h"
#include "hub-relay/subscriptions/retention.h"
#include "t/lib/fixtures/formats.h"
#include "t/lib/fixtures/hub_indexed_log.h"

#include <bsd/string.h>

static int
put_into(void *arg, const struct record *r)
{
	record_put(r, arg);
	return (0);
}

/* Encode one record of each type that concerns topics. */
static void
records(void)
{
	struct record r = {.topic = 5,
	    .id = 6,
	    .name = bk_text_bytes("name"),
	    .body = bk_text_bytes("body"),
	    .producer = 7,
	    .number = 8,
	    .time_ms = 9,
	    .keep_age_ms = 10,
	    .keep_bytes = 11,
	    .keep_count = 12,
	    .tries = 2,
	    .open = true};
	uint8_t head[ENTRY_HEAD];
	struct bk_buf b;
	int status;

	bk_buf_init(&b);
	entry_head(head, REC_KEEP, 13);
	status = bk_buf_put(&b, head, sizeof(head));
	for (int type = REC_TOPIC; type <= REC_KEEP && status == 0; type++) {
		r.type = (enum record_type)type;
		record_put(&r, &b);
	}
	format_put("records of a shard", status, &b);
}

static void
pattern(void)
{
	uint8_t head[ENTRY_HEAD];
	struct bk_buf b;

	bk_buf_init(&b);
	entry_head(head, 1, 2);
	head[0] = ENTRY_VERSION_PATTERNS;
	if (bk_buf_put(&b, head, sizeof(head)) == -1)
		errx(1, "cannot encode an entry header");
	record_put(&(struct record){.type = REC_PATTERN,
		       .id = 1,
		       .name = bk_text_bytes("name"),
		       .body = bk_text_bytes("body")},
	    &b);
	format_put("pattern of a shard", 0, &b);
}

static void
packed(void)
{
	const struct message_run run = {.n = 2,
	    .unpacked = 100,
	    .bodies = {bk_text_bytes("one"), bk_text_bytes("second")}};
	struct bk_buf b = {0};

	format_put("run of messages", message_run_put(&run, &b) > 0 ? 0 : -1,
	    &b);
}

static void
jobs(void)
{
	const struct job held = {.id = 3,
	    .state = JOB_HELD,
	    .started = true,
	    .suspect = true,
	    .holder = 4,
	    .since = 5,
	    .tries = 6,
	    .deliveries = 7,
	    .failed_in = 8,
	    .due_ms = 9};
	const struct job alone = {.id = 10, .alone = true, .orphaned = true};
	const struct job done = {.id = 11, .state = JOB_DONE};
	struct bk_buf b;

	bk_buf_init(&b);
	job_record_put_head(&(struct job_record_head){1, 2}, &b);
	job_record_put(&held, 2, &b);
	job_record_put(&alone, 2, &b);
	job_record_put(&done, 2, &b);
	format_put("jobs of a subscription", 0, &b);
}

static void
region(void)
{
	struct region_state f = {.name = "east",
	    .from = {1, 2},
	    .term = 3,
	    .owner = 4,
	    .confirmed = {5, 6},
	    .behind_ms = 7};
	struct bk_buf b, body;

	bk_buf_init(&b);
	bk_buf_init(&body);
	region_renew(&f, bk_text_bytes("0123456789abcdef0123456789abcdef"));
	f.newest_ms = 8;
	f.former_ms = 9;
	region_record(&f, 10, 11);
	if (bk_buf_put_u64(&b, f.id) == -1)
		errx(1, "a region");
	format_put("another region",
	    region_save(&f, &body, put_into, &b) == 0 ?
		region_save_vector(&f, &body, put_into, &b) :
		-1,
	    &b);
	bk_buf_fini(&body);
	free(f.last);
}

static void
region_backlog(void)
{
	struct repl_backlog backlog = {0};
	struct bk_buf b = {0}, body = {0};

	repl_backlog_add(&backlog, (struct bk_shard_position){1, 2},
	    (struct link_backlog){3, 4, 5});
	repl_backlog_appended(&backlog, (struct unstored_run){6, 7, 8});
	repl_backlog_save(&backlog, &body);
	record_put(&(struct record){.type = REC_BACKLOG,
		       .body = bk_buf_content(&body)},
	    &b);
	format_put("backlog of another region", 0, &b);
	bk_buf_fini(&body);
	repl_backlog_fini(&backlog);
}

/* Create a topic with a policy, a subscription, a producer and an indexed
 * message. */
static void
fill(struct indexed_log *s, struct retention *retention)
{
	uint32_t t;

	topics_raise_floor(s->topics, 42);
	t = topics_add(s->topics, bk_text_bytes("news"), 300);
	topics_set_policy(s->topics, t, &(struct retention_policy){1, 2, 3});
	if (topics_sub_add(s->topics, t, bk_text_bytes("me"), 200,
		bk_text_bytes("prefs")) == NULL)
		errx(1, "a topic");
	producers_record(s->producers, t, 9, 1, 300, 5000);
	retention_record(retention, t, 300, 5000, 10);
	index_add(s->index, t, 299, (struct bk_shard_position){1, 2}, 10);
}

static void
index_and_snapshot(void)
{
	struct sim_cluster *c = sim_cluster_new(1, 3);
	struct indexed_log *s = sim_checked(calloc(1, sizeof(*s)));
	struct retention *retention;
	struct bk_buf b, extra;

	bk_buf_init(&b);
	bk_buf_init(&extra);
	if (indexed_log_open(s, c, "a") != BK_OK)
		errx(1, "a shard");
	retention = sim_checked(retention_new(s->topics));
	fill(s, retention);
	index_put(s->index, &b);
	format_put("index of a shard's log", 0, &b);
	retention_save(retention, &extra);
	index_save(s->index, &extra);
	format_put("snapshot of a shard",
	    snapshot_write(&(struct snapshot){s->topics, s->producers,
			       {bk_buf_head(&extra), bk_buf_len(&extra)}},
		put_into, &b),
	    &b);
	topics_skip(s->topics, 0, (struct bk_id_range){210, 290});
	format_put("snapshot with skipped ids",
	    snapshot_write(&(struct snapshot){s->topics, s->producers,
			       {NULL, 0}},
		put_into, &b),
	    &b);
	bk_buf_fini(&extra);
	retention_free(retention);
	indexed_log_drop(s);
	free(s);
	sim_cluster_free(c);
}

static void
copy(void)
{
	struct bk_shard_position positions[] = {{1, 2}, {3, 4}};
	struct copy_table table = {positions, 2};
	struct bk_buf b;

	bk_buf_init(&b);
	copy_table_encode(&table, &b);
	format_put("copy of a shard's ledgers", 0, &b);
	format_put("lost entry in a copy", bk_buf_put(&b, "", COPY_LOST_SIZE),
	    &b);
}

static void
delays(void)
{
	const struct bk_hub_message m = {.body = bk_text_bytes("body"),
	    .header = bk_text_bytes("header")};
	struct record r = {.topic = 1,
	    .id = 2,
	    .producer = 3,
	    .number = 4,
	    .time_ms = 5};
	struct delayed d = {.due_ms = 900,
	    .topic = 6,
	    .size = 7,
	    .is_dated = true};
	struct bk_buf body = {0}, b = {0};
	struct delays t = {0};
	int status = 0;

	delay_body_put((struct bk_hub_due){BK_DUE_AT, 8}, &m, &body);
	r.body = bk_buf_content(&body);
	for (r.type = REC_DELAY; r.type <= REC_CANCEL; r.type++)
		record_put(&r, &b);
	for (d.id = 10; d.id < 14; d.id++) {
		d.due_ms -= d.id == 12;
		status |= delays_add(&t, &d);
	}
	delays_place(&t, 12, (struct bk_shard_position){14, 15});
	delays_save(&t, 16, &b);
	format_put("delayed messages", status, &b);
	delays_fini(&t);
	bk_buf_fini(&body);
}

int
main(int argc, char **argv)
{
	formats_begin(argc, argv);
	records();
	pattern();
	packed();
	jobs();
	region();
	region_backlog();
	index_and_snapshot();
	copy();
	delays();
	return (formats_end());
}
