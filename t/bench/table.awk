# table.awk: formats benchmark rows as a table and marks the missed targets.
#
# A row has six fields, separated by tabs: name, description, result, reference,
# the reference's result and the target. The target, such as ">= 2", applies to the
# ratio if there is a reference and to the result otherwise.

function line(name, text, result, reference, other, ratio, target, verdict,  s) {
	s = sprintf("%-13s %-39s %10s  %-16s %10s %5s  %-7s %s", name, text,
	    result, reference, other, ratio, target, verdict)
	sub(/ +$/, "", s)
	print s
	fflush()
}

function rounded(value) {
	return value != "" && value >= 1000 ? sprintf("%.0f", value) : value
}

BEGIN {
	FS = "\t"
	line("Name", "Measurement", "Result", "Reference", "Its result", "Ratio",
	    "Target", "Verdict")
}

{
	value = $4 == "" ? $3 : $3 / $5
	split($6, target, " ")
	met = target[1] == ">=" ? value >= target[2] : value <= target[2]
	line($1, $2, rounded($3), $4, rounded($5),
	    $4 == "" ? "" : sprintf("%.2f", value), $6,
	    $6 == "" ? "" : met ? "met" : "MISSED")
}
