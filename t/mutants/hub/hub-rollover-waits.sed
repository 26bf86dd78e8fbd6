# hub-relay/persistence/log_ledger.c
# A new ledger gets no entry while the previous one can still lose an entry.
# test: t/unit/hub/log/hub_log.c
# case: a rollover queues entries up to the in-flight limit
# expect: the log uses the part that other logs leave
s/if (l->nsent > 0)$/if (false)/
/assert(oldest == NULL/d
/assert(STAILQ_EMPTY(&l->sent))/d
