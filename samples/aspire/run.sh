#!/usr/bin/env bash
# Builds the app host and runs it until Ctrl-C.
#
#   run.sh [PORT [DIR [PROGRAM]]]
#
# Aspire's dashboard listens on PORT (default 7800), the five nodes on the next ports, then the guest book and three PostgreSQL. DIR has all
# data (default artifacts/aspire). PROGRAM is the path of the built app host. By default it is built first.
set -euo pipefail

here="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
options=(--port "${1:-7800}" --data "$(realpath -m "${2:-$here/../../artifacts/aspire}")")

say() { printf 'aspire: %s\n' "$*" >&2; }
die() { local code=$1; shift; say "$*"; exit "$code"; }
source "$here/../../infra/local/postgres.sh"

pg_binary initdb >/dev/null
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 ASPIRE_VERSION_CHECK_DISABLED=true # Call nothing outside this machine.
export MSBUILDDISABLENODEREUSE=1 DOTNET_CLI_USE_MSBUILD_SERVER=0 # Leave no build servers behind.
[[ ! ${3:-} ]] || exec dotnet exec "$3" "${options[@]}"
say "building the programs"
exec dotnet run --project "$here/AppHost" -c Release -p:UseSharedCompilation=false -- "${options[@]}"
