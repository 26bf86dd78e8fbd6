/* rules_ledgers.c - tests the gate's rules for the metadata of ledgers. */
#include "t/lib/fixtures/rules_world.h"

#define NEW DRAW LEDGER(50, 1, "app.web")
#define REFUSED "create 50 . > EACCESS"
/* The ledger 12 gets three confirmed entries, and is loaded. */
#define OPEN "entries 12 1000 2000 3000;"
#define FIXED "set 12 . > EACCESS settings"
#define MOVED(first) "fragment 1 " #first " b2:3181 b1:3181;"
#define NOTE(entries) "key bk.parked 1," #entries ",3,2000,2000,1,5000;"
#define AT_CREATION(key) \
	NEW "key " key " 1; create 50 .; ledger 50; key " key \
	    " 2; set 50 . > EACCESS"
#define UNTIL_CLOSED(key) \
	"ledger 12; key " key " 1; set 12 .; stored 12 " key " 1;" \
	"ledger 11; key " key " 1; set 11 . > EACCESS"
#define IGNORED(key) "ledger 12; key " key " 1; set 12 .; stored 12 " key " -"

/* clang-format off */
static const struct rules_case cases[] = {
	{"a new ledger belongs to a log of the machine, and has an id that it has drawn", {
	    NEW "create 50 .; present 50; depends -bk/chains/1; stored 50 bk.name app.web",
	    NEW "create 51 . > EEXIST; reconnect; create 50 . > EEXIST",
	    NEW "create 50 .; delete 50; create 50 . > EEXIST",
	    NEW "key bk.chain;" REFUSED,
	    NEW "key bk.name new.web;" REFUSED "; key bk.name;" REFUSED,
	    DRAW LEDGER(50, 2, "app.db") REFUSED,
	    DRAW LEDGER(50, 6, "shared") REFUSED,
	    DRAW LEDGER(50, 5, "gone.web") "create 50 . > EFENCED",
	    DRAW LEDGER(50, 3, "new.web") "get -bk/chains/3; !delete -bk/chains/3;"
	        "create 50 . > EFENCED"}},
	{"a new ledger is persistent, valid and empty", {
	    NEW "ephemeral 50 . > EACCESS; sequential 50 . > EACCESS",
	    NEW "create 50 garbage > EACCESS invalid",
	    NEW "field format 2;" REFUSED,
	    NEW "field has_password 0;" REFUSED,
	    NEW "field has_ctime 0;" REFUSED,
	    NEW "field ctime_ms -1;" REFUSED,
	    NEW "field ctime_ms 1125899906842624;" REFUSED,
	    NEW "field state 2;" REFUSED,
	    NEW "field state 3; field last_entry 0;" REFUSED,
	    NEW "field state 3; field length 1;" REFUSED,
	    NEW "field state 3; create 50 .",
	    NEW MOVED(5) REFUSED,
	    NEW "fragment 0 5 b0:3181 b1:3181;" REFUSED}},
	{"an ensemble lists only bookies of the cluster, each once", {
	    NEW "fragment 0 0 b2:3181 b3:3181; fail /cookies/b2:3181; create 50 .",
	    NEW "fragment 0 0 b0:3181 new:3181; create 50 .",
	    NEW "fragment 0 0 b0:3181 b0:3181;" REFUSED,
	    NEW "fragment 0 0 b0:3181 other:3181;" REFUSED,
	    "ledger 12; fragment 0 0 b0:3181 old:3181; !set 12 .;"
	        NEW "fragment 0 0 old:3181 b1:3181; create 50 .",
	    NEW "fragment 0 0 b0:3181 ..;" REFUSED,
	    OPEN "fragment 1 3 b0:3181 other:3181; set 12 . > EACCESS"}},
	{"a machine changes only the ledgers that it may write, at their version", {
	    "ledger 12; set 12 .; depends 12",
	    "ledger 13; set 13 . > EACCESS; ledger 16; set 16 . > EACCESS",
	    "ledger 19; set 19 . > EACCESS; ledger 20; set 20 . > EACCESS",
	    "rights own add; ledger 12; key bk.name; !set 12 .; set 12 . > EACCESS",
	    "ledger 12; set 99 . > ENONODE; depends 99",
	    "ledger 12; set 123456 . > ENONODE; depends /00/0012",
	    "ledger 12; version 7; set 12 . > EVERSION; version 0; set 12 .",
	    "set 12 garbage > EACCESS invalid"}},
	{"the settings of a ledger are fixed", {
	    "ledger 12; field format 2; !set 12 .; key bk.name app.web; field format 3;"
	        "set 12 . > EACCESS",
	    "ledger 12; field format 2;" FIXED,
	    "ledger 12; fragment 0 0 b0:3181 b1:3181 b2:3181;" FIXED,
	    "ledger 12; field ack_quorum 1; !set 12 .; field write_quorum 1;" FIXED,
	    "ledger 12; field ack_quorum 1;" FIXED,
	    "ledger 12; field digest 1;" FIXED,
	    "ledger 12; field has_ctime 0;" FIXED,
	    "ledger 12; field ctime_ms 1;" FIXED,
	    "ledger 12; field has_password 0;" FIXED,
	    "ledger 12; password secret;" FIXED}},
	{"a ledger is never reopened", {
	    "ledger 12; field state 2; set 12 .; field state 1; set 12 . > EACCESS",
	    "ledger 14; field state 2; set 14 . > EACCESS"}},
	{"a closed ledger keeps its entries, its bookies and its time of closing", {
	    "ledger 11; set 11 .; stored 11 bk.closed.at *",
	    "ledger 11; field last_entry 1; set 11 . > EACCESS",
	    "ledger 11; field length 4; set 11 . > EACCESS",
	    "ledger 11;" MOVED(2) "set 11 . > EACCESS",
	    "ledger 11;" MOVED(2) "!set 11 .;" MOVED(1) "set 11 . > EACCESS",
	    "ledger 11; fragment 0 0 b2:3181 b1:3181; set 11 . > EACCESS"}},
	{"a ledger is closed only at its end", {
	    OPEN CLOSED(2) "set 12 .; stored 12 last_entry 2",
	    OPEN CLOSED(1) "set 12 . > EACCESS",
	    OPEN CLOSED(3) "set 12 . > EACCESS",
	    OPEN CLOSED(2) MOVED(9) "set 12 .; stored 12 last_fragment 0",
	    "unconfirmed 12 1000 2000 3000;" CLOSED(2) MOVED(2) "set 12 .;"
	        "stored 12 last_fragment 2",
	    OPEN CLOSED(2) "exhaust; set 12 . > ENOTENOUGH",
	    OPEN CLOSED(2) "kill 0; kill 1; set 12 . > ENOTENOUGH"}},
	{"checking a valid close sends two read requests to a bookie", {
	    OPEN CLOSED(2) "set 12 .; reads 2"}},
	{"a new fragment takes no confirmed entry, and skips none", {
	    OPEN MOVED(3) "set 12 .; stored 12 last_fragment 3",
	    OPEN MOVED(1) "set 12 . > EVERSION; stored 12 last_fragment 3",
	    OPEN "fragment 0 0 b2:3181 b1:3181; set 12 . > EVERSION;"
	        "stored 12 last_fragment 3",
	    OPEN MOVED(4) "set 12 . > EACCESS",
	    OPEN MOVED(3) "!set 12 .; fragment 1; set 12 . > EACCESS",
	    OPEN MOVED(3) "!set 12 .; fragment 0 0 b3:3181 b1:3181; set 12 . > EACCESS"}},
	{"only a new fragment of an unfenced ledger has a perishable verdict", {
	    OPEN MOVED(3) "set 12 .; perishable",
	    OPEN MOVED(3) NOTE(3) "set 12 .; perishable",
	    OPEN NOTE(3) "set 12 .; lasting",
	    OPEN CLOSED(2) MOVED(3) "set 12 .; lasting"}},
	{"a ledger is parked only at its confirmed end", {
	    OPEN NOTE(3) "set 12 .; stored 12 bk.parked 1,3,3,1000,3000,1,5000",
	    OPEN NOTE(2) "set 12 . > EACCESS",
	    OPEN NOTE(4) "set 12 . > EACCESS",
	    "entries 12 1000 2000 0;" NOTE(3) "set 12 . > ESTORE",
	    "entries 12 1000 2000 1125899906842625;" NOTE(3) "set 12 . > ESTORE"}},
	{"the times of a closed ledger hide no entry", {
	    OPEN CLOSED(2) "key bk.times 2000,2000,1; set 12 .; stored 12 bk.times 1000,3000,1",
	    OPEN CLOSED(2) "key bk.times 1000,3000,9; set 12 .; stored 12 bk.times 1000,3000,1",
	    "entries 12 1000 2000 0;" CLOSED(2) "key bk.times 1,1,1; set 12 .;"
	        "stored 12 bk.times -",
	    "ledger 12; key bk.lag 5000; key bk.lag.chain 1; key bk.chain; !set 12 .;"
	        "entries 12 2000 1000 3000;" CLOSED(2) "key bk.times 2000,2000,1; set 12 .;"
	        "stored 12 bk.times 1000,3000,0,1000",
	    "ledger 12;" CLOSED(-1) "key bk.times 0,0,1; set 12 .; stored 12 bk.times *"}},
	{"each property changes only while its writer may choose it", {
	    NEW "key other 1;" REFUSED "; key other; key bk.lost 1;" REFUSED,
	    NEW "key bk.restored 1;" REFUSED,
	    "ledger 12; key other 1; set 12 . > EACCESS",
	    "ledger 12; key other 1; !set 12 .; set 12 .; key other; set 12 . > EACCESS",
	    "ledger 12; key bk.name new.web; set 12 . > EACCESS",
	    "ledger 12; key bk.chain 3; set 12 . > EACCESS",
	    "ledger 12; key bk.lag 1; set 12 . > EACCESS",
	    "ledger 12; key bk.lag.chain 1; set 12 . > EACCESS",
	    AT_CREATION("bk.run"), AT_CREATION("bk.stream"), AT_CREATION("bk.seal"),
	    UNTIL_CLOSED("bk.seal.key"), UNTIL_CLOSED("bk.claim"), UNTIL_CLOSED("bk.close"),
	    UNTIL_CLOSED("bk.stop"), UNTIL_CLOSED("bk.journal"), UNTIL_CLOSED("bk.saved"),
	    UNTIL_CLOSED("bk.source"),
	    "ledger 11; key bk.file.1 1; key bk.positions 1; set 11 .; stored 11 bk.file.1 1",
	    "ledger 12; key bk.line-times 1; set 12 . > EACCESS"}},
	{"only the gate sets the properties that readers and retention trust", {
	    IGNORED("bk.earlier"), IGNORED("bk.previous"), IGNORED("bk.created.at"),
	    IGNORED("bk.empty"), IGNORED("bk.empty.after"), IGNORED("bk.times"),
	    IGNORED("bk.outliers"), IGNORED("bk.parked"), IGNORED("bk.closed.at"),
	    NEW "key bk.earlier 1; create 50 .; stored 50 bk.earlier -;"
	        "stored 50 bk.created.at *"}},
	{"a ledger is deleted only if no log lists it or can list it meanwhile", {
	    "delete 18; absent 18; depends -bk/chains/1",
	    "delete 11 > EACCESS; delete 12 > EACCESS; delete 19 > EACCESS",
	    "!delete " PAGE(5) "; !delete -bk/chains/5; delete 15 > EACCESS",
	    "fail -bk/chains/1; delete 18 > EIO",
	    "begin; check /LAYOUT; delete 18; commit > EACCESS",
	    DRAW LEDGER(50, 4, "expired.web") "create 50 .; chain 4; record count 2; begin;"
	        "set -bk/chains/4 @; set " PAGE(4) " [14,50]; delete 50; commit > EACCESS"}},
	{0},
};
/* clang-format on */

int
main(void)
{
	return (run_rules_cases(cases));
}
