# t/bench/table.awk formats the results of the benchmarks.

load ../../lib/shell/common

@test "the benchmark table marks the targets that are missed" {
	printf '%s\t%s\t%s\t%s\t%s\t%s\n' \
	    fast rate 30 peer 10 '>= 2' slow rate 19.99 peer 10 '>= 2' \
	    small bytes 8 '' '' '<= 8' large bytes 9 '' '' '<= 8' \
	    plain bytes 9 '' '' '' | awk -f "$top/t/bench/table.awk" >table
	grep -E '^fast .* 3\.00 +>= 2 +met$' table
	grep -E '^small .* met$' table
	grep -E '^plain .* 9$' table
	[ "$(awk '/MISSED/ { printf "%s ", $1 }' table)" = 'slow large ' ]
}
