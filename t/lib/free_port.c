/* free_port.c - runs t/lib/shell/free-port for tests written in C. */
#include "t/lib/free_port.h"

#include <err.h>
#include <inttypes.h>
#include <stdio.h>

uint16_t
free_port(void)
{
	FILE *output = popen("t/lib/shell/free-port", "r");
	uint16_t port;
	int fields;

	if (output == NULL)
		err(1, "cannot run t/lib/shell/free-port");
	fields = fscanf(output, "%" SCNu16, &port);
	if (pclose(output) != 0 || fields != 1)
		errx(1, "t/lib/shell/free-port did not allocate a port");
	return (port);
}

const char *
free_loopback_address(void)
{
	static char address[sizeof("127.0.0.1:65535")];

	(void)snprintf(address, sizeof(address), "127.0.0.1:%u",
	    (unsigned)free_port());
	return (address);
}
