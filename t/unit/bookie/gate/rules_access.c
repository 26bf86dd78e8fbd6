/* rules_access.c - tests the gate's rules for reads, ids, marks and shippers. */
#include "t/lib/fixtures/rules_world.h"

#define RANGE "/idgen-long/HOB-0000000001"
#define EXHAUST "next-id /idgen 2147483647;" DRAW
#define OWN_RECORD "create shipper:app.web {app.web@web:file,web,app.web};"
#define DB_RECORD "!create shipper:app.db {app.db@db:file,db,app.db};"
#define NO_CHAIN(id) "!delete " PAGE(id) "; !delete -bk/chains/" #id ";"
/* A service that cannot start leaves a record that names only its host. */
#define UNIT(host) "create shipper:" host ":unit {" host ":unit," host ",}"

/* clang-format off */
static const struct rules_case cases[] = {
	{"a machine reads the metadata of the logs that it may read or write", {
	    "get -bk/names/app.web; get -bk/chains/1; get " PAGE(1) "; get 11; get 19",
	    "get -bk/names/shared; get -bk/chains/6; get 16; get mark:16",
	    "get -bk/chains/3; list -bk/indexes/1; exists -bk/chains/1/holder",
	    "rights add=app.db; get -bk/names/app.db; get 13",
	    "get /LAYOUT; list /available; get =/bookies; exists -bk/chains; exists /00",
	    "begin; check -bk/chains/6; commit"}},
	{"a machine reads no other metadata", {
	    "get -bk/names/app.db > EACCESS",
	    "get -bk/chains/2 > EACCESS; get " PAGE(2) " > EACCESS",
	    "exists -bk/chains/2/holder > EACCESS; list -bk/indexes/2 > EACCESS",
	    "get 13 > EACCESS outside; get mark:13 > EACCESS; get 20 > EACCESS",
	    "get 99 > ENONODE; get -bk/chains/5 > ENONODE; get -bk/chains/99 > ENONODE",
	    "list -bk/chains > EACCESS; list /00 > EACCESS; get /underreplication > EACCESS",
	    "get -bk/waiting/1-ab > EACCESS; get /idgen/ID-0000000001 > EACCESS",
	    "get -bk/admitted > EACCESS; get -bk/unknown > EACCESS; get =/other > EACCESS",
	    "get =/lodgers/LAYOUT > EACCESS; get /LAYOUT/x > EACCESS",
	    "get -bk/chains/01 > EACCESS; get /00/000/L00011 > EACCESS; exists 0x > EACCESS",
	    "exists =/ledgers0 > EACCESS; exists /underreplication/ledgers/x > EACCESS",
	    "begin; check -bk/chains/2; commit > EACCESS",
	    "verify > EACCESS; acl /LAYOUT > EACCESS",
	    "rights read=*; get 20 > EACCESS; rights read=app.db; get 13; get 11 > EACCESS",
	    "get -bk/names/app.web; rights read=shared; get -bk/chains/1 > EACCESS"}},
	{"a right for all logs covers neither the keys nor the store itself", {
	    "rights read; get 13; list -bk/chains; verify; get -bk/admitted > EACCESS",
	    "rights read; acl /LAYOUT > EACCESS; set 13 > EACCESS; set -bk > EACCESS",
	    "rights monitor; get 13; verify; get -bk/admitted/gate > EACCESS",
	    "rights add; get 13; set /LAYOUT; set -bk/admitted > EACCESS",
	    "rights own add; set /LAYOUT > EACCESS; delete 13 > EACCESS",
	    "rights admin; get -bk/admitted; set -bk/admitted; acl /LAYOUT"}},
	{"a listing and a watch reveal only the machine's logs", {
	    "list -bk/names; names app.web new.web expired.web idle.web shared",
	    "rights read; list -bk/names;"
	        "names app.web new.web expired.web idle.web shared app.db",
	    "event -bk/names/app.web; event -bk/names/app.db > EACCESS; event 13",
	    "get -bk/chains/6; event -bk/chains/6; rights own; event -bk/chains/6 > EACCESS;"
	        "event " PAGE(6) " > EACCESS; event -bk/chains/6/holder > EACCESS;"
	        "event -bk/indexes/6 > EACCESS; event -bk/waiting/6-ab > EACCESS"}},
	{"the search for a chain's name learns only names that the machine may see", {
	    "get -bk/chains/2 > EACCESS; event -bk/chains/2",
	    "!delete -bk/names/new.web; race -bk/chains/3; get -bk/chains/3 > ENONODE",
	    "!set -bk/names/app.db damaged; !set -bk/names/app.web damaged; get -bk/chains/3"}},
	{"a machine leaves the directories and the cluster's nodes to the servers", {
	    "create -bk/chains > EEXIST; create -bk/names > EEXIST",
	    "delete -bk/chains > ENOTEMPTY; delete /00 > ENOTEMPTY",
	    "set -bk/chains > EACCESS; set -bk/names > EACCESS",
	    "set /LAYOUT > EACCESS; create /cookies/x > EACCESS; create -bk/x > EACCESS",
	    "delete -bk/names/app.web > EACCESS; set -bk/names/app.web 2 > EACCESS",
	    "rights read=shared; sequential /idgen/ID- > EACCESS",
	    "rights add=shared; sequential /idgen/ID-"}},
	{"a machine only draws ids, and releases its own", {
	    DRAW "delete /idgen/ID-0000000050; absent /idgen/ID-0000000050",
	    "!create /idgen/ID-0000000007; delete /idgen/ID-0000000007 > ENOTEMPTY",
	    "delete /idgen/ID-0000000007 > ENONODE",
	    "!ephemeral /idgen/ID-; delete /idgen/ID- > ENOTEMPTY",
	    "sequential /idgen/ID- data > EACCESS; ephemeral /idgen/ID- > EACCESS",
	    "create /idgen/ID- > EACCESS; set /idgen/ID- > EACCESS",
	    "sequential /idgen/ID-9 > EACCESS; create /idgen/ID-0000000099 > EACCESS",
	    "sequential /idgen/ID-/ID- > EACCESS; sequential /idgxn/ID- > EACCESS",
	    "!create " RANGE "; sequential /idgen/ID- > ESTORE; sequential " RANGE "/ID-"}},
	{"a machine begins a range of ids only after it has exhausted one", {
	    EXHAUST "!create /idgen-long; create " RANGE "; present " RANGE,
	    "create " RANGE " > EACCESS",
	    EXHAUST "create /idgen-long/HOB-0000000002 > EACCESS",
	    EXHAUST "ephemeral " RANGE " > EACCESS; create " RANGE " data > EACCESS",
	    EXHAUST "set " RANGE " > EACCESS; create " RANGE "/ID-5 > EACCESS",
	    EXHAUST "delete " RANGE " > ENOTEMPTY"}},
	{"a machine marks only its own ledgers for repair", {
	    "create mark:11; present mark:11; set mark:11; delete mark:11 > ENOTEMPTY",
	    "ephemeral mark:11 > EACCESS",
	    "create mark:13 > EACCESS; create mark:16 > EACCESS; create mark:19 > EACCESS"}},
	{"a transaction writes at most four nodes, one chain and one ledger", {
	    "begin; check 11; check -bk/chains/1; check /LAYOUT; check /LAYOUT; commit",
	    "begin; check 11; check /LAYOUT; check /LAYOUT; check /LAYOUT; check /LAYOUT;"
	        "commit > EACCESS",
	    "begin; check 11; check 12; commit > EACCESS",
	    "begin; check -bk/chains/1; check -bk/chains/3; commit > EACCESS",
	    "begin; check 11; set /LAYOUT; commit > EACCESS",
	    "rights add; begin; check 11; check 12; commit"}},
	{"the gate creates only the directories above a new node", {
	    "ephemeral -bk/waiting/1-ab; present -bk/waiting/1-ab",
	    "!delete -bk/names/app.web; !delete -bk/names/app.db; !delete -bk/names/shared;"
	        "!delete -bk/names/new.web; !delete -bk/names/expired.web;"
	        "!delete -bk/names/idle.web; !delete -bk/names;" DRAW "chain 50; begin;"
	        "create -bk/chains/50 @; create -bk/names/x.web 50; commit; get -bk/names/x.web;"
	        "present -bk/names/x.web",
	    NO_CHAIN(1) NO_CHAIN(2) NO_CHAIN(4) NO_CHAIN(5) NO_CHAIN(6) NO_CHAIN(7)
	        "!delete -bk/chains/3; !delete -bk/chains;" DRAW "chain 50; begin;"
	        "create -bk/chains/50 @; create -bk/names/x.web 50; commit;"
	        "present -bk/chains/50",
	    "delete -bk/waiting/1-ab; absent -bk/waiting",
	    "get -bk/chains/3; !delete -bk/chains/3; ephemeral -bk/chains/3/holder;"
	        "absent -bk/chains/3"}},
	{"a machine maintains the records of its own shippers", {
	    OWN_RECORD "get shipper:app.web; ephemeral running:app.web; get running:app.web;"
	        "set shipper:app.web {app.web@web:other,web,app.web};"
	        "set running:app.web; delete running:app.web; delete shipper:app.web",
	    "create shipper:app.web@db:file {app.web@db:file,db,app.web}",
	    "create shipper:app.db@web:file {app.db@web:file,web,app.db}",
	    UNIT("web") ";" UNIT("web.example"),
	    "host web.example;" UNIT("web") ";" UNIT("web.example")}},
	{"a machine cannot touch or occupy the record of another shipper", {
	    "create shipper:app.db {app.db@db:file,db,app.db} > EACCESS",
	    "create shipper:shared {shared@db:file,db,shared} > EACCESS",
	    "create shipper:app.db {app.web@web:file,web,app.web} > EACCESS",
	    "create shipper:db:unit {db:unit,web,} > EACCESS",
	    "create shipper:app.web garbage > EACCESS this record",
	    UNIT("db") " > EACCESS;" UNIT("wex") " > EACCESS;" UNIT("web2") " > EACCESS",
	    "host web.example;" UNIT("web.other") " > EACCESS",
	    "rights own add;" UNIT("db") " > EACCESS",
	    "ephemeral shipper:app.web {app.web@web:file,web,app.web} > EACCESS",
	    OWN_RECORD "create running:app.web > EACCESS",
	    OWN_RECORD "set shipper:app.web {app.db@db:file,db,app.db} > EACCESS",
	    OWN_RECORD "delete shipper:app.web; depends shipper:app.web",
	    DB_RECORD "get shipper:app.db > EACCESS; delete shipper:app.db > EACCESS;"
	        "ephemeral running:app.db {app.web@web:file,web,app.web} > EACCESS",
	    "!" UNIT("") "; unlist; get shipper::unit > EACCESS",
	    "get shipper:app.web > ENONODE"}},
	{0},
};
/* clang-format on */

int
main(void)
{
	return (run_rules_cases(cases));
}
