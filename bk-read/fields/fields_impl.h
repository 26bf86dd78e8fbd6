/* fields_impl.h - the state and the helpers that the sources of fields share. */
#ifndef READ_FIELDS_IMPL_H
#define READ_FIELDS_IMPL_H

#include "base/xalloc.h"
#include "bk-read/fields/access_line.h"
#include "bk-read/fields/fields.h"
#include "bk-read/fields/span.h"
#include "bk-read/journal/short.h"
#include "bk-read/match/envelope.h"
#include "bk-read/match/expression.h"
#include "format/json_scan.h"

/* Where in a line a value was found. The highest rank wins, and within it the last
 * value. */
enum rank {
	RANK_NONE,
	RANK_OBJECT, /* A JSON object that follows "=" or does not end the line. */
	RANK_INNER_PAIR, /* A pair in single quotes or brackets, or after an object's flaw. */
	RANK_PAIR,
	RANK_ACCESS,
	RANK_FINAL_OBJECT,
};

/* How a value is written. */
enum spelling {
	SPELLING_PLAIN,
	SPELLING_ACCESS, /* It may have the escapes of a web server. */
	SPELLING_LOGFMT, /* It was quoted, and may have escapes. */
	SPELLING_JSON,
};

struct key {
	const char *text;
	struct bk_bytes name; /* The same text. */
	size_t head_len;      /* The length of the name before its first dot. */
	/* The field of an access log with this name, or else ACCESS_FIELDS. */
	enum access_field access;
	bool is_group;

	/* The best value so far in the current line. */
	enum rank rank;
	enum spelling spelling;
	struct bk_bytes raw;
	/* The last member of the current object with this name, and the last one whose name is
	 * the key's part before its first dot. */
	struct bk_bytes member, parent;
	/* The name of some member is a longer prefix of the key, as a.b is of a.b.c. */
	bool has_other_parent;

	/* The results of fields_next_member() and fields_unread_line(). */
	struct bk_json_scan array;
	bool is_journal_list;
	struct bk_bytes unread_line;
	struct bk_buf decoded, without_colours;
};

/* An object that json_object_scan() has read. */
struct object {
	struct bk_bytes text; /* It extends to the end of the line. */
	struct bk_json_scan scan;
};

constexpr size_t SCANNED_MEMBERS = 32;

/* The last scan of json_object_scan(). */
struct scanned {
	/* Whether a key of this parser or of a follower begins with this byte. */
	bool initials[UINT8_MAX + 1];
	struct object object;
	/* It is of the current entry, and `members` has all members with such a key. */
	bool is_complete;
	struct bk_json_member members[SCANNED_MEMBERS];
	size_t n;
};

constexpr size_t KNOWN_OBJECTS = 8;
constexpr size_t KNOWN_MEMBERS = 16;

/* The first members of an object in which a key has been looked up. */
struct known_object {
	struct bk_bytes text;
	struct bk_json_member members[KNOWN_MEMBERS];
	size_t n;
	struct bk_json_scan rest; /* It continues after those members. */
};

struct fields {
	const struct field_options *o;
	struct key *keys;
	struct bk_bytes *values;
	size_t n, missing;
	/* Whether a key begins with this byte. This lets a scan skip most names quickly. */
	bool initials[UINT8_MAX + 1];
	/* One for each --grep if a key is a group, and otherwise none. */
	struct expression *expressions;
	size_t nexpressions;
	struct envelope envelope;
	struct bk_bytes line; /* The line that is being read. */
	/* The text between the first flaw and here has been searched for members. */
	const uint8_t *noted_end;
	unsigned wanted_access; /* See access_line_split(). */
	bool wants_priority;
	/* The space for decoded names, a member of an array, and the journal's MESSAGE. */
	struct bk_buf member_name, pair_name, member, message, plain_message;
	struct short_format short_format;
	const char *failure; /* Why an expression could not search the entry. */
	fields_key_fn *watcher;
	/* Unless it is NULL, it gets each object's text and the key of its pair, or none. */
	void (*object_watcher)(void *arg, struct bk_bytes object,
	    struct bk_bytes pair);
	void *watcher_arg;
	/* The leader's scan, and whether it is of the current entry. */
	const struct scanned *leader;
	bool has_leader_scanned;
	struct scanned scanned;
	/* The last objects of the `nknown` in the current line. */
	struct known_object known[KNOWN_OBJECTS];
	size_t nknown;
};

/* Compiles the expressions of --grep, and keeps those in which a key names a group. */
void groups_compile(struct fields *f);
/* Sets the keys that are groups. `text` is the payload without its envelope. */
void groups_read(struct fields *f, struct bk_bytes text,
    struct bk_bytes payload);

/* Returns whether a brace is followed by a quoted key and a colon. */
bool json_begins_object(const uint8_t *brace, const uint8_t *end);
/* Reads the members of the object with which `text` begins. The result is valid until the next
 * scan. */
const struct object *json_object_scan(struct fields *f, struct bk_bytes text);
/* Offers the members of the object that was scanned last. Unless `pair` is empty, the object
 * is the value of that key, and PAIR.name is offered too. */
void json_object_offer(struct fields *f, const struct object *o, enum rank rank,
    struct bk_bytes pair);
/* Notes that the line has a member with this name outside the JSON that could be read. */
void json_note_stray_member(struct fields *f, struct bk_bytes name);
/* Returns the value of a member, as JSON, or NULL data. */
struct bk_bytes json_member(struct fields *f, struct bk_bytes object,
    struct bk_bytes name);

/* Offers the pairs and objects of f->line that begin before `limit`. */
void pairs_read(struct fields *f, const uint8_t *limit);

/* Returns the text without escapes. It is in `space` if it had any. */
static inline struct bk_bytes
unescape(struct bk_bytes text, struct bk_buf *space)
{
	uint8_t *out;

	if (memchr(text.data, '\\', text.len) == NULL)
		return (text);
	out = xbuf_reserve(space, text.len + 1);
	return ((struct bk_bytes){out, bk_json_unescape(text, out)});
}

static inline void
set_value(struct fields *f, size_t i, struct bk_bytes value)
{
	f->missing -= f->values[i].data == NULL;
	f->values[i] = value;
}

static inline void
offer(struct key *k, enum rank rank, enum spelling spelling,
    struct bk_bytes raw)
{
	if (rank >= k->rank) {
		k->rank = rank;
		k->spelling = spelling;
		k->raw = raw;
	}
}

static inline bool
may_be_wanted(const struct fields *f, struct bk_bytes name)
{
	return (name.len == 0 || f->initials[*name.data]);
}

static inline void
watch(const struct fields *f, struct bk_bytes name)
{
	if (f->watcher != NULL)
		f->watcher(f->watcher_arg, name);
}

#endif
