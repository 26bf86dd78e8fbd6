/*
 * groups.c - tracks and terminates the process groups of commands.
 *
 * A group is terminated with SIGTERM and, after a grace period, SIGKILL. The
 * reaper reads /proc to find the groups that descend from that group, and to
 * distinguish live members from zombies. Without /proc it signals only the
 * command's group and any group that the command's own process leads.
 *
 * An orphaned process cannot be traced to its command through its parent, so
 * each command gets a mark that its descendants inherit. The mark is the soft
 * limit RLIMIT_LOCKS, which Linux does not enforce. Programs that start others
 * often clear the environment or close descriptors, but they keep this limit.
 * PR_SET_CHILD_SUBREAPER is no substitute: it does not show which command an
 * orphan came from, and it has no effect once hub-sub has exited.
 */
#include "hub-sub/process/groups.h"

#include "base/array.h"
#include "base/os/proc.h"
#include "loop/core/loop.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#define GRACE BK_SECOND /* the time from SIGTERM to SIGKILL */
/* Stop waiting for a process that survives SIGKILL for this long. */
#define KILL_TIMEOUT (5 * BK_SECOND)
/* How often to check a group that is being terminated. */
#define ENDING_INTERVAL (50 * BK_MS)
/* How often to check a group whose command has exited. The group must be
 * forgotten soon after it becomes empty, because its id can then be reused. */
#define LINGERING_INTERVAL (500 * BK_MS)

struct group {
	pid_t id; /* must be the first member */
	/* The id of the process group in which the command was started. It
	 * identifies the command that this group belongs to. */
	pid_t command;
	/* The process id of the command. It is used to find a new process group
	 * that the command may create for itself. It is set to 0 once that new
	 * group is tracked or the command has exited. */
	pid_t process;
	enum { RUNNING, LINGERING, ENDING, ENDED } state;
	int64_t kill_at;
	bool signalled;  /* SIGTERM was sent */
	bool has_member; /* the group has a live process */
	/* True if this is a command's original group, and another process group
	 * of the same command has not ended yet. */
	bool has_descendant;
};

/* The functions below keep the tables of groups and processes. */

static int
compare_ids(const void *a, const void *b)
{
	pid_t x = *(const pid_t *)a, y = *(const pid_t *)b;

	return (x < y ? -1 : x > y);
}

static struct group *
find_group(const struct groups *s, pid_t id)
{
	if (s->ngroups == 0)
		return (NULL);
	return (bsearch(&id, s->groups, s->ngroups, sizeof(*s->groups),
	    compare_ids));
}

/* Start tracking the process group `g`, replacing any entry with the same id.
 * If memory runs out, kill the group, because it could otherwise outlive
 * hub-sub, and return false. */
static bool
put_group(struct groups *s, struct group g)
{
	struct group *old = find_group(s, g.id);
	size_t at = s->ngroups;

	if (old != NULL) {
		*old = g;
		return (true);
	}
	if (BK_ARRAY_RESERVE(s->groups, s->groups_size, at + 1) == -1) {
		(void)kill(-g.id, SIGKILL);
		return (false);
	}
	for (; at > 0 && s->groups[at - 1].id > g.id; at--)
		s->groups[at] = s->groups[at - 1];
	s->groups[at] = g;
	s->ngroups++;
	return (true);
}

/* List the live processes. Return false if /proc is missing or belongs to
 * another PID namespace, or if memory runs out. */
static bool
list_processes(struct groups *s)
{
	DIR *proc = opendir("/proc");
	const struct dirent *e;
	struct bk_process p;
	bool ok;

	s->nprocesses = 0;
	if (proc == NULL)
		return (false);
	ok = bk_proc_stat(0, &p) && p.id == getpid();
	while (ok && (e = readdir(proc)) != NULL) {
		if (e->d_name[0] < '1' || e->d_name[0] > '9' ||
		    !bk_proc_stat((pid_t)strtol(e->d_name, NULL, 10), &p) ||
		    p.state == 'Z')
			continue;
		ok = BK_ARRAY_RESERVE(s->processes, s->processes_size,
			 s->nprocesses + 1) == 0;
		if (ok)
			s->processes[s->nprocesses++] = p;
	}
	(void)closedir(proc);
	if (s->nprocesses > 0)
		qsort(s->processes, s->nprocesses, sizeof(p), compare_ids);
	return (ok);
}

