/* admitted_store.c - keeps the list of admitted keys in the metadata and in files. */
#include "meta/admission/admitted.h"

#include "base/file/dir.h"
#include "base/log/log.h"
#include "base/text/text.h"
#include "meta/codec/lines.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_MAX_BYTES (16 * BK_NODE_MAX)
#define ORIGIN_KIND "bk-admitted-origin"
#define ORIGIN_SUFFIX ".origin"

/* The texts of the two nodes. */
struct texts {
	struct bk_buf list, grants;
};

/* Add the grants to l, whose node had the stat `list`. They are always written together with
 * the list, so BK_EVERSION is returned if that has changed meanwhile. */
static enum bk_status
read_grants(const struct bk_tree *t, const struct bk_node_stat *list,
    struct bk_admitted *l)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node grants, again = {};
	enum bk_status status;

	bk_tree_path(t, path, BK_GRANTS_PATH);
	if ((status = bk_tree_get(t, path, &grants)) == BK_ENONODE)
		return (BK_OK);
	bk_tree_path(t, path, BK_ADMITTED_PATH);
	if (status == BK_OK &&
	    grants.stat.modified_zxid > list->modified_zxid &&
	    (status = bk_tree_get(t, path, &again)) == BK_OK &&
	    again.stat.modified_zxid != list->modified_zxid)
		status = BK_EVERSION;
	/* Older grants belong to a list that was deleted. */
	if (status == BK_OK && grants.stat.modified_zxid >= list->created_zxid)
		status = bk_grants_decode(grants.data, l);
	bk_node_fini(&grants);
	bk_node_fini(&again);
	return (status);
}

enum bk_status
bk_admitted_read(const struct bk_tree *t, struct bk_admitted *l)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;

	*l = (struct bk_admitted){0};
	bk_tree_path(t, path, BK_ADMITTED_PATH);
	do {
		if ((status = bk_tree_get(t, path, &node)) == BK_OK &&
		    (status = bk_admitted_decode(node.data, l)) == BK_OK &&
		    (status = read_grants(t, &node.stat, l)) != BK_OK)
			bk_admitted_fini(l);
		l->version = node.stat.version;
		l->created_ms = node.stat.created_ms;
		bk_node_fini(&node);
	} while (status == BK_EVERSION);
	return (status);
}

static enum bk_status
encode(const struct bk_admitted *l, struct texts *out)
{
	enum bk_status status = bk_admitted_encode(l, &out->list);

	return (status == BK_OK ? bk_grants_encode(l, &out->grants) : status);
}

static bool
differ(const struct bk_buf *a, const struct bk_buf *b)
{
	return (!bk_bytes_equal(bk_buf_content(a), bk_buf_content(b)));
}

/* Write the list and the grants in one transaction. The list's version guards both. */
static enum bk_status
write_with_grants(const struct bk_tree *t, const struct bk_meta_op *list,
    struct bk_bytes grants)
{
	char path[BK_PATH_MAX + 1];
	struct bk_meta_op ops[] = {*list,
	    {.kind = BK_OP_SET,
		.path = path,
		.data = grants,
		.version = BK_ANY_VERSION}};
	enum bk_status status;

	/* This also creates the list's parent. An empty node has no grants. */
	bk_tree_path(t, path, BK_GRANTS_PATH);
	status = bk_tree_ensure(t, path, (struct bk_bytes){});
	return (
	    status == BK_OK ? bk_node_multi(t->meta, ops, 2, NULL) : status);
}

static enum bk_status
write_changes(const struct bk_tree *t, bool exists, struct bk_admitted *l,
    const struct texts *old, const struct texts *new)
{
	bool has_new_grants = differ(&old->grants, &new->grants);
	char path[BK_PATH_MAX + 1];
	struct bk_meta_op op = {.kind = exists ? BK_OP_SET : BK_OP_CREATE,
	    .path = path,
	    .data = bk_buf_content(&new->list),
	    .version = l->version};

	if (!has_new_grants && !differ(&old->list, &new->list))
		return (BK_OK);
	l->version += exists;
	bk_tree_path(t, path, BK_ADMITTED_PATH);
	if (has_new_grants)
		return (
		    write_with_grants(t, &op, bk_buf_content(&new->grants)));
	return (exists ? bk_node_set(t->meta, path, op.data, op.version, NULL) :
			 bk_node_create_path(t->meta, path, op.data,
			     BK_NODE_PERSISTENT, NULL));
}

static enum bk_status
try_update(const struct bk_tree *t, bk_admitted_edit *edit, void *arg,
    struct bk_admitted *l)
{
	enum bk_status status = bk_admitted_read(t, l);
	struct texts old = {}, new = {};
	bool exists = status != BK_ENONODE;

