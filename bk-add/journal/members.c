/* members.c - splits, decodes, sorts and selects the members of a JSON object. */
#include "bk-add/journal/members.h"

#include "base/array.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* *rest always starts with the bracket or comma that precedes its first member. */
bool
members_next(struct bk_bytes *rest, struct bk_bytes *member)
{
	size_t i, depth = 0;
	bool quoted = false;

	if (rest->len <= 2)
		return (false);
	for (i = 1; i + 1 < rest->len; i++) {
		uint8_t c = rest->data[i];

		if (c == '\\' && i + 2 < rest->len)
			i++;
		else if (c == '"')
			quoted = !quoted;
		else if (!quoted && c == ',' && depth == 0)
			break;
		else if (!quoted)
			depth += (size_t)((c == '[') - (c == ']'));
	}
	*member = (struct bk_bytes){rest->data + 1, i - 1};
	*rest = (struct bk_bytes){rest->data + i, rest->len - i};
	return (true);
}

/* A quote inside a string is escaped, so no value can be mistaken for a name. */
struct bk_bytes
members_get(struct bk_bytes object, const char *name)
{
	char key[128]; /* The name of a field has at most 64 bytes. */
	size_t len = (size_t)snprintf(key, sizeof(key), "\"%.100s\":", name);
	struct bk_bytes rest = {0}, value = {0};

	if ((rest.data = memmem(object.data, object.len, key, len)) != NULL) {
		rest.data += len - 1;
		rest.len = object.len - (size_t)(rest.data - object.data);
		(void)members_next(&rest, &value);
	}
	return (value);
}

bool
members_is_list(struct bk_bytes value)
{
	return (
	    value.len > 2 && value.data[0] == '[' && !isdigit(value.data[1]));
}

/* journalctl prints a value as an array of bytes if it has a control character other
 * than a newline or a tab. */
bool
members_decode(struct bk_bytes value, char *text, size_t size)
{
	const char *from = (const char *)value.data;
	size_t n = 0;

	if (value.len < 2 || (*from != '"' && *from != '['))
		return (false);
	for (size_t i = 1; i + 1 < value.len && n < size; i++) {
		unsigned byte = *from == '[' ? 0 : value.data[i];

		if (*from == '[') {
			for (; i < value.len && isdigit(value.data[i]); i++)
				byte = 10 * byte + value.data[i] - '0';
		} else if (byte == '\\') {
			byte = value.data[++i];
			byte = byte == 'n' ? '\n' : byte == 't' ? '\t' : byte;
		}
		text[n++] = (char)byte;
	}
	if (n == size)
		return (false);
	text[n] = '\0';
	return (strlen(text) == n);
}

static int
compare_members(const void *left, const void *right)
{
	const struct bk_bytes *a = left, *b = right;

	return (memcmp(a->data, b->data, MIN(a->len, b->len)));
}

bool
members_sort(uint8_t *object, size_t len)
{
	uint8_t *copy = malloc(len), *to = object + 1;
	struct bk_bytes rest = {copy, len}, member, *members = NULL;
	size_t n = 0;
	bool failed = false;

	if (copy == NULL)
		return (false);
	memcpy(copy, object, len);
	while (members_next(&rest, &member) &&
	    !(failed = BK_ARRAY_GROW(members, n) == -1))
		members[n++] = member;
	if (n > 0)
		qsort(members, n, sizeof(*members), compare_members);
	for (size_t i = 0; i < n; i++) {
		to = mempcpy(to, members[i].data, members[i].len);
		*to++ = i + 1 < n ? ',' : '}';
	}
	free(members);
	free(copy);
	return (!failed);
}

static bool
is_in_list(struct bk_bytes member, const char *names)
{
	for (size_t len; *names != '\0'; names += len + (names[len] == ','))
		if ((len = strcspn(names, ",")) + 3 < member.len &&
		    memcmp(member.data + 1, names, len) == 0 &&
		    memcmp(member.data + 1 + len, "\":", 2) == 0)
			return (true);
	return (false);
}

size_t
members_select(uint8_t *object, size_t len, const struct words *fields)
{
	struct bk_bytes rest = {object, len}, member;
	size_t n = 1;

	while (members_next(&rest, &member)) {
		bool keeps = is_in_list(member, "_BOOT_ID") ||
		    (member.len > 3 && memcmp(member.data, "\"__", 3) == 0);

		for (size_t i = 0; i < fields->n; i++)
			keeps |= is_in_list(member, fields->all[i]);
		if (keeps) {
			memmove(object + n, member.data, member.len + 1);
			n += member.len + 1;
		}
	}
	object[n - 1] = '}';
	memmove(object + len - n, object, n);
	return (len - n);
}
