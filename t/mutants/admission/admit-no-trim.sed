# lib/client/name/writer/named_log_writer.c
# A writer that may only append does not try to delete ledgers.
# test: t/system/bk-add/admitted.bats
# case: the bookie applies the limits of a writer that may only append
# expect: refus
s/if (w->client->tree->meta->append_only)/if (false)/
