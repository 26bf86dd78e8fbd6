# lib/client/name/writer/named_log_writer.c
# A writer locks a log only if an ack quorum would accept its entries.
# test: t/unit/client/log/lock_rules.c
# case: a writer needs the permission of an ack quorum
# expect: no log is created
s/\.needed = p->ack_quorum/.needed = 1/
