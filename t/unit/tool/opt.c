/*
 * opt.c - tests option parsing from the command line, the environment and
 * config files, and the output of --help.
 */
#include "config/opt/common.h"
#include "config/opt/config.h"
#include "t/lib/tap.h"

#include <stdlib.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

static bool null, numerals;
static int64_t number, numeral, size, wait_time;
static const char *raw, *password;
static struct bk_opt_list peers;

static struct bk_opt opts[] = {
    {'0', "null", BK_OPT_FLAG, .value = &null, .help = "end in NUL"},
    {'n', "number", BK_OPT_INT, .value = &number, .arg = "N", .help = "count",
	.min = -5, .max = 5},
    {0, "window", BK_OPT_SIZE, BK_OPT_CONFIG, .value = &size, .arg = "BYTES",
	.help = "in flight"},
    {'w', "wait", BK_OPT_TIME, .value = &wait_time, .arg = "TIME",
	.help = "so long"},
    {0, "raw", BK_OPT_OPTTEXT, .value = &raw, .arg = "SIZE", .help = "chunks"},
    {0, "password-file", BK_OPT_TEXT, BK_OPT_CONFIG, .value = &password,
	.arg = "FILE", .help = "secret", .env = "BK_PASSWORD_FILE"},
    {'p', "peer", BK_OPT_LIST, .value = &peers, .arg = "X", .help = "who"},
    {0, "numeral", BK_OPT_INT, .value = &numeral, .arg = "N", .help = "digit"},
    {0, "numerals", BK_OPT_FLAG, .value = &numerals, .help = "digits"},
    BK_COMMON_OPTS,
    BK_OPT_END,
};

static const char *const examples[] = {"one", "two", "three", NULL};

static struct bk_program program = {
    .name = "prog",
    .usage = "[-0] NAME",
    .purpose = "Does it.",
    .examples = examples,
    .opts = opts,
};

static char *line[32]; /* The arguments, as permuted by the parser. */

/* Parse a command line in this process. */
static int
parse(const char *const *argv)
{
	int argc = 0;

	for (; argv[argc] != NULL; argc++)
		line[argc] = (char *)(uintptr_t)argv[argc];
	line[argc] = NULL;
	for (struct bk_opt *o = opts; o->name != NULL; o++)
		o->origin = BK_FROM_DEFAULT;
	return (bk_opt_parse(&program, argc, line));
}

#define PARSE(...) parse((const char *[]){"prog", __VA_ARGS__, NULL})

static char output[4096];

/* Parse a command line in a child process. Captures what it writes to fd in
 * output, and returns its exit status. */
static int
child(int fd, const char *const *argv)
{
	int ends[2], status;
	size_t n = 0;
	ssize_t got;
	pid_t pid;

	fflush(stdout);
	if (pipe(ends) == -1 || (pid = fork()) == -1)
		abort();
	if (pid == 0) {
		dup2(ends[1], fd);
		close(ends[0]);
		close(ends[1]);
		parse(argv);
		_exit(99);
	}
	close(ends[1]);
	while ((got = read(ends[0], output + n, sizeof(output) - 1 - n)) > 0)
		n += (size_t)got;
	output[n] = '\0';
	close(ends[0]);
	waitpid(pid, &status, 0);
	return (WIFEXITED(status) ? WEXITSTATUS(status) : -1);
}

#define CHILD(fd, ...) child(fd, (const char *[]){"prog", __VA_ARGS__, NULL})

static void
test_command_line(void)
{
	const char *argv[] = {"prog", "a", "-0n", "-3", "b", "--window=64k",
	    "-w5m", "--raw", "-p", "x", "-p", "y", "-vv", "--", "-c", NULL};
	int i = parse(argv);

	tap_case("options and operands are parsed from the command line");
	is_int(i, 12, "operands are at the end");
	is_str(line[i], "a", "the first operand");
	is_str(line[i + 1], "b", "the second operand");
	is_str(line[i + 2], "-c", "the operand after --");
	ok(null && number == -3, "letters may be joined");
	is_int(size, 65536, "sizes have units");
	is_int(wait_time, INT64_C(300000000000), "times have units");
	is_str(raw, "", "a value may be left out");
	ok(peers.n == 2 && strcmp(peers.values[1], "y") == 0, "lists grow");
	is_int(bk_common.verbose, 2, "-v counts");
	is_int(bk_opt_find(&program, "window")->origin, BK_FROM_LINE,
	    "the origin is known");
	PARSE("-n1", "-n2", "--raw=5");
	is_int(number, 2, "the last value wins");
	is_str(raw, "5", "the value of --raw");
	peers.values = NULL;
	peers.n = 0;
}

