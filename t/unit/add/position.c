/*
 * position.c - tests that bk-ship trusts no damaged position of a file, and that
 * it keeps the positions of many files.
 *
 * The test includes the source, because it calls static functions.
 */
#include "bk-add/writer/position/position.c"
#include "bk-add/writer/position/continue.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"

#include <err.h>

#define KEY BK_FILE_KEY_PREFIX "source"
#define OFFSET 1000

static void
set_key(struct bk_ledger_meta *m, const char *key, struct bk_bytes value)
{
	if (bk_ledger_meta_set_custom(m, key, value.data, value.len) != 0)
		err(1, "metadata");
}

/* Describe a ledger with two lines of 10 bytes from the file KEY. */
static void
ledger_init(struct bk_ledger_meta *m, struct fields *f)
{
	static const struct position p = {.n = 1,
	    .generations = {{.offset = OFFSET, .delim_len = 1, .key_id = -1}}};

	bk_ledger_meta_init(m);
	m->state = BK_LEDGER_CLOSED;
	m->last_entry = 1;
	m->length = 20;
	if (position_set_source(m, KEY, "", &p) != BK_OK)
		err(1, "metadata");
	encode(&p, f);
}

static void
set_fields(struct bk_ledger_meta *m, const char *key, const struct fields *f)
{
	char text[TEXT_MAX];

	set_key(m, key, print_fields(f, text));
}

/* Check that the position is refused, and is not carried to the next ledger. */
static void
is_refused(struct bk_ledger_meta *m, const struct fields *f,
    enum bk_status status, const char *what)
{
	struct bk_ledger_meta next;
	struct position p;

	set_fields(m, KEY, f);
	is_int(position_get(m, KEY, &p), status, "%s is refused", what);
	bk_ledger_meta_init(&next);
	is_int(position_carry(m, &next), BK_OK, "%s stops no writer", what);
	is_int(next.ncustom, 0, "%s is not carried", what);
	bk_ledger_meta_fini(&next);
	bk_ledger_meta_fini(m);
}

static void
test_damaged(void)
{
	struct bk_ledger_meta m;
	struct progress start;
	struct position p;
	struct fields f;

	tap_case("a damaged position is refused");
	ledger_init(&m, &f);
	is_int(position_get(&m, KEY, &p), BK_OK, "an intact one is accepted");
	is_int(p.generations[0].offset, OFFSET + 21, "it is after both lines");
	bk_ledger_meta_fini(&m);
	for (size_t n = f.n; n-- > 0;) {
		ledger_init(&m, &f);
		f.n = n;
		set_fields(&m, KEY, &f);
		ok(!position_get_start(&m, &start), "%zu fields give no start",
		    n);
		is_refused(&m, &f, BK_EBADMETA, "a truncated position");
	}
	ledger_init(&m, &f);
	f.v[BK_POSITION_DELIM] = 0;
	is_refused(&m, &f, BK_EBADMETA, "an empty delimiter");
	ledger_init(&m, &f);
	m.length = INT64_MAX;
	is_refused(&m, &f, BK_EBADMETA, "an overflowing offset");
}

static void
test_newer(void)
{
	struct bk_ledger_meta m, next;
	struct position p;
	struct fields f;

	tap_case("a position of a newer format is neither used nor expired");
	ledger_init(&m, &f);
	f.v[BK_POSITION_FORMAT] = BK_POSITION_VERSION + 1;
	set_fields(&m, KEY, &f);
	is_int(position_get(&m, KEY, &p), BK_ENEWER, "bk-ship refuses it");
	bk_ledger_meta_init(&next);
	is_int(bk_shipper_state_carry(NULL, 0, &m, &next), BK_ENEWER,
	    "retention refuses it");
	bk_ledger_meta_fini(&next);
	bk_ledger_meta_fini(&m);
}

static const char *
file_key(int i)
{
	static char key[POSITION_KEY_SIZE];

	(void)snprintf(key, sizeof(key), BK_FILE_KEY_PREFIX "%d", i);
	return (key);
}

/* Carry the positions of `n` files to `next`. File i has the offset and the
 * modification time i, and generations with incompressible ids. */
