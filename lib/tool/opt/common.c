/* common.c - the values of the options all programs share. */
#include "tool/opt/common.h"

struct bk_common bk_common;
