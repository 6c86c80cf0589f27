# Sourced by `run`, `all` and `search`. Defines `step`, and prints a summary when the script ends.

results=$(mktemp -d)
touch "$results/steps"

# step NAME LIMIT COMMAND...: runs the command, and records its time and exit code. Its test results
# go to a report of its own. A limit of 0 is none.
step() {
  local name=$1 limit=$2 start=$SECONDS status=0
  shift 2
  printf '\n== %s: %s\n' "$name" "$*"
  # In the background, since a trap would wait for a command in the foreground.
  AETHER_TEST_REPORT=$results/$name.json timeout --kill-after=30s "$limit" "$@" &
  running=$!
  wait "$running" || status=$?
  echo "$name $status $((SECONDS - start))" >>"$results/steps"
  return "$status"
}

# install_tools FLAGS...: the first step, and the only one that may ask a question.
install_tools() {
  local start=$SECONDS status=0
  .ci/install-tools "$@" || status=$?
  echo "tools $status $((SECONDS - start))" >>"$results/steps"
  exec </dev/null
  return "$status"
}

# `timeout` has a process group of its own, which Ctrl-C does not reach.
interrupt() {
  kill "${running:-}" 2>/dev/null && wait "$running"
  echo "interrupted $1 0" >>"$results/steps"
  exit
}

summarize() {
  local status=0
  node .ci/summary.mjs "$results" || status=1
  rm -rf "$results"
  exit "$status"
}

trap summarize EXIT
trap 'interrupt 130' INT
trap 'interrupt 143' TERM
