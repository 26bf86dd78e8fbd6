#!/usr/bin/env bats
# Guards the binary interface of libbk, which t/lib/data/libbk.abi records.
# suite: ops

load ../lib/shell/common

abi=$data/libbk.abi
library=$build/lib/libbk.so.1

# Prints the recorded functions as NAME@@VERSION.
recorded_functions() {
	awk -F '[(,] *' '/^FUNCTION/ { print $4 "@@" $2 }' "$abi" | sort
}

# compile_abi DIRECTORY: compiles the recorded interface against the directory's bk.h.
compile_abi() {
	cc -std=c11 -Wall -Werror -fsyntax-only -I"$1" -x c "$abi"
}

@test "libbk.so.1 has its soname and exports exactly the recorded, versioned symbols" {
	recorded_functions >recorded
	[ -s recorded ]
	[ "$(wc -l <recorded)" -le 69 ]
	nm -DP --defined-only "$library" | awk '$2 != "A" { print $1 }' | sort |
	    diff recorded -
	readelf -d "$library" >dynamic
	grep -F 'Library soname: [libbk.so.1]' dynamic
	grep -w NODELETE dynamic
	run -1 grep -E 'PATH|TEXTREL|STATIC_TLS|libbkprivate' dynamic
}

@test "libbk.a defines no other global symbols than libbk.so.1" {
	nm -gP --defined-only "$build/lib/libbk.a" | awk 'NF > 1 { print $1 }' | sort |
	    diff <(recorded_functions | cut -d @ -f 1 | sort) -
}

@test "bk.h has exactly the recorded prototypes, constants and struct members" {
	compile_abi "$build/include"
	cc -E -P -dD "$build/include/bk.h" >header
	grep -oP '\bbk_\w+(?=\()' header | sort |
	    diff <(recorded_functions | cut -d @ -f 1 | sort) -
	grep -oP '^#define \KBK_\w+(?= +\S)' header | sort |
	    diff <(grep -oP '^CONSTANT\(\K\w+' "$abi" | sort) -
	sed -n '/^struct bk_.* {/,/^}/s/.*[ *]\(\w*\);$/\1/p' header |
	    diff <(grep -oP '^MEMBER\(\w+, \K\w+' "$abi") -
}

@test "the record detects a changed constant, parameter or struct" {
	local change
	for change in 's/BK_FENCED 6/BK_FENCED 60/' 's/int timeout_ms/long timeout_ms/' \
	    's/^\tsize_t size;/\tint size;/' 's/^\tint64_t entry;/& int more;/'; do
		sed "$change" "$build/include/bk.h" >bk.h
		run -1 compile_abi .
		[[ $output =~ has\ changed|conflicting\ types|callers\ allocate ]]
	done
}

@test "bk.h compiles alone as C89, C99 and C++, and C++ can link the library" {
	local strict=(-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wundef -Werror
	    -I"$build/include") standard
	printf '#include <bk.h>\n#include <bk.h>\n' >main.c
	echo 'int main(void) { return !bk_version(); }' >>main.c
	for standard in c89 c99; do
		cc -std=$standard "${strict[@]}" -Wstrict-prototypes -fsyntax-only main.c
	done
	c++ -std=c++98 "${strict[@]}" -fsyntax-only -x c++ main.c
	c++ -std=c++17 "${strict[@]}" -x c++ main.c -L"$build/lib" -lbk
	LD_LIBRARY_PATH=$build/lib ./a.out
}

@test "libbk.so.1 imports nothing that prints, exits, forks or handles signals" {
	nm -DPu "$library" | sed 's/[@ ].*//; s/^__\(.*\)_chk$/\1/' >imports
	grep -x pthread_create imports
	run -1 grep -xE -e '_?exit|_Exit|quick_exit|v?(err|warn)x?|error|v?fork|daemon' \
	    -e '(__sysv_)?signal|sigaction|alarm' \
	    -e 'v?printf|puts|putchar|perror|stdout|stderr' imports
}

@test "libbk.so.1 uses every library that it depends on, and lacks none" {
	ldd -r "$library" >loaded
	run -1 grep -E 'undefined symbol|not found' loaded
	prints_nothing ldd -u "$library"
}
