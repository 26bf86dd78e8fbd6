/* peer_rights.c - tests who may use a Unix socket, and which rights a connection has. */
#include "daemon/conn/missing_rights.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"

#include <err.h>
#include <errno.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#define STRANGER 54321

static char dir[80];
static uid_t peer_uid;
/* The socket option that cannot be read, or -1 for the socket's name. */
static int failing_option;

/* Only root could connect as another user, so this replaces the peer's credentials. */
int
getsockopt(int fd, int level, int option, void *value, socklen_t *len)
{
	int r = (int)syscall(SYS_getsockopt, fd, level, option, value, len);

	if (option == SO_PEERCRED)
		((struct ucred *)value)->uid = peer_uid;
	if (option != failing_option)
		return (r);
	errno = EINVAL;
	return (-1);
}

/* glibc declares this function with a union that ISO C cannot repeat. */
int name_socket(int fd, struct sockaddr *address, socklen_t *len) __asm__(
    "getsockname");

int
name_socket(int fd, struct sockaddr *address, socklen_t *len)
{
	int r = (int)syscall(SYS_getsockname, fd, address, len);

	return (failing_option == -1 ? -1 : r);
}

/* A mode of 0 removes the socket's file. */
static bool
admits(uid_t uid, mode_t dir_mode, mode_t socket_mode)
{
	struct sockaddr_un at = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_STREAM, 0);
	bool is_allowed;

	(void)snprintf(at.sun_path, sizeof(at.sun_path), "%s/s", dir);
	if (chown(dir, (uid_t)-1, getegid()) == -1 ||
	    chmod(dir, dir_mode) == -1 ||
	    bind(fd, (struct sockaddr *)&at, sizeof(at)) == -1 ||
	    (socket_mode != 0 ? chmod(at.sun_path, socket_mode) :
				unlink(at.sun_path)) == -1)
		err(1, "%s", at.sun_path);
	peer_uid = uid;
	is_allowed = bk_peer_is_allowed(fd);
	(void)unlink(at.sun_path);
	(void)close(fd);
	return (is_allowed);
}

static void
test_sockets(void)
{
	int tcp = socket(AF_INET, SOCK_STREAM, 0);

	tap_case("a Unix socket admits its owner and root");
	ok(admits(0, 0700, 0600) && admits(geteuid(), 0700, 0600), "both");
	ok(!admits(STRANGER, 0770, 0660), "but nobody else");
	ok(bk_peer_is_allowed(tcp), "a TCP socket admits every peer");
	(void)close(tcp);

	tap_case("a socket admits other users only if its mode selects them");
	ok(admits(STRANGER, 02770, 0660), "in a shared directory");
	ok(!admits(STRANGER, 02770, 0666), "not if everybody can write it");
	ok(!admits(STRANGER, 02777, 0660), "nor its directory");
	ok(!admits(STRANGER, 02770, 0), "nor if its mode is unknown");

	tap_case("a peer whose credentials are unknown is refused");
	failing_option = SO_DOMAIN;
	ok(!admits(0, 0700, 0600), "without the kind of the socket");
	failing_option = SO_PEERCRED;
	ok(!admits(0, 0700, 0600), "without the user");
	failing_option = -1;
	ok(!admits(STRANGER, 02770, 0660), "without the socket's path");
	failing_option = 0;
}

static void
test_rights(void)
{
	char why[BK_TRUST_WHY], text[] = "own read=log";
	struct bk_trust *open = bk_trust_open(NULL, NULL, why);
	struct bk_trust *listed = bk_trust_open(NULL, "/dev/null", why);
	struct bk_bytes log = bk_text_bytes("log");
	struct bk_server_conn c = {.generation = bk_trust_epoch(listed)};
	struct bk_peer_line line = {0};
	const char *mistake;

	tap_case("only a local peer, or one without a peers file, is exempt");
	ok(bk_server_conn_has_all_rights(&c), "without keys");
	c.security.trust = open;
	ok(bk_server_conn_has_right(&c, BK_MAY_ADMIN, log), "without a file");
	c.security.trust = listed;
	c.is_local = true;
	ok(bk_server_conn_has_all_rights(&c), "on a Unix socket");

	tap_case("a peer that is no longer listed has no right");
	c.is_local = false;
	ok(!bk_server_conn_has_all_rights(&c) &&
		!bk_server_conn_has_right(&c, BK_MAY_READ, log) &&
		!bk_server_conn_has_named_right(&c, BK_MAY_READ),
	    "it has none");

	tap_case("a listed peer has the rights of its line");
	c.line = &line;
	ok(bk_server_conn_has_all_rights(&c), "all, if the line names none");
	is_int(bk_rights_parse_for(&line.rights, "web", text, &mistake), 0,
	    "the rights are valid");
	ok(!bk_server_conn_has_all_rights(&c) &&
		bk_server_conn_is_append_only(&c),
	    "it is limited");
	ok(bk_server_conn_has_right(&c, BK_MAY_READ, log) &&
		!bk_server_conn_has_right(&c, BK_MAY_ADD, log),
	    "for one log");
	ok(bk_server_conn_has_named_right(&c, BK_MAY_READ) &&
		!bk_server_conn_has_named_right(&c, BK_MAY_PUBLISH),
	    "for any log");
	is_int(bk_missing_rights(&c,
		   BK_RIGHT_BIT(BK_MAY_ADD) | BK_RIGHT_BIT(BK_MAY_READ), log),
	    BK_RIGHT_BIT(BK_MAY_ADD), "it lacks the other right");
	bk_rights_fini(&line.rights);
	bk_trust_close(open);
	bk_trust_close(listed);
}

int
main(void)
{
	test_dir_make(dir, sizeof(dir));
	test_sockets();
	test_rights();
	test_dir_remove(dir);
	return (tap_done());
}