/* The functions below terminate the commands' process groups. */

static void
check_by(struct groups *s, int64_t due)
{
	if (s->due == 0 || due < s->due)
		s->due = due;
}

static void
begin_ending(struct groups *s, struct group *g)
{
	int64_t now = bk_clock_now();

	if (g->state == RUNNING || g->state == LINGERING) {
		g->state = ENDING;
		g->kill_at = now + GRACE;
	}
	check_by(s, now);
}

/* Add the process group `id` to the table. It belongs to the same command as
 * the group `with`, and is terminated on the same schedule. */
static bool
add_ending(struct groups *s, pid_t id, const struct group *with)
{
	return (put_group(s,
	    (struct group){.id = id,
		.command = with->command,
		.state = ENDING,
		.kill_at = with->kill_at}));
}

/* Add to the table each process group whose leader's parent is in a group that
 * is being terminated. timeout(1), for example, starts such a group. Return
 * true if any group was added. */
static bool
add_descendants(struct groups *s)
{
	bool added = false;

	for (size_t i = 0; i < s->nprocesses; i++) {
		const struct bk_process *p = &s->processes[i], *parent;
		const struct group *g;

		if (p->id != p->group || find_group(s, p->id) != NULL)
			continue;
		parent = bsearch(&p->parent, s->processes, s->nprocesses,
		    sizeof(*p), compare_ids);
		g = parent != NULL ? find_group(s, parent->group) : NULL;
		if (g != NULL && g->state == ENDING)
			added |= add_ending(s, p->id, g);
	}
	return (added);
}

/* Return the process group id of the command from which the process `id`
 * descends, as recorded in its RLIMIT_LOCKS mark. Return 0 if the process has
 * no readable mark of this hub-sub, or -1 if it has exited. */
static pid_t
read_mark(const struct groups *s, pid_t id)
{
	struct rlimit limit;

	if (prlimit(id, RLIMIT_LOCKS, NULL, &limit) == -1)
		return (errno == ESRCH ? -1 : 0);
	if ((uint64_t)limit.rlim_cur >> MARK_GROUP_BITS != s->mark)
		return (0);
	return ((pid_t)(limit.rlim_cur & ((1U << MARK_GROUP_BITS) - 1)));
}

static bool
all_members_marked(const struct groups *s, pid_t group)
{
	for (size_t i = 0; i < s->nprocesses; i++)
		if (s->processes[i].group == group &&
		    read_mark(s, s->processes[i].id) == 0)
			return (false);
	return (true);
}

/*
 * Find the orphaned descendants of commands, and add their process groups to
 * the groups being terminated. A descendant is recognized by the RLIMIT_LOCKS
 * value that it has inherited from its command (the mark).
 *
 * A group qualifies if it is in hub-sub's session (see getsid(2)) and has the
 * mark of a command that is being terminated. After hub-sub has ended, the mark
 * of any command qualifies. A group that also has unmarked members is skipped.
 */
static void
add_orphans(struct groups *s)
{
	const struct group any = {.state = ENDING,
	    .kill_at = s->ended_at + GRACE};

	for (size_t i = 0; i < s->nprocesses; i++) {
		const struct bk_process *p = &s->processes[i];
		const struct group *g;
		pid_t command;

		if (p->session != s->session || p->group <= 1 ||
		    find_group(s, p->group) != NULL ||
		    (command = read_mark(s, p->id)) <= 0)
			continue;
		g = s->fd == -1 ? &any : find_group(s, command);
		if (g != NULL && g->state >= ENDING &&
		    bk_clock_now() < g->kill_at + KILL_TIMEOUT &&
		    all_members_marked(s, p->group))
			(void)add_ending(s, p->group, g);
	}
}

/* A command may have made itself the leader of a new process group, as
 * setsid(1) and timeout(1) do. Add that group for each command that is being
 * terminated. */
static void
add_own_groups(struct groups *s)
{
	for (size_t i = 0; i < s->ngroups; i++) {
		struct group *g = &s->groups[i];
		pid_t id = g->process;

		if (g->state != ENDING || id == 0)
			continue;
		g->process = 0;
		(void)add_ending(s, id, g);
	}
}