	if ((status == BK_OK || !exists) &&
	    (status = encode(l, &old)) == BK_OK &&
	    (status = edit(arg, l)) == BK_OK &&
	    (status = encode(l, &new)) == BK_OK)
		status = write_changes(t, exists, l, &old, &new);
	bk_buf_fini(&old.list);
	bk_buf_fini(&old.grants);
	bk_buf_fini(&new.list);
	bk_buf_fini(&new.grants);
	return (status);
}

enum bk_status
bk_admitted_update(const struct bk_tree *t, bk_admitted_edit *edit, void *arg,
    struct bk_admitted *l)
{
	struct bk_retry retry = {0};
	enum bk_status status;

	*l = (struct bk_admitted){0};
	do {
		bk_admitted_fini(l);
		status = try_update(t, edit, arg, l);
	} while (status == BK_EVERSION || status == BK_EEXIST ||
	    bk_tree_retry(t, &retry, &status));
	return (status);
}

enum bk_status
bk_admitted_load(const char *path, struct bk_admitted *l)
{
	enum bk_status status = BK_ESYS;
	struct bk_buf file;

	*l = (struct bk_admitted){0};
	if (bk_text_load(open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY),
		FILE_MAX_BYTES, &file) == 0) {
		status = bk_admitted_decode(bk_buf_content(&file), l);
		bk_text_unload(&file);
	} else if (errno == ENOENT) {
		return (BK_OK);
	}
	if (status != BK_OK)
		bk_log(BK_LOG_WARNING, "%s: cannot read the list of keys: %s",
		    path,
		    status == BK_ESYS ? strerror(errno) :
					bk_status_brief(status));
	return (status);
}

/* The file holds no secret, and daemons of other users must be able to read it. */
static bool
write_file(const char *path, struct bk_bytes text)
{
	FILE *f = fopen(path, "we");
	bool written;

	if (f == NULL)
		return (false);
	written = fchmod(fileno(f), 0644) == 0 &&
	    fwrite(text.data, text.len, 1, f) == 1 && fflush(f) == 0 &&
	    fsync(fileno(f)) == 0;
	return (fclose(f) == 0 && written);
}

/* Replace the file by `text` if that is complete, and free the text. */
static int
replace_file(const char *path, struct bk_buf *text, bool is_complete)
{
	char temporary[PATH_MAX + sizeof(ORIGIN_SUFFIX ".new")];
	bool saved;
	int error;

	(void)snprintf(temporary, sizeof(temporary), "%s.new", path);
	saved = is_complete && write_file(temporary, bk_buf_content(text)) &&
	    rename(temporary, path) == 0 && bk_dir_sync_parent(path) == 0;
	error = errno;
	if (!saved)
		(void)unlink(temporary);
	bk_buf_fini(text);
	errno = error;
	return (saved ? 0 : -1);
}

int
bk_admitted_save(const char *path, const struct bk_admitted *l)
{
	struct bk_buf text = {0};

	return (
	    replace_file(path, &text, bk_admitted_encode(l, &text) == BK_OK));
}

int
bk_admitted_save_origin(const char *path, const struct bk_admitted *l)
{
	char name[PATH_MAX + sizeof(ORIGIN_SUFFIX)];
	struct bk_buf text = {0};

	(void)snprintf(name, sizeof(name), "%s" ORIGIN_SUFFIX, path);
	return (replace_file(name, &text,
	    bk_buf_printf(&text,
		ORIGIN_KIND " " BK_LINES_VERSION "\nnode %" PRId64 " %" PRId32
			    " %" PRId64 "\n",
		l->created_ms, l->version, l->restores) == 0));
}

void
bk_admitted_load_origin(const char *path, struct bk_admitted *l)
{
	char name[PATH_MAX + sizeof(ORIGIN_SUFFIX)], line[80], *rest;
	struct bk_bytes text;
	struct bk_buf file;

	(void)snprintf(name, sizeof(name), "%s" ORIGIN_SUFFIX, path);
	if (bk_text_load(open(name, O_RDONLY | O_CLOEXEC | O_NOCTTY),
		FILE_MAX_BYTES, &file) == -1)
		return;
	text = bk_buf_content(&file);
	if (bk_lines_open(&text, ORIGIN_KIND) == BK_OK &&
	    (rest = bk_line_value(&text, line, sizeof(line))) != NULL) {
		l->created_ms = strtoll(rest, &rest, 10);
		l->version = (int32_t)strtol(rest, &rest, 10);
		l->restores = strtoll(rest, NULL, 10);
	}
	bk_text_unload(&file);
}

bool
bk_revoked_file(const char *peers_file, char path[PATH_MAX])
{
	const char *slash =
	    peers_file != NULL ? strrchr(peers_file, '/') : NULL;

	return (peers_file != NULL &&
	    snprintf(path, PATH_MAX, "%.*srevoked",
		slash != NULL ? (int)(slash - peers_file + 1) : 0,
		peers_file) < PATH_MAX);
}
