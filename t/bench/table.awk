# table.awk: formats benchmark results as a table and compares them with their targets.
#
# An input line is one run. It has six fields, separated by tabs: name, description,
# result, reference, the reference's result and the target. The target, such as ">= 2",
# applies to the ratio if there is a reference and to the result otherwise.
#
# Runs that differ only in their results become one row. Its results and its ratio are
# geometric means, and its interval is the 95% confidence interval of that same mean. The
# verdict is "unclear" unless the whole interval is on one side of the target.

function line(name, text, result, reference, other, ratio, target, verdict, spread,  s) {
	s = sprintf("%-13s %-39s %10s  %-16s %10s %5s  %-7s %-7s  %s", name, text,
	    result, reference, other, ratio, target, verdict, spread)
	sub(/ +$/, "", s)
	print s
}

# A value and its interval must be rounded alike, which preserves their order.
function rounded(value, is_ratio) {
	return sprintf(is_ratio ? "%.2f" : value >= 1000 ? "%.0f" : "%.4g", value)
}

function mean(values, row,  i, sum) {
	for (i = 1; i <= runs[row]; i++)
		sum += values[row, i]
	return sum / runs[row]
}

# Returns the 97.5% quantile of Student's t distribution. Above ten degrees of freedom
# it is an approximation.
function student(degrees,  quantiles) {
	split("12.71 4.30 3.18 2.78 2.57 2.45 2.36 2.31 2.26 2.23", quantiles, " ")
	return degrees <= 10 ? quantiles[degrees] : 1.96 + 2.7 / degrees
}

# Returns half the width of the confidence interval around a row's mean logarithm.
function margin(row, centre,  n, i, squares) {
	n = runs[row]
	for (i = 1; i <= n; i++)
		squares += (log_results[row, i] - log_others[row, i] - centre) ^ 2
	return n == 1 ? 0 : student(n - 1) * sqrt(squares / (n - 1) / n)
}

# The tolerance absorbs the rounding errors of log() and exp().
function meets(value, target,  words) {
	split(target, words, " ")
	if (words[1] == ">=")
		return value >= words[2] * (1 - 1e-9)
	return value <= words[2] * (1 + 1e-9)
}

function judge(low, high, target,  votes) {
	if (target == "")
		return ""
	votes = meets(low, target) + meets(high, target)
	return votes == 2 ? "met" : votes == 0 ? "MISSED" : "unclear"
}

function print_row(row,  field, is_ratio, result, other, centre, low, high, spread) {
	split(row, field, FS)
	is_ratio = field[3] != ""
	result = mean(log_results, row)
	other = mean(log_others, row)
	centre = result - other
	low = exp(centre - margin(row, centre))
	high = exp(centre + margin(row, centre))
	if (runs[row] > 1)
		spread = runs[row] ": " rounded(low, is_ratio) " to " rounded(high, is_ratio)
	line(field[1], field[2], rounded(exp(result)), field[3],
	    is_ratio ? rounded(exp(other)) : "",
	    is_ratio ? rounded(exp(centre), is_ratio) : "", field[4],
	    judge(low, high, field[4]), spread)
}

BEGIN { FS = "\t" }

{
	key = $1 FS $2 FS $4 FS $6
	if (++runs[key] == 1)
		order[++rows] = key
	log_results[key, runs[key]] = log($3)
	log_others[key, runs[key]] = $4 == "" ? 0 : log($5)
}

END {
	line("Name", "Measurement", "Result", "Reference", "Its result", "Ratio",
	    "Target", "Verdict", "Runs: interval")
	for (number = 1; number <= rows; number++)
		print_row(order[number])
}
