#!/usr/bin/env bash
# Runs a silo in each region of `./geo demo`, and the demo unless it is running. Ctrl-C stops everything that this script started.
#
#   run.sh [DEMO_PORT [HTTP_PORT [PROGRAM]]]
#
# The demo listens on DEMO_PORT (default 7100) and the next nine ports. The silos use the six ports after HTTP_PORT (default 7900): three
# for HTTP, and three for each other. PROGRAM is the path of the built sample. By default it is built first.
set -euo pipefail

sample=walks demo=${1:-7100} http=${2:-7900} program=${3:-}
source "$(dirname "${BASH_SOURCE[0]}")/../on-demo.sh"
silos=()

nodes_of() { seq $((demo + 3 * $1 + 1)) $((demo + 3 * $1 + 3)); }

# A region is up if one of its nodes answers, and the demo has not cut it off.
is_up() {
  local port faults
  for port in $(nodes_of "$1"); do
    if faults=$(curl --noproxy '*' -s -f -m 1 "http://127.0.0.1:$port/v1/demo/faults") && answers "$port/readyz" 1; then
      [[ $faults != *\"${REGIONS[$1]}\"* ]]
      return
    fi
  done
  return 1
}

start_silo() {
  local endpoints
  endpoints=$(nodes_of "$1" | sed 's|^|http://127.0.0.1:|' | paste -s -d ,)
  dotnet exec "$program" --ConnectionStrings:geo "Endpoints=$endpoints;Region=${REGIONS[$1]};Database=walks" \
    --urls "http://127.0.0.1:$((http + $1 + 1))" --Orleans:ClusterId "walks-$$" --Orleans:Endpoints:AdvertisedIPAddress 127.0.0.1 \
    --Orleans:Endpoints:SiloPort $((http + $1 + 4)) --Orleans:Endpoints:GatewayPort 0 >>"$log" &
  silos[$1]=$!
}

# The silos have nothing to save, and could not record their end after that of the demo.
kill_silos() { kill -KILL "${silos[@]}" 2>/dev/null || true; wait "${silos[@]}" 2>/dev/null || true; }

if [[ ! $program ]]; then
  build_sample
  program="$samples/walks/bin/Release/net11.0/OrleansGeo.Samples.Walks.dll"
fi
need_demo "$demo"
answers "$demo/v1/databases/walks" || curl --noproxy '*' -s -S -f -o /dev/null "http://127.0.0.1:$demo/v1/databases" \
  -H 'Content-Type: application/json' \
  -d '{"name": "walks", "primaryRegion": "us-east1", "regions": ["us-east1", "us-west1", "europe-west1"], "survive": "region"}'
log="$samples/../artifacts/walks.log"
mkdir -p "${log%/*}" && : >"$log"
for i in 0 1 2; do start_silo $i; done
trap 'kill_silos; stop' EXIT
for i in 0 1 2; do await "${silos[i]}" "$((http + i + 1))/"; done

cat <<TEXT
The silos are running, and log to artifacts/walks.log. Ctrl-C stops them. Try in another terminal:

curl -X POST 'localhost:$((http + 3))/walkers/ann?steps=500'
curl localhost:$((http + 1))/board

Then crash europe-west1 at http://localhost:$demo, and ask for Ann again: curl localhost:$((http + 1))/walkers/ann
TEXT

# The demo breaks only its own nodes. A real region takes its silos with it, so this loop does the same.
while sleep 0.2; do
  for i in 0 1 2; do
    if ! kill -0 "${silos[i]}" 2>/dev/null; then
      is_up $i && say "starting the silo in ${REGIONS[i]}" && start_silo $i
    elif ! is_up $i; then
      say "${REGIONS[i]} is lost, and its silo with it"
      kill -KILL "${silos[i]}"
      wait "${silos[i]}" 2>/dev/null || true
    fi
  done
done