static void
test_precedence(void)
{
	char file[] = "/tmp/bk-opt.XXXXXX";
	const char text[] = "window 7\njournal /x\npassword-file f\n";
	int fd = mkstemp(file);

	tap_case("the command line overrides the environment and config files");
	if (fd == -1 || write(fd, text, strlen(text)) != (ssize_t)strlen(text))
		abort();
	PARSE("-C", file);
	is_int(size, 7, "a config file sets a size");
	is_str(password, "f", "a config file sets a text");
	setenv("BK_PASSWORD_FILE", "e", 1);
	PARSE("-C", file, "--window", "8");
	is_str(password, "e", "the environment overrides the file");
	is_int(size, 8, "the command line overrides the file");
	PARSE("-C", file, "--password-file", "l");
	is_str(password, "l", "the command line overrides the environment");
	unsetenv("BK_PASSWORD_FILE");

	tap_case("an invalid or missing config file exits with EX_CONFIG");
	if (ftruncate(fd, 0) == -1 || pwrite(fd, "# x\nwidnow 7\n", 13, 0) < 0)
		abort();
	is_int(CHILD(2, "-C", file), EX_CONFIG, "an unknown name exits 78");
	ok(strstr(output,
	       ":2: widnow: unknown setting; did you mean window?\n") != NULL,
	    "%s", output);
	if (ftruncate(fd, 0) == -1 || pwrite(fd, "window x\n", 9, 0) < 0)
		abort();
	is_int(CHILD(2, "-C", file), EX_CONFIG, "an invalid value exits 78");
	ok(strstr(output, ":1: window: is not a size") != NULL, "%s", output);
	if (ftruncate(fd, 0) == -1 || pwrite(fd, "null\n", 5, 0) < 0)
		abort();
	is_int(CHILD(2, "-C", file), EX_CONFIG,
	    "a command-line-only option exits 78");
	close(fd);
	unlink(file);
	is_int(CHILD(2, "-C", file), EX_CONFIG, "a missing file exits 78");
}

static void
refuses(const char *want, const char *const *argv)
{
	is_int(child(2, argv), EX_USAGE, "the exit status is 64");
	is_str(output, want, "the message and the hint");
}

#define REFUSES(want, ...) \
	refuses("prog: " want "\ntry 'prog --help'\n", \
	    (const char *[]){"prog", __VA_ARGS__, NULL})

static void
test_usage(void)
{
	tap_case("a usage error prints two lines and exits with EX_USAGE");
	REFUSES("unknown option --widnow; did you mean --window?",
	    "--widnow=3");
	REFUSES("unknown option --xyzzy", "--xyzzy");
	REFUSES("unknown option -x", "-0x");
	REFUSES("option --null takes no value", "--null=1");
	REFUSES("option -n needs a value: N", "-n");
	REFUSES("option --window needs a value: BYTES", "--window");
	REFUSES("option --number: 'x' is not a number", "-nx");
	REFUSES("option --number: '6' is more than 5", "-n6");
	REFUSES("option --number: '-6' is less than -5", "-n-6");
	REFUSES("option --wait: '3 x' is not a time like 100ms, 5s, 10m, 30d",
	    "-w3 x");
}

static void
test_help(void)
{
	tap_case("--help, --version and --complete print to standard output");
	is_int(CHILD(1, "--help"), 0, "--help exits 0");
	ok(strncmp(output, "usage: prog [-0] NAME\nDoes it.\n", 31) == 0 &&
		strstr(output, "--window BYTES") != NULL &&
		strstr(output, "  three\n") != NULL,
	    "the help has the usage, options and examples");
	is_int(CHILD(1, "-V"), 0, "--version exits 0");
	ok(strncmp(output, "prog ", 5) == 0,
	    "the version starts with the program name");
	is_int(CHILD(1, "--complete"), 0, "--complete exits 0");
	ok(strstr(output, "--window\tBYTES\n") != NULL,
	    "options are listed with their placeholders");
	is_int(CHILD(2, "-h"), 0, "-h exits 0");
	is_str(output, "", "nothing is written to standard error");
}

