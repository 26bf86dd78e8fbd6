#!/usr/bin/env bats
# The programs limit the lines that they read, escape the text that they print, and take
# no decision from the wording of their own messages.
# files: in memory

load ../../lib/shell/common

endless() {
	tr '\0' "$1" </dev/zero 2>/dev/null
}

@test "delete and load refuse an endless line" {
	local byte
	bk-ledger create -q kept
	for byte in x ' ' '\t' '\0'; do
		run -65 timeout 60 bk-ledger delete -y - < <(echo kept; endless "$byte")
		[[ $output == *'line 2: '@('the line is too long'|'not text')* ]]
		run -65 timeout 60 bk-ledger load < <(endless "$byte")
		[[ $output == *'line 1: the line is too long'* ]]
	done
	bk-ledger show kept
	printf 'kept\t%0100000d\n' 0 | bk-ledger delete -y -
	run -66 bk-ledger show kept
}

@test "load accepts the longest line of a dump" {
	export BK_CLUSTER=local:$dir/cluster
	bk-ledger cluster init
	printf 'cookie\t%0200d:1\t%s\n' 0 "$(head -c 1000000 /dev/zero | base64 -w 0)" >line
	sed 's/^/\xef\xbb\xbf/; s/$/\r/' line | bk-ledger load
	bk-ledger dump | grep ^cookie | cmp - line
}

@test "property keys and settings have only their control characters escaped" {
	local text=$'a\tb\nc\e[2J\x7f\xc2\x9b \\n é' shown='a\tb\nc\x1b[2J\x7f\xc2\x9b \n é' id
	id=$(bk-ledger create -q --property "$text=1")
	bk-ledger show "$id" | grep -Fx "property	$shown	\"1\""
	bk-ledger show -J "$id" | jq -e --arg key "$text" '.properties[$key] == "1"'
	bk-ledger config --key-file "/$text" | grep -Fx "key-file	/$shown	command line"
	bk-ledger config --key-file "/$text" -J | jq -es --arg v "/$text" 'any(.value == $v)'
	run -64 bk-ledger "$text"
	[[ $output == *'a?b?c?[2J??? \n é'* ]]
}

@test "the sources compare no sentence" {
	cd "$top"
	# The code in the folder zk reads the responses of ZooKeeper.
	run -1 grep -rPzl --include='*.c' --exclude-dir=zk \
	    '\bstr(n?(case)?cmp|str)\([^()"]+"[^"\n]*[a-z] [a-z]+ [a-z]' bk-* hub-* lib
}
