# shellcheck shell=bash
# The functions of the scripts that run a sample on `./geo demo`. They set `sample` to its name before they read this file.

readonly EXIT_FAILED=1 EXIT_MISSING=3 REGIONS=(us-east1 us-west1 europe-west1)
samples="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"

say() { printf '%s: %s\n' "$sample" "$*" >&2; }
die() { local code=$1; shift; say "$*"; exit "$code"; }

stop() {
  trap '' INT TERM
  # The shell knows a job as soon as it starts; a signal can arrive before this script has noted it.
  local job
  for job in $(jobs -p); do kill -TERM "$job" 2>/dev/null || true; done
  wait
}

answers() { curl --noproxy '*' -s -f -m "${2:-5}" -o /dev/null "http://127.0.0.1:$1"; }

# Waits until a process that this script started answers.
await() {
  until answers "$2"; do
    kill -0 "$1" 2>/dev/null || die $EXIT_FAILED "a program ended before it was ready; its message is above."
    sleep 0.2
  done
}

build_sample() {
  say "building the program"
  dotnet build "$samples/$sample" -c Release -v q -nologo -nodeReuse:false -p:UseSharedCompilation=false >&2 &
  wait $! || die $EXIT_FAILED "the build failed; its errors are above." # Unlike a build in the foreground, this ends at once on Ctrl-C.
}

# Starts the demo on a port, with further options, unless it is running there.
need_demo() {
  answers "$1/livez" && return
  say "starting the demo"
  "$samples/../geo" demo --http-port "$@" >/dev/null &
  await $! "$1/v1/cluster/health"
}

for command in curl dotnet; do
  command -v "$command" >/dev/null || die $EXIT_MISSING "$command is missing; install it and try again."
done
trap stop EXIT
trap 'exit 0' INT TERM
