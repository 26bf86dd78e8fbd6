# bk-bookied/cluster/collection/damage_review.c
# A preserved log is kept while a ledger in limbo needs the bookie.
# test: t/unit/bookie/cluster/loss_rules.c
# case: an unknown loss affects every ledger that lists the bookie
# expect: the damaged log stays preserved
/^review_preserved(/,/^}/s/if (!is_needed && !\*is_outdated/if (!*is_outdated/
