/* confirm.c - asks the user to confirm a destructive action. */
#include "config/opt/confirm.h"

#include "base/log/log.h"
#include "base/os/proc.h"
#include "base/text/printable.h"
#include "config/opt/opt.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

/*
 * Return whether sudo would give its terminal to the process `group`, which is in the
 * background there. sudo runs a command on a new terminal, below a monitor process
 * that leads the session. In a pipeline, the monitor keeps that terminal until the
 * command reads it. The command then gets it if sudo itself is in the foreground.
 */
static bool
gets_terminal_from_sudo(pid_t group)
{
	struct bk_process command, monitor, sudo;
	char name[32];

	if (!bk_proc_stat(group, &command) ||
	    command.parent != command.session ||
	    command.foreground != command.session)
		return (false);
	/* /proc may hide the processes of root. A question then loses no data. */
	if (!bk_proc_stat(command.parent, &monitor) ||
	    !bk_proc_stat(monitor.parent, &sudo))
		return (getenv("SUDO_COMMAND") != NULL);
	(void)bk_proc_read(monitor.id, "comm", name, sizeof(name));
	return (strncmp(name, "sudo", strlen("sudo")) == 0 &&
	    (sudo.foreground == sudo.group ||
		gets_terminal_from_sudo(sudo.group)));
}

bool
bk_can_confirm(void)
{
	/* The call fails for a terminal without job control, as under su -c. */
	pid_t foreground = tcgetpgrp(STDIN_FILENO);

	return (isatty(STDIN_FILENO) && isatty(STDERR_FILENO) &&
	    (foreground == -1 || foreground == getpgrp() ||
		gets_terminal_from_sudo(getpgrp())));
}

void
bk_confirm(bool yes, const char *fmt, ...)
{
	char what[512], answer[16];
	va_list ap;

	if (yes)
		return;
	va_start(ap, fmt);
	(void)vsnprintf(what, sizeof(what), fmt, ap);
	va_end(ap);
	if (!bk_can_confirm())
		bk_usage(
		    "%s: cannot ask for confirmation %s; use -y to confirm",
		    what,
		    isatty(STDIN_FILENO) && isatty(STDERR_FILENO) ?
			"in a background job" :
			"without a terminal");
	bk_print_printable(stderr, what, "? [y/N] ");
	clearerr(stdin); /* The user may have ended a list with Ctrl-D. */
	if (fgets(answer, sizeof(answer), stdin) == NULL ||
	    (answer[0] != 'y' && answer[0] != 'Y'))
		exit(1);
}

int
bk_refuse_uncounted(const char *name)
{
	bk_log(BK_LOG_ERROR,
	    "%s: refusing to discard an unknown amount of data; try again later, or use -y to confirm",
	    name);
	return (EX_TEMPFAIL);
}

bool
bk_announces(void)
{
	return (bk_log_shows(BK_LOG_INFO) ||
	    (bk_log_shows(BK_LOG_WARNING) && isatty(STDERR_FILENO)));
}

void
bk_announce(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	if (bk_announces())
		bk_vlog(BK_LOG_NOTICE, fmt, ap);
	va_end(ap);
}
