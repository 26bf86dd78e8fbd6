/*
 * fixed_hostname.c - a library that gives every machine the same host name.
 *
 * bk-ship stores its position under the host name, and the samples in
 * t/upgrade must work on any machine.
 */
#include <stdio.h>
#include <unistd.h>

int
gethostname(char *name, size_t len)
{
	(void)snprintf(name, len, "sample");
	return (0);
}
