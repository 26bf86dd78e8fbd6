/* origin.c - finds, checks and encodes the origin of a log. */
#include "bk-add/bk-ship/content/origin.h"

#include "base/file/path.h"
#include "base/xalloc.h"
#include "client/name/shipper_state.h"

#include <bsd/string.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

/* The value is FIELDS hexadecimal numbers, each followed by a space, and then the path. The
 * numbers are 0, and the other members of struct origin in their order. Only a pattern sets
 * `is_created`, and only a named file has `settings`, so these two share a number.
 *
 * Retention copies every key with this prefix to a placeholder. Other writers drop the key,
 * because its value, which starts with 0, is not a position. */
#define ORIGIN_KEY BK_FILE_KEY_PREFIX "origin"
#define FIXED_FIELDS 5
#define FIELDS (FIXED_FIELDS + ORIGIN_DEPTH)

static void
cut_last_component(char path[PATH_MAX])
{
	char *slash = strrchr(path, '/');

	if (slash == NULL)
		(void)strlcpy(path, ".", PATH_MAX);
	else
		slash[slash == path] = '\0';
}

/* The number of a device may change with a reboot, so prefer the birth time. */
static uint64_t
identity(const struct file_info *info)
{
	uint8_t data[16];

	bk_be64_put(data, info->inode);
	bk_be64_put(data + 8,
	    info->birth != 0 ? (uint64_t)info->birth : info->device);
	return (mark_hash((struct bk_bytes){data, sizeof(data)}, NULL) | 1);
}

uint64_t
origin_owner(const char *pattern)
{
	char key[POSITION_KEY_SIZE];

	position_key(pattern, key);
	return (mark_hash(bk_text_bytes(key), NULL));
}

uint64_t
origin_place(const char *path)
{
	char directory[PATH_MAX];
	struct file_info info;

	(void)strlcpy(directory, path, sizeof(directory));
	cut_last_component(directory);
	if (fs_stat(directory, FS_DIRECTORY, &info) != 0 || info.birth == 0)
		return (0);
	return (identity(&info) +
	    2 * mark_hash(bk_text_bytes(bk_base_name(path)), NULL));
}

void
origin_locate(struct origin *o, const char *pattern, const char *path)
{
	const char *variable = pattern + strcspn(pattern, "*?[");
	char directory[PATH_MAX];
	struct file_info info;
	uint64_t device = 0;

	o->owner = origin_owner(pattern);
	o->place = origin_place(path);
	(void)strlcpy(o->path, path, sizeof(o->path));
	(void)strlcpy(directory, path, sizeof(directory));
	memset(o->directories, 0, sizeof(o->directories));
	for (size_t i = 0; i < ORIGIN_DEPTH; i++) {
		cut_last_component(directory);
		if (fs_stat(directory, FS_DIRECTORY, &info) != 0 ||
		    (i > 0 && info.device != device))
			break;
		device = info.device;
		o->directories[i] = identity(&info);
		if ((variable = strchr(variable, '/')) == NULL)
			break;
		variable += strspn(variable, "/");
	}
}

/* The innermost directory that still exists must be the one that contained the file. */
bool
origin_is_gone(const struct origin *o, char directory[PATH_MAX])
{
	char path[PATH_MAX];
	struct file_info info;

	(void)strlcpy(directory, o->path, PATH_MAX);
	cut_last_component(directory);
	(void)strlcpy(path, o->path, sizeof(path));
	for (size_t i = 0; i < ORIGIN_DEPTH; i++) {
		if (fs_stat(path, FS_NOT_LINK, &info) == 0 || errno != ENOENT)
			break;
		cut_last_component(path);
		if (fs_stat(path, FS_DIRECTORY, &info) == 0)
			return (identity(&info) == o->directories[i]);
	}
	return (false);
}

bool
origin_get(const struct bk_ledger_meta *m, struct origin *o)
{
	const struct bk_custom *c =
	    m != NULL ? bk_ledger_meta_custom(m, ORIGIN_KEY) : NULL;
	char text[FIELDS * 17 + PATH_MAX] = "", *at = text;
	uint64_t v[FIELDS];

	*o = (struct origin){0};
	if (c == NULL || c->len == 0 || c->len >= sizeof(text))
		return (false);
	memcpy(text, c->value, c->len);
	for (size_t i = 0; i < FIELDS; i++) {
		v[i] = strtoull(at, &at, 16);
		if (*at++ != ' ' || v[0] != 0)
			return (false);
	}
	*o = (struct origin){.owner = v[1],
	    .is_created = v[2] == 1,
	    .settings = v[2] == 1 ? 0 : v[2],
	    .place = v[3],
	    .moves = v[4]};
	memcpy(o->directories, v + FIXED_FIELDS, sizeof(o->directories));
	(void)strlcpy(o->path, at, sizeof(o->path));
	return (true);
}

enum bk_status
origin_set(struct bk_ledger_meta *m, const struct origin *o)
{
	uint64_t v[FIELDS] = {0, o->owner, o->is_created ? 1 : o->settings,
	    o->place, o->moves};
	struct bk_buf text = {0};
	int failed;

	memcpy(v + FIXED_FIELDS, o->directories, sizeof(o->directories));
	for (size_t i = 0; i < FIELDS; i++)
		xbuf_printf(&text, "%" PRIx64 " ", v[i]);
	xbuf_printf(&text, "%s", o->path);
	failed = bk_ledger_meta_set_custom(m, ORIGIN_KEY, bk_buf_head(&text),
	    bk_buf_len(&text));
	bk_buf_fini(&text);
	return (failed == 0 ? BK_OK : BK_ENOMEM);
}
