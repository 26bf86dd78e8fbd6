/* hub_process.c - starts a hub-relay process for a test. */
#include "t/lib/hub_process.h"

#include <err.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

static void
become_hub(const struct bookie_process *h, const char *const *options,
    int ready)
{
	const char *build = getenv("BUILD");
	char program[PATH_MAX], cluster[PATH_MAX], ports[PATH_MAX], fd[16];
	const char *line[10 + HUB_OPTIONS_MAX] = {program, "--cluster", cluster,
	    "--listen", "127.0.0.1:0", "--ports-file", ports, "--ready-fd", fd};

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	(void)snprintf(program, sizeof(program), "%s/bin/hub-relay",
	    build != NULL ? build : "build");
	(void)snprintf(cluster, sizeof(cluster), "local:%s/store", h->home);
	(void)snprintf(ports, sizeof(ports), "%s/%s.ports", h->home, h->id);
	(void)snprintf(fd, sizeof(fd), "%d", ready);
	for (size_t i = 0; options[i] != NULL; i++)
		line[9 + i] = options[i];
	(void)execv(program, (char *const *)(uintptr_t)line);
	err(1, "%s", program);
}

static int
read_port(const struct bookie_process *h)
{
	char path[PATH_MAX], line[256] = "", *colon;
	FILE *f;

	(void)snprintf(path, sizeof(path), "%s/%s.ports", h->home, h->id);
	if ((f = fopen(path, "r")) == NULL || fgets(line, 256, f) == NULL ||
	    (colon = strrchr(line, ':')) == NULL)
		errx(1, "%s: no port", path);
	(void)fclose(f);
	return (atoi(colon + 1));
}

void
hub_process_start(struct bookie_process *h, const char *const *options)
{
	int ready[2];
	char c;

	if (pipe(ready) == -1 || (h->pid = fork()) == -1)
		err(1, "hub %s", h->id);
	if (h->pid == 0)
		become_hub(h, options, ready[1]);
	(void)close(ready[1]);
	if (read(ready[0], &c, 1) != 1)
		errx(1, "hub %s does not start", h->id);
	(void)close(ready[0]);
	h->port = read_port(h);
}
