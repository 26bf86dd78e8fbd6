/* confirm.c - asks the user to confirm a destructive action. */
#include "tool/opt/confirm.h"

#include "tool/opt/opt.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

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
	if (!isatty(STDIN_FILENO) || !isatty(STDERR_FILENO))
		bk_usage("%s: cannot ask for confirmation without a terminal; "
			 "use -y to confirm",
		    what);
	(void)fprintf(stderr, "%s? [y/N] ", what);
	if (fgets(answer, sizeof(answer), stdin) == NULL ||
	    (answer[0] != 'y' && answer[0] != 'Y'))
		exit(1);
}
