#!/usr/bin/env bash
# Runs the sample, and `./geo demo` unless it is running. Enter ends the sample after a verification; Ctrl-C ends it at once.
#
#   run.sh [DEMO_PORT [SQL_PORT [PROGRAM]]]
#
# The demo listens on DEMO_PORT (default 7100), on SQL_PORT (default 7500), and on the nine ports after each.
# PROGRAM is the path of the built sample. By default it is built first.
set -euo pipefail

sample=ef-core demo=${1:-7100} sql=${2:-7500} program=${3:-}
source "$(dirname "${BASH_SOURCE[0]}")/../on-demo.sh"

if [[ ! $program ]]; then
  build_sample
  program="$samples/ef-core/bin/Release/net11.0/OrleansGeo.Samples.EfCore.dll"
fi
need_demo "$demo" --sql-port "$sql"
dotnet exec "$program" "$sql" <&0 &
wait $!
