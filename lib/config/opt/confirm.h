/*
 * confirm.h - confirmation before a destructive action. Without a terminal the
 * action requires -y, so that a script never blocks at a prompt.
 */
#ifndef BK_CONFIRM_H
#define BK_CONFIRM_H

/* Prompt with the formatted text and "? [y/N]", unless `yes` (the -y option) is
 * true. Exits with EX_USAGE if there is no terminal, or with 1 if the user
 * declines. */
void bk_confirm(bool yes, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* Return whether bk_confirm() has a terminal to prompt on. A background job has none,
 * because a prompt would stop it. */
bool bk_can_confirm(void);
/* Report that a command without a terminal and without -y cannot count what it would
 * discard from `name`. Return EX_TEMPFAIL. */
int bk_refuse_uncounted(const char *name);

/* Say what a command removes. The line is logged only if bk_announces() is
 * true: with -v, or on a terminal without -q. Cron jobs thus stay quiet. */
void bk_announce(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
bool bk_announces(void);

#endif
