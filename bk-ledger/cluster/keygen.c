/*
 * keygen.c - "bk-ledger keygen": generates an encryption key for --seal.
 *
 * The key goes to a new file that only its owner can read, and its id is
 * printed.
 */
#include "bk-ledger/common/command/command.h"

#include "base/file/dir.h"
#include "base/log/log.h"
#include "config/opt/common.h"
#include "crypto/encrypt.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sysexits.h>
#include <time.h>
#include <unistd.h>

#define FILE_MODE 0600

static int
fail(const char *path, int status)
{
	bk_log(BK_LOG_ERROR, "%s: %s", path, strerror(errno));
	return (status);
}

/* Write the key file's contents: a comment line, then the key in
 * hexadecimal. */
static void
put_key(FILE *f, const struct bk_encrypt_key *k)
{
	char hex[2 * BK_ENCRYPT_KEY_SIZE + 1], day[16];
	time_t now = time(NULL);
	struct tm tm;

	(void)strftime(day, sizeof(day), "%F", gmtime_r(&now, &tm));
	(void)sodium_bin2hex(hex, sizeof(hex), k->secret, sizeof(k->secret));
	(void)fprintf(f,
	    "# key %08" PRIx32 " of %s: whoever has it reads what it seals\n"
	    "bk-seal-1 %s\n",
	    k->id, day, hex);
	sodium_memzero(hex, sizeof(hex));
}

/* Create the key file and sync it, so that no data is encrypted with a key that
 * a crash could lose. */
static int
write_key(const char *path, const struct bk_encrypt_key *k)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, FILE_MODE);
	bool written;
	FILE *f;

	if (fd == -1)
		return (fail(path, EX_CANTCREAT));
	if ((f = fdopen(fd, "w")) == NULL) {
		(void)close(fd);
		(void)unlink(path);
		return (fail(path, EX_OSERR));
	}
	put_key(f, k);
	written = fflush(f) == 0 && fsync(fd) == 0;
	if (fclose(f) == 0 && written) {
		(void)bk_dir_sync_parent(path);
		return (EX_OK);
	}
	(void)unlink(path);
	return (fail(path, EX_IOERR));
}

int
command_keygen(int argc, char **argv)
{
	static const char *const examples[] = {"bk-ledger keygen app.key",
	    "seq 1 9 | bk-add --seal app.key app", "bk-read --seal app.key app",
	    NULL};
	struct bk_opt opts[] = {BK_COMMON_OPTS, BK_OPT_END};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "keygen",
	    .usage = "FILE",
	    .purpose =
		"generate an encryption key for --seal and write it to FILE",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv), status;
	uint8_t secret[BK_ENCRYPT_KEY_SIZE];
	struct bk_encrypt_key key;

	if (argc - i != 1)
		bk_usage(
		    "expected exactly one operand, the key file to create");
	if (sodium_init() == -1)
		return (fail("cannot initialize the random number generator",
		    EX_OSERR));
	randombytes_buf(secret, sizeof(secret));
	bk_encrypt_key_init(&key, secret);
	status = write_key(argv[i], &key);
	if (status == EX_OK)
		(void)printf("%08" PRIx32 "\n", key.id);
	sodium_memzero(secret, sizeof(secret));
	sodium_memzero(&key, sizeof(key));
	return (status);
}
