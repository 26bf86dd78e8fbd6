/* conversion.c - reads and writes the records by which servers coordinate their conversion. */
#include "bk-ledger/cluster/conversion.h"

#include "bk-ledger/common/command/connection.h"
#include "bk-ledger/common/command/rights.h"

#include "base/log/log.h"
#include "base/text/printable.h"
#include "config/opt/opt.h"
#include "meta/ledger/conversion.h"
#include "meta/ledger/tree.h"

#include <string.h>
#include <sysexits.h>

static enum bk_status
print_records(const struct bk_tree *tree)
{
	struct bk_node list = {0};
	enum bk_status status = bk_node_sync(tree->meta, tree->root);

	if (status == BK_OK)
		status = bk_tree_list(tree, BK_CONVERSION_PATH, &list);
	for (size_t i = 0; i < list.nchildren; i++)
		bk_print_printable(stdout, list.children[i], "\n");
	bk_node_fini(&list);
	return (status);
}

static enum bk_status
add_record(const struct bk_tree *tree, const char *name, const char *value)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node node = {0};
	enum bk_status status;

	bk_tree_path(tree, path, BK_CONVERSION_PATH "/%s", name);
	if ((status = bk_tree_ensure(tree, path, bk_text_bytes(value))) ==
		BK_OK &&
	    (status = bk_tree_get(tree, path, &node)) == BK_OK &&
	    !bk_bytes_equal(node.data, bk_text_bytes(value)))
		status = BK_EEXIST;
	bk_node_fini(&node);
	return (status);
}

static enum bk_status
remove_records(const struct bk_tree *tree)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node list;
	enum bk_status status = bk_tree_list(tree, BK_CONVERSION_PATH, &list);

	for (size_t i = 0; status == BK_OK && i < list.nchildren; i++) {
		bk_tree_path(tree, path, BK_CONVERSION_PATH "/%s",
		    list.children[i]);
		status = bk_tree_delete(tree, path, BK_ANY_VERSION);
	}
	bk_node_fini(&list);
	bk_tree_path(tree, path, BK_CONVERSION_PATH);
	return (status == BK_OK ? bk_tree_delete(tree, path, BK_ANY_VERSION) :
				  status);
}

int
conversion_run(char *const *operands, bool dry_run)
{
	bool lists = operands[0] == NULL;
	bool ends =
	    !lists && operands[1] == NULL && strcmp(operands[0], "end") == 0;
	bool adds = !lists && operands[1] != NULL && operands[2] == NULL &&
	    operands[0][0] != '\0' && strchr(operands[0], '/') == NULL;
	enum bk_status status = BK_OK;
	struct bk_runtime *s;

	if (!lists && !ends && !adds)
		bk_usage(
		    "conversion takes no operand, 'end', or a name and a value");
	s = require_cluster(NEED_REGISTRY, 0, NULL);
	if (lists) {
		status = print_records(&s->tree);
	} else if (!dry_run) {
		rights_for_cluster(s, BK_INTENT_ADMINISTER);
		status = ends ? remove_records(&s->tree) :
				add_record(&s->tree, operands[0], operands[1]);
	}
	return (status == BK_OK ?
		EX_OK :
		bk_runtime_fail(status, "the records of the conversion"));
}
