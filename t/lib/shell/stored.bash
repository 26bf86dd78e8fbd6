# Asks a shipper how many lines the bookies have acknowledged. Load after common.bash.
# The shipper needs the option --metrics unix:http.
# shellcheck shell=bash

# has_stored N: the shipper has stored N lines since its start. N is a regular expression.
has_stored() {
	curl -s --max-time 60 --unix-socket http http://localhost/metrics >metrics.txt &&
	    grep -qx "bk_shipper_stored_lines_total $1" metrics.txt
}