static void
find_members(struct groups *s)
{
	bool listed = list_processes(s);
	struct group *g;

	add_own_groups(s);
	if (listed)
		add_orphans(s);
	while (listed && add_descendants(s))
		continue;
	for (size_t i = 0; i < s->ngroups; i++) {
		s->groups[i].has_member = !listed;
		s->groups[i].has_descendant = false;
	}
	for (size_t i = 0; i < s->nprocesses; i++)
		if ((g = find_group(s, s->processes[i].group)) != NULL)
			g->has_member = true;
}

/* Send SIGTERM to a group that is being terminated, or SIGKILL once its grace
 * period is over. Mark the group as ENDED when the wait for it is over. */
static void
signal_group(const struct groups *s, struct group *g, int64_t now)
{
	struct group *command = find_group(s, g->command);

	if (!g->has_member || kill(-g->id, 0) == -1 ||
	    now >= g->kill_at + KILL_TIMEOUT)
		g->state = ENDED;
	else if (command != NULL)
		command->has_descendant = true;
	/* Send SIGKILL even to a group that seems empty, because the scan of
	 * /proc may have missed a process that was forked during the scan. */
	if (g->state == ENDED || now >= g->kill_at) {
		(void)kill(-g->id, SIGKILL);
	} else if (!g->signalled) {
		(void)kill(-g->id, SIGTERM);
		(void)kill(-g->id, SIGCONT);
		g->signalled = true;
	}
}

/* Tell hub-sub that a terminated group has ended. Send nothing if hub-sub has
 * exited or `g` is not the group in which its command started. Return false if
 * the report must be sent again later. */
static bool
report_end(const struct groups *s, const struct group *g)
{
	return (s->fd == -1 || g->id != g->command ||
	    send(s->fd, &g->id, sizeof(g->id), MSG_DONTWAIT | MSG_NOSIGNAL) !=
		-1);
}

/* Return true if a group has ended and can be removed from the table. */
static bool
conclude(const struct groups *s, const struct group *g)
{
	if (g->state == LINGERING)
		return (kill(-g->id, 0) == -1);
	return (g->state == ENDED && !g->has_descendant && report_end(s, g));
}

void
groups_check(struct groups *s, int64_t now)
{
	bool ending = s->fd == -1;
	size_t kept = 0;

	for (size_t i = 0; i < s->ngroups; i++)
		ending |= s->groups[i].state >= ENDING;
	if (ending)
		find_members(s);
	for (size_t i = 0; i < s->ngroups; i++)
		if (s->groups[i].state == ENDING)
			signal_group(s, &s->groups[i], now);
	/* Read the clock again, because the scan of /proc can take longer than
	 * the interval between checks. */
	now = bk_clock_now();
	s->due = 0;
	for (size_t i = 0; i < s->ngroups; i++) {
		struct group g = s->groups[i];

		if (conclude(s, &g))
			continue;
		s->groups[kept++] = g;
		if (g.state != RUNNING)
			check_by(s,
			    now +
				(g.state == LINGERING ? LINGERING_INTERVAL :
							ENDING_INTERVAL));
	}
	s->ngroups = kept;
}

/* The functions below handle requests to the reaper. */

void
groups_serve(struct groups *s, enum reaper_request request, pid_t group,
    pid_t sender)
{
	struct group *g = find_group(s, group);

	if (request == REAPER_STARTED) {
		/* If the new group reuses the id of a group that was being
		 * terminated, the old group must have ended, so report that. */
		if (g != NULL && g->state >= ENDING)
			(void)report_end(s, g);
		(void)put_group(s,
		    (struct group){.id = group,
			.command = group,
			.process = sender});
	} else if (g == NULL) {
		return;
	} else if (request == REAPER_TERMINATE || g->state != RUNNING) {
		begin_ending(s, g);
	} else if (kill(-g->id, 0) == 0) {
		g->process = 0;
		g->state = LINGERING;
		check_by(s, bk_clock_now() + LINGERING_INTERVAL);
	} else {
		s->ngroups--;
		memmove(g, g + 1,
		    (size_t)(s->groups + s->ngroups - g) * sizeof(*g));
	}
}

void
groups_signal(const struct groups *s, int signo)
{
	for (size_t i = 0; i < s->ngroups; i++)
		if (s->groups[i].state == RUNNING)
			(void)kill(-s->groups[i].id, signo);
}

void
groups_end_all(struct groups *s)
{
	s->fd = -1;
	s->ended_at = bk_clock_now();
	check_by(s, s->ended_at);
	for (size_t i = 0; i < s->ngroups; i++)
		begin_ending(s, &s->groups[i]);
}
