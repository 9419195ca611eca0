#!/usr/bin/env bash
# Builds the app host and runs it until Ctrl-C.
#
#   run.sh [PORT [PROGRAM]]
#
# Aspire's dashboard listens on PORT (default 7800), OrleansGeo and the silo on the next three ports. PROGRAM is the path of the built app
# host. By default it is built first.
set -euo pipefail

here="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
options=(--port "${1:-7800}")

export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 ASPIRE_VERSION_CHECK_DISABLED=true # Call nothing outside this machine.
export MSBUILDDISABLENODEREUSE=1 DOTNET_CLI_USE_MSBUILD_SERVER=0 # Leave no build servers behind.
[[ ! ${2:-} ]] || exec dotnet exec "$2" "${options[@]}"
echo "aspire: building the programs" >&2
exec dotnet run --project "$here/AppHost" -c Release -p:UseSharedCompilation=false -- "${options[@]}"