static void
carry_many(int n, size_t generations, struct bk_ledger_meta *next)
{
	struct position p = {.n = generations};
	struct bk_ledger_meta m;
	struct fields f;
	uint64_t x = 1;

	bk_ledger_meta_init(next);
	for (int i = 0; i < n; i++) {
		for (size_t g = 0; g < p.n; g++) {
			x = x * UINT64_C(6364136223846793005) + 1;
			p.generations[g] = (struct progress){.id = x,
			    .inode = x * x,
			    .head.hash = x * x * x,
			    .mtime = i,
			    .offset = i,
			    .delim_len = 1};
		}
		encode(&p, &f);
		set_fields(next, file_key(i), &f);
		if (next->ncustom < BK_CUSTOM_MAX && i < n - 1)
			continue;
		m = *next;
		bk_ledger_meta_init(next);
		is_int(position_carry(&m, next), BK_OK, "%d are carried",
		    i + 1);
		bk_ledger_meta_fini(&m);
	}
}

static int64_t
offset_of(const struct bk_ledger_meta *m, const char *key)
{
	struct position p;

	return (
	    position_get(m, key, &p) == BK_OK ? p.generations[0].offset : -1);
}

static void
test_packed(void)
{
	uint8_t packed[4096];
	const struct bk_custom *c;
	struct bk_ledger_meta m;
	struct position p;
	size_t len;

	tap_case("a renamed file takes its position out of the packed ones");
	carry_many(KEYS_MAX + 3, 1, &m);
	is_int(position_get(&m, file_key(1), &p), BK_OK,
	    "the position is found");
	is_int(position_set_source(&m, KEY, file_key(1), &p), BK_OK,
	    "it gets another key");
	is_int(offset_of(&m, KEY), 1, "the new key has it");
	for (int i = 0; i < KEYS_MAX + 3; i++)
		is_int(offset_of(&m, file_key(i)), i == 1 ? -1 : i,
		    "only the old key is removed");

	tap_case("truncated packed positions are not taken for absent ones");
	c = bk_ledger_meta_custom(&m, BK_POSITIONS_KEY);
	if (c == NULL || (len = c->len) > sizeof(packed))
		errx(1, "unexpected packed positions");
	memcpy(packed, c->value, len);
	while (len-- > 1) {
		set_key(&m, BK_POSITIONS_KEY, (struct bk_bytes){packed, len});
		is_int(position_get(&m, file_key(0), &p), BK_EBADMETA,
		    "%zu bytes are refused", len);
	}
	bk_ledger_meta_fini(&m);
}

static void
count_warning(void *count, enum bk_severity severity, const char *line)
{
	*(int *)count +=
	    severity == BK_LOG_WARNING && strstr(line, "too many") != NULL;
}

static void
test_too_many(void)
{
	enum { FILES = 1000 };
	struct bk_ledger_meta m;
	int warnings = 0;

	tap_case(
	    "of too many positions the oldest are dropped, with a warning");
	bk_log_to(count_warning, &warnings);
	carry_many(FILES, POSITION_GENERATIONS, &m);
	bk_log_to(NULL, NULL);
	ok(warnings > 0, "there is a warning");
	is_int(offset_of(&m, file_key(0)), -1, "the oldest is dropped");
	is_int(offset_of(&m, file_key(FILES / 2)), FILES / 2, "others stay");
	is_int(offset_of(&m, file_key(FILES - 1)), FILES - 1,
	    "so does the newest");
	bk_ledger_meta_fini(&m);
}

static void
test_key(void)
{
	char dir[PATH_MAX], plain[POSITION_KEY_SIZE], other[POSITION_KEY_SIZE];

	tap_case("the key of a file depends on its directory, but not on ./");
	test_dir_make(dir, sizeof(dir));
	if (chdir(dir) == -1)
		err(1, "%s", dir);
	position_key("log", plain);
	position_key("././log", other);
	is_str(other, plain, "./ is ignored");
	test_dir_remove(dir);
	position_key("log", other);
	ok(strcmp(other, plain) != 0, "a removed directory gives another key");
}