static void
test_printed(void)
{
	static const int64_t ns[] = {1500, 1000000000, 90000000000,
	    2592000000000000};
	static const char *const times[] = {"1500ns", "1s", "90s", "30d"};
	static const int64_t bytes[] = {0, 1000, 65536, 3LL << 30};
	static const char *const sizes[] = {"0B", "1000B", "64k", "3G"};
	char text[32];

	tap_case("times and sizes are printed in the largest exact unit");
	for (size_t i = 0; i < 4; i++) {
		bk_print_time(text, sizeof(text), ns[i]);
		is_str(text, times[i], "a time");
		bk_print_size(text, sizeof(text), bytes[i]);
		is_str(text, sizes[i], "a size");
	}
}

static void
test_numbers(void)
{
	const char *why;
	int64_t n = -1;

	tap_case("sizes, times and integers are parsed strictly");
	ok(bk_parse_size("0", &n, &why) == 0 && n == 0, "0");
	ok(bk_parse_size("3G", &n, &why) == 0 && n == 3LL << 30, "3G");
	ok(bk_parse_size("8388607T", &n, &why) == 0 && n == 8388607LL << 40,
	    "8388607T");
	is_int(bk_parse_size("8388608T", &n, &why), -1, "not 8388608T");
	is_int(bk_parse_size("", &n, &why), -1, "an empty size is rejected");
	is_int(bk_parse_size("-1", &n, &why), -1, "not -1");
	is_int(bk_parse_size("1 0k", &n, &why), -1,
	    "not with a blank between digits");
	is_int(bk_parse_size("1kk", &n, &why), -1, "not two units");
	ok(bk_parse_time("2", &n, &why) == 0 && n == 2000000000, "2 seconds");
	ok(bk_parse_time("7us", &n, &why) == 0 && n == 7000, "7us");
	ok(bk_parse_time("1w", &n, &why) == 0 && n == 604800000000000,
	    "a week");
	is_int(bk_parse_time("1y", &n, &why), -1, "not a year");
	ok(bk_parse_int("9223372036854775807", 0, INT64_MAX, &n) == 0 &&
		n == INT64_MAX,
	    "the largest number");
	is_int(bk_parse_int("9223372036854775808", 0, INT64_MAX, &n), -1,
	    "an overflow is rejected");
	ok(bk_parse_int("-0x10", -20, 0, &n) == 0 && n == -16, "-0x10");
	ok(bk_parse_int("010", 0, 20, &n) == 0 && n == 10, "010 is ten");
	is_int(bk_parse_int("0x", 0, 20, &n), -1, "not 0x");
	is_int(bk_parse_int("+1", 0, 20, &n), -1, "not +1");
	is_int(bk_parse_int(" 1", 0, 20, &n), -1, "not with a blank");
}

static void
test_abbreviations(void)
{
	tap_case("an abbreviation must fit only one option");
	PARSE("--numb", "2");
	is_int(number, 2, "a unique prefix selects its option");
	is_int(CHILD(2, "--nume=3"), EX_USAGE, "a shared prefix is refused");
	ok(strstr(output,
	       "--nume is ambiguous; write one of --numeral, --numerals\n") !=
		NULL,
	    "the message lists the candidates");
	PARSE("--numeral=3");
	ok(numeral == 3 && !numerals,
	    "an exact name wins, though it begins a longer name");
}

int
main(void)
{
	unsetenv("BK_CONFIG");
	unsetenv("BK_PASSWORD_FILE");
	setenv("XDG_CONFIG_HOME", "/nonexistent", 1);
	test_command_line();
	test_abbreviations();
	test_precedence();
	test_usage();
	test_help();
	test_numbers();
	test_printed();
	return (tap_done());
}
