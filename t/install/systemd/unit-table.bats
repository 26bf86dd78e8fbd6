#!/usr/bin/env bats
# Compares the table of units in bk-operate(7) with the unit files.
# suite: ops

# shellcheck disable=SC2154 # variables of common.bash
load ../../lib/shell/common

# row UNIT SETTINGS VARIABLE...
row() {
	echo "$1 $2 $(printf '%s\n' "${@:3}" | sort | xargs)"
}

@test "the manual lists every unit with its settings file and variables" {
	sed -n '/^\.Ss The systemd units/,/^\.El/p' "$top/man/bk-operate.7" |
	    tr -d '()' | awk -F ' Ta ' '/^\.It [a-z]/ { print substr($1, 5), $3, $4 }' >table
	while read -ra words; do
		row "${words[@]}"
	done <table | sort >listed
	for file in "$top"/*/units/*.{service,socket,timer}; do
		unit=$(basename "$file" .service)
		settings=$(sed -n 's/%i/X/; s,^EnvironmentFile=-/etc/bk/,,p' "$file")
		[[ $file != *.service ]] || settings=${settings:-config}
		mapfile -t variables < <(grep -v '^#' "$file" | grep -oP '\$\{?\K(?!MAINPID)\w+')
		row "${unit/@/@X}" "${settings:-none}" "${variables[@]:-none}"
	done | sort | diff listed -
}

@test "each unit with a settings file declares the variables that it uses" {
	for file in "$top"/*/{etc,*/units}/*.service; do
		[ "$(sed -n 's/^Environment *= *BK_UNIT_VARIABLES=//p' "$file")" = \
		    "$(grep -v '^#' "$file" | grep -oP '\$\{?\K(?!MAINPID)\w+' | LC_ALL=C sort | paste -sd ,)" ]
	done
}
