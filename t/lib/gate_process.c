/* gate_process.c - starts and stops a bk-gate process. */
#include "t/lib/gate_process.h"

#include "connect/cluster.h"
#include "t/lib/free_port.h"
#include "t/lib/test_dir.h"

#include <err.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define DIR_VARIABLE "BK_TEST_GATE"

static void
create_store(const char *text)
{
	struct bk_cluster_uri uri;
	struct bk_cluster cluster = {.uri = &uri, .config.create = true};
	struct bk_loop *loop = bk_loop_new();
	const char *why;

	if (bk_cluster_uri_parse(text, &uri, &why) != 0 ||
	    (bk_cluster_open(&cluster, loop) != BK_OK &&
		(!cluster.lacks_tree || bk_tree_init(&cluster.tree) != BK_OK)))
		errx(1, "cannot create %s: %s", text, cluster.reason);
	bk_cluster_close(&cluster);
	bk_cluster_uri_fini(&uri);
	bk_loop_free(loop);
}

static void
add_key(FILE *peers, const char *dir, const char *file, const char *name,
    const char *rights)
{
	char path[PATH_MAX], text[BK_PUBLIC_KEY_TEXT];
	struct bk_identity id;

	(void)snprintf(path, sizeof(path), "%s/%s", dir, file);
	if (sodium_init() == -1 || bk_identity_create(path, &id) != BK_OK)
		err(1, "%s", path);
	bk_public_key_print(id.public, text);
	(void)fprintf(peers, "%s %s %s\n", name, text, rights);
}

void
gate_process_init(struct gate_process *g, const char *rights)
{
	gate_process_init_zookeeper(g, rights, NULL);
}

void
gate_process_add(struct gate_process *g, const struct gate_process *first)
{
	*g = *first;
	g->port = free_port();
	(void)snprintf(g->uri, sizeof(g->uri), "bk://127.0.0.1:%d", g->port);
	gate_process_start(g);
}

void
gate_process_init_zookeeper(struct gate_process *g, const char *rights,
    const char *address)
{
	char path[PATH_MAX];
	FILE *peers;

	*g = (struct gate_process){.port = free_port()};
	test_dir_make(g->dir, sizeof(g->dir));
	(void)setenv(DIR_VARIABLE, g->dir, 1);
	if (address != NULL)
		(void)snprintf(g->store, sizeof(g->store), "zk://%s/ledgers",
		    address);
	else
		(void)snprintf(g->store, sizeof(g->store), "local:%s/store",
		    g->dir);
	(void)snprintf(g->uri, sizeof(g->uri), "bk://127.0.0.1:%d", g->port);
	create_store(g->store);
	(void)snprintf(path, sizeof(path), "%s/peers", g->dir);
	if ((peers = fopen(path, "w")) == NULL)
		err(1, "%s", path);
	add_key(peers, g->dir, "full", "*", "");
	add_key(peers, g->dir, "limited", "limited", rights);
	(void)fclose(peers);
	(void)snprintf(path, sizeof(path), "%s/config", g->dir);
	if (close(creat(path, 0600)) == -1)
		err(1, "%s", path);
	gate_process_start(g);
}

static void
become_gate(const struct gate_process *g, int ready)
{
	const char *build = getenv("BUILD");
	char path[PATH_MAX], *program, listen[32], fd[16];

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	(void)snprintf(path, sizeof(path), "%s/bin/bk-gate",
	    build != NULL ? build : "build");
	(void)snprintf(listen, sizeof(listen), "127.0.0.1:%d", g->port);
	(void)snprintf(fd, sizeof(fd), "%d", ready);
	if ((program = realpath(path, NULL)) != NULL && chdir(g->dir) == 0)
		(void)execl(program, program, "-q", "-C", "config", "--cluster",
		    g->store, "--key-file", "full", "--peers-file", "peers",
		    "--listen", listen, "--ready-fd", fd, (char *)NULL);
	err(1, "%s", path);
}

void
gate_process_start(struct gate_process *g)
{
	int ready[2];
	char c;

	(void)fflush(NULL);
	if (pipe(ready) == -1 || (g->pid = fork()) == -1)
		err(1, "cannot start the gate");
	if (g->pid == 0)
		become_gate(g, ready[1]);
	(void)close(ready[1]);
	if (read(ready[0], &c, 1) != 1)
		errx(1, "the gate failed to start");
	(void)close(ready[0]);
}

void
gate_process_stop(struct gate_process *g, int signo)
{
	int status;

	(void)kill(g->pid, signo);
	if (waitpid(g->pid, &status, 0) == -1 ||
	    (signo == SIGTERM && status != 0))
		errx(1, "the gate did not exit cleanly");
}

void
gate_process_fini(struct gate_process *g)
{
	gate_process_stop(g, SIGTERM);
	test_dir_remove(g->dir);
}

struct bk_trust *
gate_process_trust(const char *key)
{
	char key_file[PATH_MAX], peers_file[PATH_MAX], why[BK_TRUST_WHY];
	const char *dir = getenv(DIR_VARIABLE);
	struct bk_trust *trust;

	if (dir == NULL)
		errx(1, "no gate was started");
	(void)snprintf(key_file, sizeof(key_file), "%s/%s", dir, key);
	(void)snprintf(peers_file, sizeof(peers_file), "%s/peers", dir);
	if ((trust = bk_trust_open(key_file, peers_file, why)) == NULL)
		errx(1, "%s", why);
	return (trust);
}
