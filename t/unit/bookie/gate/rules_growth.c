/* rules_growth.c - tests which writes the gate charges to a key's allowance of growth. */
#include "t/lib/fixtures/rules_world.h"

#define TEN "xxxxxxxxxx"
#define FIFTY TEN TEN TEN TEN TEN
#define TEXT FIFTY FIFTY FIFTY
#define SMALL \
	"rights add max-growth=100; !create /full " TEXT "; !create /empty;"
#define OPEN "entries 12 1000 2000 3000;"

/* clang-format off */
static const struct rules_case cases[] = {
	{"a write that adds more than the allowance must wait", {
	    SMALL "create /new > ESTORE max-growth; set /empty " TEXT " > ESTORE",
	    SMALL "refilled; set /empty " TEN "; depends /empty; refilled > EINVAL",
	    SMALL "spend; get /full; set /full " TEXT "; delete /full",
	    SMALL "fail /empty; set /empty > EIO",
	    "rights own admin max-growth=100; create /new"}},
	{"a transaction is credited only with the data that it removes", {
	    SMALL "begin; set /full; set /empty " TEXT "; commit",
	    SMALL "begin; check /full; set /empty " TEXT "; commit > ESTORE",
	    SMALL "begin; set /full; set /full " TEXT "; set /empty " TEXT "; commit > ESTORE",
	    SMALL "fail /empty; begin; set /empty; commit > EIO"}},
	{"the writes that finish work use a reserve, and only a small close exceeds it", {
	    "rights own max-growth=1; ephemeral -bk/chains/1/holder;"
	        "ephemeral -bk/waiting/1-ab > ESTORE",
	    "spend; ephemeral -bk/chains/1/holder > ESTORE",
	    "spend; ledger 12; key bk.claim 1; set 12 . > ESTORE",
	    "spend;" OPEN CLOSED(2) "set 12 .",
	    "spend;" OPEN CLOSED(2) "key bk.file.1 " TEXT "; key bk.file.2 " TEXT ";"
	        "set 12 . > ESTORE",
	    "spend;" OPEN "fragment 1 1 b2:3181 b1:3181; set 12 . > ESTORE"}},
	{0},
};
/* clang-format on */

int
main(void)
{
	return (run_rules_cases(cases));
}
