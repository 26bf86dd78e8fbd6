/*
 * ignored_input.c - warns about standard input that a command does not read.
 *
 * Input is meant for this command if the calling process has a different
 * standard input. Where /proc cannot show that, as under sshd, there is no
 * warning.
 */
#include "tool/ignored_input.h"

#include "base/log/log.h"
#include "base/os/proc.h"
#include "tool/input.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* How long an empty pipe is given to receive its first data. */
#define PIPE_WAIT_MS 50
#define PROC_TEXT_MAX 4096

/* Return the process that called this command. Wrappers such as timeout(1),
 * whose command line ends with that of this command, are skipped. */
static pid_t
caller(void)
{
	char own[PROC_TEXT_MAX], text[PROC_TEXT_MAX];
	size_t own_len = bk_proc_read(0, "cmdline", own, sizeof(own));
	struct bk_process p;

	for (pid_t pid = getppid();; pid = p.parent) {
		size_t len = bk_proc_read(pid, "cmdline", text, sizeof(text));

		if (len <= own_len ||
		    memcmp(text + len - own_len, own, own_len) != 0 ||
		    !bk_proc_stat(pid, &p))
			return (pid);
	}
}

static bool
is_meant_for_command(const struct stat *input)
{
	char path[64];
	struct stat st;

	/* hub-sub offers its message to every command that it runs. */
	if (getenv("HUB_DELIVERY") != NULL)
		return (false);
	(void)snprintf(path, sizeof(path), "/proc/%d/fd/0", (int)caller());
	return (stat(path, &st) == 0 &&
	    (st.st_dev != input->st_dev || st.st_ino != input->st_ino));
}

static bool
has_data(const struct stat *input)
{
	struct pollfd p = {.fd = STDIN_FILENO, .events = POLLIN};

	if (S_ISREG(input->st_mode))
		return (input->st_size > 0 &&
		    lseek(STDIN_FILENO, 0, SEEK_CUR) == 0);
	return (poll(&p, 1, PIPE_WAIT_MS) == 1 && (p.revents & POLLIN) != 0);
}

void
bk_warn_ignored_stdin(const char *cause)
{
	struct stat st;

	if (bk_log_shows(BK_LOG_WARNING) && fstat(STDIN_FILENO, &st) == 0 &&
	    (S_ISREG(st.st_mode) || S_ISFIFO(st.st_mode)) &&
	    is_meant_for_command(&st) && has_data(&st))
		bk_log(BK_LOG_WARNING,
		    "the data on standard input is ignored because of %s; "
		    "give that data to a separate command",
		    cause);
}

void
bk_warn_replaced_stdin(const struct bk_input_spec *spec)
{
	struct stat st;

	if (spec->message != NULL)
		bk_warn_ignored_stdin("-m");
	else if (spec->nfiles > 0 && fstat(STDIN_FILENO, &st) == 0 &&
	    !bk_input_reads(spec, &st))
		bk_warn_ignored_stdin("the FILE operand");
}
