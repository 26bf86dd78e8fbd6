#!/usr/bin/env bats
# Counts and fields for the lines of particular programs.
# stores: local
# sanitizers
# files: in memory

# shellcheck disable=SC2034,SC2154 # variables of bats and of the loaded files
load ../../lib/shell/common
load ../../lib/shell/damage
load read-fields

setup() {
	enter_own_folder
	single_copy_cluster
	logs=0
}

@test "a tally warns of the entries that have a key of -o beyond a flaw" {
	store '{"ms":1,"s":200}' '{"ms":2,"up":0.1, 0.2,"s":502,"p":"/"}' '{"ms":3}' '{"s":50'
	run -0 --separate-stderr bk-read --tally -o '%{s}%{s}' "$log"
	[[ $output = $'3\t\n1\t200200' && ${#stderr_lines[@]} = 1 ]]
	[[ $stderr = *"--tally: could not judge 2 entries "*"the key 's'"* ]]
	run -0 --separate-stderr bk-read --stats ms -o '%{s}' "$log"
	[[ $stderr = *"--stats: could not judge 1 entry "*"the key 's'"* ]]
	run -0 --separate-stderr bk-read --tally -o '%{ms}' "$log"
	[ -z "$stderr" ]
	run -0 --separate-stderr bk-read --tally -o '%{s}' --omit 50 "$log"
	[ -z "$stderr" ]
}

@test "the client of ingress-nginx is the first address in its brackets" {
	rest='- - [09/Mar/2026:14:05:07 +0100] "GET /a HTTP/1.1" 500 1'
	has "10.0.0.9 - [10.0.0.1] $rest" 10.0.0.1 client
	has "10.0.0.9 - [10.0.0.1, 10.0.0.2] $rest" 10.0.0.1 client
	has "[::1]:4711 $rest" '[::1]:4711' client
}

@test "the members of a Ruby or Perl hash are not pairs" {
	has 'status=200 params={"id"=>"7", "status"=>"open x=1"} view=4' '200|||4' status id x view
	has "status=200 args { 'status'=>3 }" 200 status
	has 'op=>3 "k"=">3"' '>3|>3' op k
}

@test "a stray quote at the end of a word hides no pair" {
	has 'no 5" disk status=500 id="a b"' '500|a b' status id
	has "msg='avc: cmdline=\"sh -c 'x'\" tclass=service exe=\"/bin/sh\"'" service tclass
	has 'got b"x status=1 YQ==" id="a"' '|a' status id
}

@test "an audit record that has lost its group separator keeps its result" {
	has "msg='op=login res=failed'UID=\"root\" AUID=\"unset\"" 'failed|unset' res AUID
}
