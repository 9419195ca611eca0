#!/usr/bin/env bash
# Runs the shop in three regions on this machine, and `./geo demo` unless it is running. Ctrl-C stops everything that this script started.
#
#   run.sh [DEMO_PORT [HTTP_PORT [PROGRAM]]]
#
# The demo listens on DEMO_PORT (default 7100) and the next nine ports, the shops on the three ports after HTTP_PORT (default 7700).
# PROGRAM is the path of the built shop. By default it is built first.
set -euo pipefail

readonly EXIT_FAILED=1 EXIT_MISSING=3 REGIONS=(us-east1 us-west1 europe-west1)
here="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
demo=${1:-7100} http=${2:-7700} program=${3:-}
pids=()

say() { printf 'shop: %s\n' "$*" >&2; }
die() { local code=$1; shift; say "$*"; exit "$code"; }

start() {
  "$@" >/dev/null &
  pids+=($!)
}

stop() {
  trap '' INT TERM
  # The shell knows a job as soon as it starts; a signal can arrive before this script has noted it.
  local job
  for job in $(jobs -p); do kill -TERM "$job" 2>/dev/null || true; done
  wait
}

answers() { curl --noproxy '*' -s -f -m 5 -o /dev/null "http://127.0.0.1:$1"; }

# Waits until a process that this script started answers.
await() {
  until answers "$2"; do
    kill -0 "$1" 2>/dev/null || die $EXIT_FAILED "a program ended before it was ready; its message is above."
    sleep 0.2
  done
}

for command in curl dotnet; do
  command -v "$command" >/dev/null || die $EXIT_MISSING "$command is missing; install it and try again."
done
trap stop EXIT
trap 'exit 0' INT TERM

if [[ ! $program ]]; then
  say "building the shop"
  dotnet build "$here" -c Release -v q -nologo -nodeReuse:false -p:UseSharedCompilation=false >&2 &
  wait $! || die $EXIT_FAILED "the build failed; its errors are above." # Unlike a build in the foreground, this ends at once on Ctrl-C.
  program="$here/bin/Release/net10.0/OrleansGeo.Samples.Shop.dll"
fi
if ! answers "$demo/livez"; then
  say "starting the demo"
  start "$here/../../geo" demo --http-port "$demo"
  await $! "$demo/v1/cluster/health"
fi
for i in "${!REGIONS[@]}"; do
  start dotnet exec "$program" --region "${REGIONS[i]}" --demo-port "$demo" --urls "http://127.0.0.1:$((http + i + 1))"
done
for i in 1 2 3; do await "${pids[-i]}" "$((http + 4 - i))/products"; done

cat <<TEXT
The shops are open. Ctrl-C stops them. Try in another terminal:

curl -X POST 'localhost:$((http + 3))/customers/ann?name=Ann'
curl -X PUT 'localhost:$((http + 3))/carts/ann?item=tea&item=teapot'
curl -c cookies -X POST localhost:$((http + 3))/orders/ann
TEXT
wait -n || true
die $EXIT_FAILED "a program has ended; its message is above."
