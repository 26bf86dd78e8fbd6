/* manifest.c - stores the records of a manifest as the entries of a batch file. */
#include "bk-ledger/backup/manifest.h"

#include "base/xalloc.h"

#include <stdlib.h>

#define END_KIND "end"

static size_t
encoded_size(const struct manifest_record *r)
{
	return (strlen(r->kind) + 1 + strlen(r->key) + 1 + sizeof(r->stamp) +
	    r->data.len);
}

static struct bk_bytes
encode(const struct manifest_record *r, uint8_t *to)
{
	uint8_t *at = mempcpy(to, r->kind, strlen(r->kind) + 1);

	at = mempcpy(at, r->key, strlen(r->key) + 1);
	bk_be32_put(at, r->stamp);
	if (r->data.len > 0)
		memcpy(at + sizeof(r->stamp), r->data.data, r->data.len);
	return ((struct bk_bytes){to, encoded_size(r)});
}

static const char *
get_text(struct bk_cursor *c)
{
	size_t len = strnlen((const char *)c->p, bk_cursor_left(c));

	return ((const char *)bk_cursor_bytes(c, len + 1).data);
}

static bool
decode(struct bk_bytes from, struct manifest_record *r)
{
	struct bk_cursor c;

	bk_cursor_init(&c, from.data, from.len);
	r->kind = get_text(&c);
	r->key = get_text(&c);
	r->stamp = bk_cursor_u32(&c);
	r->data = bk_cursor_bytes(&c, bk_cursor_left(&c));
	return (bk_cursor_done(&c));
}

enum bk_status
manifest_list_add(void *list, const struct manifest_record *r)
{
	struct manifest_list *l = list;
	struct manifest_record *copy;

	XARRAY_GROW(l->records, l->n);
	copy = xcalloc(1, sizeof(*copy) + encoded_size(r));
	(void)decode(encode(r, (uint8_t *)(copy + 1)), copy);
	l->records[l->n++] = copy;
	return (BK_OK);
}

void
manifest_list_fini(struct manifest_list *list)
{
	for (size_t i = 0; i < list->n; i++)
		free(list->records[i]);
	free(list->records);
	*list = (struct manifest_list){0};
}

void
manifest_put(struct manifest_output *out, const struct manifest_record *r)
{
	struct bk_batch_entry e = {.header = {.entry_id = out->nrecords++,
				       .lac = -1},
	    .digest = BK_BATCH_OPAQUE};
	uint8_t *bytes = xmalloc(encoded_size(r));

	e.payload = encode(r, bytes);
	batch_output_entry(&out->file, &e);
	free(bytes);
}

void
manifest_put_gap(struct manifest_output *out, const char *what,
    struct bk_bytes why)
{
	manifest_put(out, &(struct manifest_record){GAP_RECORD, what, 0, why});
}

enum bk_status
manifest_finish(struct manifest_output *out)
{
	manifest_put(out,
	    &(struct manifest_record){.kind = END_KIND, .key = "-"});
	return (batch_output_flush(&out->file));
}

enum bk_status
manifest_commit(struct manifest_output *out, const char *path)
{
	enum bk_status status = directory_sync(out->file.dir, LEDGERS_DIR);

	if (status == BK_OK)
		status = batch_output_commit(&out->file, path);
	return (status == BK_OK ? directory_sync(out->file.dir, MANIFESTS_DIR) :
				  status);
}

static const struct bk_batch_entry *
next_entry(struct batch_input *in, int64_t number)
{
	if ((number == 0 || number > in->header.last) &&
	    !(batch_input_next(in) && batch_input_decode(in)))
		return (NULL);
	return (bk_batch_next(&in->entries));
}

enum bk_status
manifest_visit(struct batch_input *in, manifest_fn *fn, void *arg)
{
	enum bk_status status = BK_OK;
	struct manifest_record r;

	for (int64_t number = 0; status == BK_OK; number++) {
		const struct bk_batch_entry *e = next_entry(in, number);

		if (e == NULL || e->header.entry_id != number ||
		    !decode(e->payload, &r)) {
			(void)batch_input_reject(in, "a record is missing");
			break;
		}
		if (manifest_is(&r, END_KIND)) {
			if (batch_input_next(in))
				(void)batch_input_reject(in,
				    "data follows the last record");
			break;
		}
		status = fn(arg, &r);
	}
	return (status);
}
