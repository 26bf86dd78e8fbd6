/*
 * lmdb_damage.c - embedded stores that are missing, half made, cut, spoilt, of a
 * later format, or on a full disk.
 */
#include "t/lib/fixtures/lmdb_world.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

static void
missing(void)
{
	const struct bk_meta_config only_read = {.read_only = true};
	const char *cluster = new_cluster();

	refuses(cluster, &only_read, BK_ENONODE, "No such file");
	ok(access(cluster + 6, F_OK) == -1, "and is not made");
	is_int(mkdir(cluster + 6, 0700), 0, "an empty directory");
	refuses(cluster, &only_read, BK_ENONODE, "No such file");
}

/* A crash while a store is made: the next makes it. */
static void
half_made(void)
{
	const char *cluster = new_cluster();
	struct meta_client c;

	open_with(&c, cluster, &config);
	is_int(meta_create(&c, "/a", "", BK_NODE_PERSISTENT), BK_OK, "a node");
	meta_client_close(&c);
	is_int(unlink(file_of(cluster, "changed")), 0,
	    "as if it had crashed just before the end");
	open_with(&c, cluster, &config);
	is_int(meta_exists(&c, "/a", BK_NO_WATCH), BK_OK,
	    "what is there is kept");
	meta_client_close(&c);
	is_int(unlink(file_of(cluster, "changed")), 0, "or before the middle");
	is_int(truncate(file_of(cluster, "data.mdb"), 0), 0, "with no data");
	open_with(&c, cluster, &config);
	is_int(meta_verify(&c), BK_OK, "it is made");
	meta_client_close(&c);
}

static void
truncated(void)
{
	const char *cluster = new_cluster();
	struct meta_client c;

	open_with(&c, cluster, &config);
	meta_client_close(&c);
	is_int(truncate(file_of(cluster, "data.mdb"), 0), 0,
	    "a store whose data is gone");
	refuses(cluster, &config, BK_EDAMAGE, "its format record is missing");
	is_int(truncate(file_of(cluster, "data.mdb"), 4096), 0, "or cut");
	refuses(cluster, &config, BK_EBADMETA, "MDB_INVALID");
}

static void
newer(void)
{
	static const char record[] = "bk metadata store\0\0\0\0\2 and more";
	const char *cluster = new_cluster();
	struct bk_lmdb_key key;
	struct bk_lmdb_txn tx;
	struct meta_client c;

	open_with(&c, cluster, &config);
	begin_behind(&c, &tx);
	bk_lmdb_key_text(&key, BK_LMDB_META, "format", 6);
	is_int(bk_lmdb_put_summed(&tx, &key, record, sizeof(record)), BK_OK,
	    "a format of the future");
	tx.changed = true;
	commit_behind(&c, &tx);
	meta_client_close(&c);
	refuses(cluster, &config, BK_ECONFIG, "has format 2");
}

/* Change a byte wherever a text lies in the store's file. */
static int
spoil(const char *cluster, const char *text)
{
	size_t len = strlen(text), n = 0;
	char *data, byte = '!';
	struct stat st;
	int fd;

	fd = open(file_of(cluster, "data.mdb"), O_RDWR);
	if (fd == -1 || fstat(fd, &st) == -1)
		return (0);
	data = malloc((size_t)st.st_size);
	if (pread(fd, data, (size_t)st.st_size, 0) == st.st_size) {
		for (size_t i = 0; i + len <= (size_t)st.st_size; i++) {
			if (memcmp(data + i, text, len) == 0)
				n += pwrite(fd, &byte, 1, (off_t)i) == 1;
		}
	}
	free(data);
	(void)close(fd);
	return ((int)n);
}

