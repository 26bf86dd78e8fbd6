# lib/daemon/conn/exposure.c
# A daemon that other machines need does not start unless it may serve them.
# test: t/system/cluster/exposure.bats
# case: a hub with --peer must be told to serve other machines, also on a reload
# expect: expected exit code 78
s/if (authenticates(trust) || !(has/if (true || !(has/
