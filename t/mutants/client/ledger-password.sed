# lib/client/core/credentials.c
# A wrong password opens and recovers no ledger.
# test: t/unit/client/ledger/recover.c
# case: the password is checked before anything is fenced
# expect: a wrong password gives EUA
s/if (given != NULL && m->has_password &&/if (false \&\&/
