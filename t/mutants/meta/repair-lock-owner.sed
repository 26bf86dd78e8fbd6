# lib/meta/underrep/underrep_lock.c
# A repair lock belongs only to the session that created it.
# test: t/unit/meta/underrep.c
# case: only one session holds a ledger's repair lock
# expect: a second session cannot lock it
/^bk_underrep_check_lock(/,/^}/s/stat\.owner != bk_meta_session(tree->meta)/false/
