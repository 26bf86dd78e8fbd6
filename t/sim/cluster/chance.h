/*
 * chance.h - what libsodium is asked for comes from the seed, too.
 */
#ifndef T_CHANCE_H
#define T_CHANCE_H

#include "t/sim/sim.h"

/* From now on, of this simulation. */
void chance_of(struct sim *s);

#endif
