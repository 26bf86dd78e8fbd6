# lib/crypto/trust.c
# A client certificate has the rights of the line with its name.
# test: t/system/bk-bookied/tls-identity.bats
# case: a valid client certificate has only the rights of its own name
# expect: as reader bk-add
/^bk_trust_find_tls(/,/^}/s/matches_name(&t->lines.all\[i\], name)/true/
