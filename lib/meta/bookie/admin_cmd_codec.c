/* admin_cmd_codec.c - the text format and node paths of admin commands. */
#include "meta/bookie/admin_cmd_impl.h"
#include "meta/codec/lines.h"
#include "meta/codec/read_back.h"
#include "meta/ledger/tree.h"

#include <bsd/string.h>
#include <errno.h>
#include <string.h>

#define HEADER "bkorder 1"

static const char *const states[] = {
    [BK_ADMIN_CMD_SENT] = "given",
    [BK_ADMIN_CMD_RUNNING] = "taken",
    [BK_ADMIN_CMD_DONE] = "done",
};

static const struct {
	const char *name;
	unsigned which;
} flag_nodes[] = {
    {"read-only", BK_ADMIN_FLAG_READ_ONLY},
    {"retire", BK_ADMIN_FLAG_RETIRE},
};

static int
put_line(struct bk_buf *out, const char *key, const char *value)
{
	size_t at;
	uint8_t *p;

	if (value[0] == '\0')
		return (0);
	if (bk_buf_printf(out, "%s ", key) != 0)
		return (-1);
	at = bk_buf_len(out);
	if (bk_buf_put(out, value, strlen(value)) != 0)
		return (-1);
	for (p = out->data + out->start + at; p < out->data + out->end; p++)
		if (*p < ' ' || *p == 0x7f)
			*p = ' ';
	return (bk_buf_put_u8(out, '\n'));
}

static enum bk_status
try_decode(struct bk_bytes data)
{
	struct bk_admin_cmd o;

	return (bk_admin_cmd_decode(data, &o));
}

int
bk_admin_cmd_encode(const struct bk_admin_cmd *o, struct bk_buf *out)
{
	const char *status =
	    o->state == BK_ADMIN_CMD_DONE ? bk_status_name(o->status) : "";
	size_t before = bk_buf_len(out);
	bool failed;

	if (o->state < BK_ADMIN_CMD_SENT || o->state > BK_ADMIN_CMD_DONE) {
		errno = EINVAL;
		return (-1);
	}
	failed = bk_buf_printf(out, "%s\n", HEADER) != 0 ||
	    put_line(out, "verb", o->verb) != 0 ||
	    put_line(out, "arg", o->arg) != 0 ||
	    put_line(out, "state", states[o->state]) != 0 ||
	    put_line(out, "status", status) != 0 ||
	    put_line(out, "text", o->text) != 0;
	return (bk_read_back(out, before, failed ? -1 : 0, try_decode));
}

static bool
parse_state(struct bk_admin_cmd *o, const char *value)
{
	for (int i = BK_ADMIN_CMD_SENT; i <= BK_ADMIN_CMD_DONE; i++) {
		if (strcmp(value, states[i]) == 0) {
			o->state = (enum bk_admin_cmd_state)i;
			return (true);
		}
	}
	return (false);
}

/* Parse the status name in a command's result. An unknown name, which a newer
 * bookie may send, is mapped to BK_ESYS. */
static bool
parse_status(struct bk_admin_cmd *o, const char *value)
{
	o->status = BK_ESYS;
	for (int i = 0; i < BK_NSTATUS; i++)
		if (strcmp(value, bk_status_name((enum bk_status)i)) == 0)
			o->status = (enum bk_status)i;
	return (true);
}

static bool
parse_field(struct bk_admin_cmd *o, const char *key, const char *value)
{
	if (strcmp(key, "verb") == 0)
		return (
		    strlcpy(o->verb, value, sizeof(o->verb)) < sizeof(o->verb));
	if (strcmp(key, "arg") == 0)
		return (
		    strlcpy(o->arg, value, sizeof(o->arg)) < sizeof(o->arg));
	if (strcmp(key, "state") == 0)
		return (parse_state(o, value));
	if (strcmp(key, "status") == 0)
		return (parse_status(o, value));
	if (strcmp(key, "text") == 0)
		return (
		    strlcpy(o->text, value, sizeof(o->text)) < sizeof(o->text));
	return (true);
}

enum bk_status
bk_admin_cmd_decode(struct bk_bytes data, struct bk_admin_cmd *o)
{
	char line[BK_ADMIN_CMD_TEXT_MAX + 16], *value;

	memset(o, 0, sizeof(*o));
	if (!bk_line_take(&data, line, sizeof(line)) ||
	    strcmp(line, HEADER) != 0)
		return (BK_EBADMETA);
	while (data.len > 0) {
		if (!bk_line_take(&data, line, sizeof(line)) ||
		    (value = strchr(line, ' ')) == NULL)
			return (BK_EBADMETA);
		*value++ = '\0';
		if (!parse_field(o, line, value))
			return (BK_EBADMETA);
	}
	return (o->verb[0] == '\0' || o->state == 0 ? BK_EBADMETA : BK_OK);
}

void
bk_admin_cmd_path(const struct bk_tree *tree, const char *bookie_id,
    const char *name, char path[BK_PATH_MAX + 1])
{
	bk_tree_path(tree, path, "-bk/orders/%s%s%s", bookie_id,
	    name[0] != '\0' ? "/" : "", name);
}

bool
bk_admin_cmd_is_command(const char *name)
{
	return (strncmp(name, "o-", 2) == 0);
}

unsigned
bk_admin_flag_by_name(const char *name)
{
	for (size_t i = 0; i < sizeof(flag_nodes) / sizeof(*flag_nodes); i++)
		if (strcmp(name, flag_nodes[i].name) == 0)
			return (flag_nodes[i].which);
	return (0);
}
