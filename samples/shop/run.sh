#!/usr/bin/env bash
# Runs the shop in three regions on this machine, and `./geo demo` unless it is running. Ctrl-C stops everything that this script started.
#
#   run.sh [DEMO_PORT [HTTP_PORT [PROGRAM]]]
#
# The demo listens on DEMO_PORT (default 7100) and the next nine ports, the shops on the three ports after HTTP_PORT (default 7700).
# PROGRAM is the path of the built shop. By default it is built first.
set -euo pipefail

sample=shop demo=${1:-7100} http=${2:-7700} program=${3:-}
source "$(dirname "${BASH_SOURCE[0]}")/../on-demo.sh"
pids=()

if [[ ! $program ]]; then
  build_sample
  program="$samples/shop/bin/Release/net11.0/OrleansGeo.Samples.Shop.dll"
fi
need_demo "$demo"
for i in "${!REGIONS[@]}"; do
  dotnet exec "$program" --region "${REGIONS[i]}" --demo-port "$demo" --urls "http://127.0.0.1:$((http + i + 1))" >/dev/null &
  pids+=($!)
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