static void
test_version_1(void)
{
	struct bk_ledger_meta m;
	struct position p;

	tap_case("a position of version 1 continues, with its rotated file");
	bk_ledger_meta_init(&m);
	set_key(&m, KEY,
	    bk_text_bytes("1 7 12 5000 1000 0 1 -1 10 10 3 1000 10 4 11 600"));
	is_int(position_get(&m, KEY, &p), BK_OK, "it is accepted");
	ok(p.n == 2 && p.current == 1, "it has two generations");
	ok(p.generations[0].inode == 11 && p.generations[0].offset == 600 &&
		p.generations[0].rotated,
	    "the first is the rotated file");
	ok(p.generations[1].inode == 12 && p.generations[1].offset == OFFSET,
	    "the second is the current file");
	bk_ledger_meta_fini(&m);
}

static void
test_ledger_end(void)
{
	struct bk_ledger_meta m, next;
	struct position p;
	struct fields f;

	tap_case("the next ledger gets the position after the stored lines");
	ledger_init(&m, &f);
	bk_ledger_meta_init(&next);
	is_int(position_carry(&m, &next), BK_OK, "the position is carried");
	next.last_entry = 1;
	next.length = 20;
	is_int(position_get(&next, KEY, &p), BK_OK, "it is found");
	is_int(p.generations[0].offset, OFFSET + 21,
	    "only the file's own lines have moved it");
	bk_ledger_meta_fini(&next);

	tap_case("a ledger of unknown length does not move the position");
	m.length = 0;
	set_key(&m, BK_LOST_END_KEY, bk_text_bytes("1"));
	is_int(position_get(&m, KEY, &p), BK_OK, "the position is found");
	is_int(p.generations[0].offset, OFFSET, "it is at the ledger's start");
	ok(p.repeats_ledger, "the repetition will be reported");
	bk_ledger_meta_fini(&m);
}

/* Return whether the ledger of ledger_init() may take the lines of a file from `g` on. */
static bool
continues_at(const char *key, struct progress g)
{
	struct position p = {.n = 1, .generations = {g}};
	struct bk_ledger_meta parked, next;
	struct fields f;
	bool result;

	ledger_init(&parked, &f);
	bk_ledger_meta_init(&next);
	p.generations[0].delim_len = 1;
	p.generations[0].key_id = -1;
	if (key != NULL && position_set_source(&next, key, "", &p) != BK_OK)
		err(1, "metadata");
	if ((result = position_continue(&parked, &next)))
		ok(position_get_start(&next, &g) && g.offset == OFFSET,
		    "the ledger keeps its start");
	bk_ledger_meta_fini(&parked);
	bk_ledger_meta_fini(&next);
	return (result);
}

static void
test_continue(void)
{
	const int64_t end = OFFSET + 22;

	tap_case("a parked ledger takes only the lines that follow its own");
	ok(continues_at(KEY, (struct progress){.offset = end}),
	    "the next line continues it");
	ok(!continues_at(KEY, (struct progress){.offset = end + 1}),
	    "a gap needs a new ledger");
	ok(!continues_at(KEY, (struct progress){.offset = end, .id = 1}),
	    "another generation needs one");
	ok(!continues_at(KEY "2", (struct progress){.offset = end}),
	    "another file needs one");
	ok(!continues_at(NULL, (struct progress){0}), "a pipe needs one");
}

static bool
selects_all(const char *key)
{
	return (*key != '\0');
}

static void
test_prune(void)
{
	struct position p = {.n = 2,
	    .generations = {{.id = 1, .delim_len = 1},
		{.id = 2, .delim_len = 1}}};
	struct bk_ledger_meta m, next;

	tap_case("a record is pruned only if the next ledger repeats it");
	bk_ledger_meta_init(&m);
	bk_ledger_meta_init(&next);
	m.last_entry = next.last_entry = -1;
	if (position_set(&m, KEY "2", &p) != BK_OK ||
	    position_set_source(&m, KEY, "", &p) != BK_OK)
		err(1, "metadata");
	p.generations[1].id++;
	if (position_set_source(&next, KEY, "", &p) != BK_OK)
		err(1, "metadata");
	ok(!position_prune(&m, &next, selects_all), "the only records stay");
	if (position_set(&next, KEY "2", &p) != BK_OK)
		err(1, "metadata");
	ok(position_prune(&m, &next, selects_all), "a repeated one is removed");
	bk_ledger_meta_fini(&m);
	bk_ledger_meta_fini(&next);
}

int
main(void)
{
	test_ledger_end();
	test_continue();
	test_prune();
	test_damaged();
	test_newer();
	test_version_1();
	test_packed();
	test_too_many();
	test_key();
	return (tap_done());
}
