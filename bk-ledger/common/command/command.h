/*
 * command.h - the subcommands of bk-ledger.
 *
 * Each function receives an argv that starts with the name of the subcommand
 * and returns the exit status of the program.
 */
#ifndef LEDGER_COMMAND_H
#define LEDGER_COMMAND_H

int command_admit(int argc, char **argv);
int command_backup(int argc, char **argv);
int command_balance(int argc, char **argv);
int command_bookie(int argc, char **argv);
int command_bookies(int argc, char **argv);
int command_check(int argc, char **argv);
int command_close(int argc, char **argv);
int command_cluster(int argc, char **argv);
int command_compact(int argc, char **argv);
int command_config(int argc, char **argv);
int command_create(int argc, char **argv);
int command_delete(int argc, char **argv);
int command_du(int argc, char **argv);
int command_dump(int argc, char **argv);
int command_export(int argc, char **argv);
int command_import(int argc, char **argv);
int command_index(int argc, char **argv);
int command_keygen(int argc, char **argv);
int command_list(int argc, char **argv);
int command_load(int argc, char **argv);
int command_logs(int argc, char **argv);
int command_metrics(int argc, char **argv);
int command_owner(int argc, char **argv);
int command_recover(int argc, char **argv);
int command_replicate(int argc, char **argv);
int command_restore(int argc, char **argv);
int command_revoke(int argc, char **argv);
int command_set(int argc, char **argv);
int command_show(int argc, char **argv);
int command_status(int argc, char **argv);
int command_truncate(int argc, char **argv);

#endif
