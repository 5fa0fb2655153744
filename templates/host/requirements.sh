# Compares requirements with a host's report, like wizard/members/runtime/hosts/conditions.ts, which describes both formats.

# Prints SEVERITY, WHAT and HINT, separated by tabs, for each requirement in the file $1 that the report $2 violates.
find_violations() {
  LC_ALL=C awk -F '\t' '
    function add_fact(line,   key, value) {
      if (sub(/^setting /, "", line)) { sub(/="?/, " ", line); sub(/"$/, "", line) }
      key = substr(line, 1, index(line, " ") - 1)
      value = substr(line, length(key) + 2)
      if (value != "" && !seen[line]++) values[key, ++count[key]] = value
    }
    function is_below(value, limit,   parts, limits, size, at) {
      split(value, parts, "[.]")
      size = split(limit, limits, "[.]")
      for (at = 1; at <= size; at++) if (int(parts[at]) != int(limits[at])) return int(parts[at]) < int(limits[at])
      return 0
    }
    function passes(value, test, operand) {
      if (test == "below") return is_below(value, operand)
      if (test == "among" || test == "outside") return (value in listed) == (test == "among")
      if (test == "starts") value = substr(value, 1, length(operand))
      return (value "") == (operand "")
    }
    function holds(key, test, operand,   at, words) {
      split("", listed)
      for (at = split(operand, words, " "); at > 0; at--) listed[words[at]] = 1
      for (at = 1; at <= count[key]; at++) if (passes(values[key, at], test, operand)) return 1
      return 0
    }
    function expand(placeholder,   parts, text, at) {
      if (split(placeholder, parts, "/") == 2) return sprintf("%.1f", values[parts[1], 1] / parts[2])
      for (at = 1; at <= count[placeholder]; at++) text = text "" (at > 1 ? ", " : "") values[placeholder, at]
      return text
    }
    function fill(text,   filled) {
      while (match(text, "[{][A-Za-z_-]+(/[0-9]+)?[}]")) {
        filled = filled substr(text, 1, RSTART - 1) expand(substr(text, RSTART + 1, RLENGTH - 2))
        text = substr(text, RSTART + RLENGTH)
      }
      return filled text
    }
    FILENAME == ARGV[1] { add_fact($0); next }
    $1 == "if" { if (!holds($2, $3, $4)) is_met = 1; next }
    $1 == "unless" { if (holds($2, $3, $4)) is_met = 1; next }
    { if (!is_met) print fill($0); is_met = 0 }
  ' "$2" "$1"
}
