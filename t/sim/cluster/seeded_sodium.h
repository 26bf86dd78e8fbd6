/*
 * seeded_sodium.h - makes libsodium's random numbers reproducible by drawing
 * them from the simulation's generator.
 */
#ifndef T_SEEDED_SODIUM_H
#define T_SEEDED_SODIUM_H

#include "t/sim/sim.h"

/* Draw all further libsodium random numbers from simulation s. */
void sodium_use_sim(struct sim *s);

#endif