static void
damage(void)
{
	const char *cluster = new_cluster();
	struct bk_lmdb_key key;
	struct bk_lmdb_txn tx;
	struct meta_client c;
	char large[3001];

	memset(large, 'L', 3000);
	large[3000] = '\0';
	memcpy(large, "large as life", 13);
	open_with(&c, cluster, &config);
	(void)meta_create(&c, "/p", "", BK_NODE_PERSISTENT);
	(void)meta_create(&c, "/p/a", "precious", BK_NODE_PERSISTENT);
	(void)meta_create(&c, "/p/l", large, BK_NODE_PERSISTENT);
	(void)meta_create(&c, "/p/b", "", BK_NODE_PERSISTENT);
	is_int(meta_verify(&c), BK_OK, "a whole store");
	ok(spoil(cluster, "precious") > 0, "a byte is spoilt");
	is_int(meta_get(&c, "/p/a", BK_NO_WATCH), BK_EBADMETA,
	    "the node is not handed out");
	is_int(meta_set(&c, "/p/a", "", BK_ANY_VERSION), BK_EBADMETA,
	    "nor written over");
	is_int(meta_get(&c, "/p/b", BK_NO_WATCH), BK_OK, "its neighbour is");
	is_int(meta_verify(&c), BK_EBADMETA, "a look at all finds it");
	ok(spoil(cluster, "large as life") > 0, "another, in large data");
	is_int(meta_exists(&c, "/p/l", BK_NO_WATCH), BK_OK, "the node is");
	is_int(meta_get(&c, "/p/l", BK_NO_WATCH), BK_EBADMETA,
	    "its data is not handed out");
	begin_behind(&c, &tx);
	bk_lmdb_key_node(&key, "/p/b");
	is_int(bk_lmdb_del(&tx, &key), BK_OK, "a node vanishes");
	tx.changed = true;
	commit_behind(&c, &tx);
	is_int(meta_children(&c, "/p", BK_NO_WATCH), BK_EBADMETA,
	    "a list that lacks one is no list");
	meta_client_close(&c);
}

static void
lost_subtree(void)
{
	struct bk_lmdb_key key;
	struct bk_lmdb_txn tx;
	struct meta_client c;

	open_with(&c, new_cluster(), &config);
	(void)meta_create(&c, "/a", "", BK_NODE_PERSISTENT);
	(void)meta_create(&c, "/b", "", BK_NODE_PERSISTENT);
	begin_behind(&c, &tx);
	bk_lmdb_key_node(&key, "/b");
	is_int(bk_lmdb_del(&tx, &key), BK_OK, "a node vanishes");
	tx.changed = true;
	commit_behind(&c, &tx);
	is_int(meta_verify(&c), BK_EBADMETA, "the count tells");
	meta_client_close(&c);
}

/* A full disk, as far as a limit on the size of files is one. A write cut
 * short gives LMDB no better reason than EIO. */

static bool
is_full(enum bk_status status)
{
	return (status == BK_ENOSPACE || status == BK_EIO);
}

static void
full_disk(void)
{
	enum bk_status status;
	const char *cluster = new_cluster();
	struct rlimit old, limit;
	struct meta_client c;
	struct meta_answer a[2];
	char *big;

	big = malloc(200001);
	memset(big, 'b', 200000);
	big[200000] = '\0';
	memset(a, 0, sizeof(a));
	open_with(&c, cluster, &threaded);
	is_int(meta_create(&c, "/a", "small", BK_NODE_PERSISTENT), BK_OK,
	    "a node");
	(void)signal(SIGXFSZ, SIG_IGN);
	(void)getrlimit(RLIMIT_FSIZE, &old);
	limit = old;
	limit.rlim_cur = 150000;
	(void)setrlimit(RLIMIT_FSIZE, &limit);
	status = meta_create(&c, "/big", big, BK_NODE_PERSISTENT);
	ok(is_full(status), "what does not fit is refused");
	is_int(meta_set(&c, "/a", "changed", 0), BK_OK, "what does, goes on");
	bk_meta_create(c.meta, "/big", meta_bytes(big), BK_NODE_PERSISTENT,
	    BK_ACL_CONF, meta_answered, &a[0]);
	bk_meta_set(c.meta, "/a", meta_bytes("again"), 1, meta_answered, &a[1]);
	ok(meta_await(&c, &a[1].done), "both at once");
	ok(is_full(a[0].status), "the one is refused");
	is_int(a[1].status, BK_OK, "and does not spoil the other");
	(void)setrlimit(RLIMIT_FSIZE, &old);
	is_int(meta_create(&c, "/big", big, BK_NODE_PERSISTENT), BK_OK,
	    "with room again it fits");
	is_int(meta_verify(&c), BK_OK, "the store is whole");
	meta_client_close(&c);
	meta_answer_fini(&a[0]);
	meta_answer_fini(&a[1]);
	free(big);
}

int
main(void)
{
	loop = bk_loop_new();
	test_dir_make(top, sizeof(top));
	missing();
	half_made();
	truncated();
	newer();
	damage();
	lost_subtree();
	full_disk();
	bk_loop_free(loop);
	test_dir_remove(top);
	return (tap_done());
}
