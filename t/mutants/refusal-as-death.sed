# hub-relay/ownership/peers.c hubs
# A refused connection alone does not prove that a hub is dead.
# expect: times during a lasting partition
# seed: 216
s/if (ping_is_answered(&p->ping))/if (p->has_refused) return (PEER_DEAD); else &/
