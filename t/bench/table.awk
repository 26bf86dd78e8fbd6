# table.awk: formats benchmark results as a table and compares them with their targets.
#
# An input line is one run. It has six fields, separated by tabs: name, description,
# result, reference, the reference's result and the target. The target, such as ">= 2",
# applies to the ratio if there is a reference and to the result otherwise.
#
# Runs that differ only in their results become one row, which shows the medians and the
# 95% confidence interval of the runs' geometric mean. The verdict is "unclear" unless
# the row's value and that whole interval are on the same side of the target.

function line(name, text, result, reference, other, ratio, target, verdict, spread,  s) {
	s = sprintf("%-13s %-39s %10s  %-16s %10s %5s  %-7s %-7s  %s", name, text,
	    result, reference, other, ratio, target, verdict, spread)
	sub(/ +$/, "", s)
	print s
}

function rounded(value, digits) {
	return sprintf(value >= 10 ^ (digits - 1) ? "%.0f" : "%." digits "g", value)
}

function median(values, row,  n, i, k, sorted) {
	n = runs[row]
	for (i = 1; i <= n; i++) {
		for (k = i; k > 1 && sorted[k - 1] > values[row, i]; k--)
			sorted[k] = sorted[k - 1]
		sorted[k] = values[row, i]
	}
	return (sorted[int((n + 1) / 2)] + sorted[int(n / 2) + 1]) / 2
}

# Returns the 97.5% quantile of Student's t distribution. Above ten degrees of freedom
# it is an approximation.
function student(degrees,  quantiles) {
	split("12.71 4.30 3.18 2.78 2.57 2.45 2.36 2.31 2.26 2.23", quantiles, " ")
	return degrees <= 10 ? quantiles[degrees] : 1.96 + 2.7 / degrees
}

# Sets low and high to the confidence interval of a row that has several runs.
function estimate(row,  n, i, logs, mean, squares, margin) {
	n = runs[row]
	for (i = 1; i <= n; i++) {
		logs[i] = log(results[row, i] / others[row, i])
		mean += logs[i] / n
	}
	for (i = 1; i <= n; i++)
		squares += (logs[i] - mean) ^ 2
	margin = student(n - 1) * sqrt(squares / (n - 1) / n)
	low = exp(mean - margin)
	high = exp(mean + margin)
}

# The tolerance absorbs the rounding errors of log() and exp().
function meets(value, target,  words) {
	split(target, words, " ")
	if (words[1] == ">=")
		return value >= words[2] * (1 - 1e-9)
	return value <= words[2] * (1 + 1e-9)
}

function judge(value, target,  votes) {
	if (target == "")
		return ""
	votes = meets(value, target) + meets(low, target) + meets(high, target)
	return votes == 3 ? "met" : votes == 0 ? "MISSED" : "unclear"
}

function print_row(row,  field, result, other, value, spread) {
	split(row, field, FS)
	result = median(results, row)
	other = median(others, row)
	low = high = value = result / other
	if (runs[row] > 1) {
		estimate(row)
		spread = runs[row] ": " rounded(low, 3) " to " rounded(high, 3)
	}
	line(field[1], field[2], rounded(result, 4), field[3],
	    field[3] == "" ? "" : rounded(other, 4),
	    field[3] == "" ? "" : sprintf("%.2f", value), field[4],
	    judge(value, field[4]), spread)
}

BEGIN { FS = "\t" }

{
	key = $1 FS $2 FS $4 FS $6
	if (++runs[key] == 1)
		order[++rows] = key
	results[key, runs[key]] = $3 + 0
	others[key, runs[key]] = $4 == "" ? 1 : $5 + 0
}

END {
	line("Name", "Measurement", "Result", "Reference", "Its result", "Ratio",
	    "Target", "Verdict", "Runs: interval")
	for (number = 1; number <= rows; number++)
		print_row(order[number])
}
