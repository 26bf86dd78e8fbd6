/*
 * clock_jump.c - sets the wall clock 40 days ahead, as an administrator's mistake
 * would. Unlike libfaketime, it also changes the result of the raw system call.
 */
#include <dlfcn.h>
#include <stdarg.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define JUMP ((time_t)40 * 86400)

long
syscall(long number, ...)
{
	long (*real)(long, ...);
	void *a[6];
	long result;
	va_list ap;

	*(void **)&real = dlsym(RTLD_NEXT, "syscall");
	va_start(ap, number);
	for (int i = 0; i < 6; i++)
		a[i] = va_arg(ap, void *);
	va_end(ap);
	result = real(number, a[0], a[1], a[2], a[3], a[4], a[5]);
	if (result == 0 && number == SYS_clock_gettime &&
	    (int)(long)a[0] == CLOCK_REALTIME)
		((struct timespec *)a[1])->tv_sec += JUMP;
	return (result);
}

int
clock_gettime(clockid_t id, struct timespec *now)
{
	return ((int)syscall(SYS_clock_gettime, (long)id, now));
}
