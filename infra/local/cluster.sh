#!/usr/bin/env bash
# Nine silos in three regions on this machine, with a PostgreSQL for each region. Called by `./geo cluster`.
#
#   cluster.sh up|down|status|check DIR HTTP_PORT SILO_COMMAND...
#
# "check" fails if the cluster is running, before anything is built for it.
# Everything listens on loopback. Node k serves REST on HTTP_PORT + k; the ports of silos, gateways and PostgreSQL are 100, 200 and 300
# higher. A silo that ends by itself is restarted, unless its exit code says that this does not help (2). DIR has all state: data, logs, the
# cluster file, and the ids of all processes.
set -euo pipefail

readonly REGIONS=(us-east1 us-west1 europe-west1) ZONES=(a b c) NODES=9
readonly EXIT_FAILED=1 EXIT_USAGE=2
readonly READY_SECONDS=120 STOP_SECONDS=40

command=$1 dir=$2 http=$3; shift 3
silo=("$@")

say() { printf 'cluster: %s\n' "$*" >&2; }
die() { local code=$1; shift; say "$*"; exit "$code"; }
source "$(dirname "${BASH_SOURCE[0]}")/postgres.sh"

region_of() { printf '%s' "${REGIONS[$((($1 - 1) / 3))]}"; }
zone_of() { printf '%s-%s' "$(region_of "$1")" "${ZONES[$((($1 - 1) % 3))]}"; }
url_of() { printf 'http://127.0.0.1:%d' $((http + $1)); }
pg_home() { printf '%s/pg-%s' "$dir" "${REGIONS[$1]}"; }
pg_port() { printf '%d' $((http + 301 + $1)); }
lives() { [[ -s $1 ]] && kill -0 "$(cat "$1")" 2>/dev/null; }

databases() {
  local region
  for region in "${!REGIONS[@]}"; do
    printf '%s=Host=127.0.0.1;Port=%s;Username=postgres;Database=postgres\n' "${REGIONS[$region]}" "$(pg_port "$region")"
  done
}

# --- silos ------------------------------------------------------------------------------------------------------------

# Runs a silo, and restarts it when it ends by itself.
supervise() {
  local node=$1 home="$dir/n$1" code
  mkdir -p "$home"
  while [[ ! -e $home/stop ]]; do
    code=0
    GEO_CLUSTERING="$(databases)" "${silo[@]}" run --name "n$node" --region "$(region_of "$node")" --zone "$(zone_of "$node")" \
      --data "$home/data" --cluster-file "$dir/cluster.json" \
      --silo-port $((http + 100 + node)) --gateway-port $((http + 200 + node)) --http-port $((http + node)) >>"$home/log" 2>&1 &
    printf '%d\n' $! >"$home/pid"
    wait $! || code=$?
    ((code != 0 && code != EXIT_USAGE)) || break
    sleep 1
  done
}

is_ok() { [[ $(curl -s -m 6 -o /dev/null -w '%{http_code}' "$(url_of "$1")$2" || true) == 200 ]]; }

await_ready() {
  local node until=$((SECONDS + READY_SECONDS))
  for ((node = 1; node <= NODES; node++)); do
    until is_ok "$node" /v1/cluster/health; do
      lives "$dir/n$node/supervisor" || die $EXIT_FAILED "node n$node ended: $(tail -n 1 "$dir/n$node/log")"
      ((SECONDS < until)) || die $EXIT_FAILED \
        "the cluster is not healthy after $READY_SECONDS s; see $(url_of "$node")/v1/cluster/health and $dir/n$node/log."
      sleep 0.3
    done
  done
}

check() {
  local node
  for ((node = 1; node <= NODES; node++)); do
    ! lives "$dir/n$node/supervisor" || die $EXIT_USAGE "the cluster in $dir is already running; './geo cluster down' stops it."
  done
}

up() {
  local node region seeds=()
  check
  for ((node = 1; node <= NODES; node++)); do
    seeds+=(--seed "n$node=$(region_of "$node")/$(zone_of "$node")@$(url_of "$node")")
  done
  mkdir -p "$dir"
  chmod 755 "$dir"
  for region in "${!REGIONS[@]}"; do start_postgres "$(pg_home "$region")" "$(pg_port "$region")"; done
  [[ ! -e $dir/cluster.json ]] || seeds=()
  GEO_CLUSTERING="$(databases)" "${silo[@]}" init --cluster-file "$dir/cluster.json" "${seeds[@]}" \
    || die $EXIT_FAILED "the cluster could not be created."
  for ((node = 1; node <= NODES; node++)); do
    mkdir -p "$dir/n$node"
    rm -f "$dir/n$node/stop"
    supervise "$node" </dev/null >/dev/null 2>&1 &
    printf '%d\n' $! >"$dir/n$node/supervisor"
    disown
  done
  await_ready
  say "nine nodes are ready; their data and logs are in $dir"
  status
}

down() {
  local node until
  for ((node = 1; node <= NODES; node++)); do
    [[ ! -d $dir/n$node ]] || touch "$dir/n$node/stop"
    ! lives "$dir/n$node/pid" || kill -TERM "$(cat "$dir/n$node/pid")" || true
  done
  until=$((SECONDS + STOP_SECONDS))
  for ((node = 1; node <= NODES; node++)); do
    while lives "$dir/n$node/pid"; do
      if ((SECONDS >= until)); then
        say "node n$node did not stop within $STOP_SECONDS s and is killed."
        kill -KILL "$(cat "$dir/n$node/pid")" || true
      fi
      sleep 0.2
    done
    rm -f "$dir/n$node/pid" "$dir/n$node/supervisor"
  done
  for node in "${!REGIONS[@]}"; do stop_postgres "$(pg_home "$node")"; done
  say "the cluster in $dir has stopped; 'up' starts it again with its data."
}

status() {
  local node state good=1
  for ((node = 1; node <= NODES; node++)); do
    if ! lives "$dir/n$node/pid"; then state=down good=0
    elif is_ok "$node" /readyz; then state=ready
    else state="not ready" good=0
    fi
    printf '%-4s %-14s %-16s %-9s %s\n' "n$node" "$(region_of "$node")" "$(zone_of "$node")" "$state" "$(url_of "$node")"
  done
  ((good))
}

case "$command" in
  check) check ;;
  up) up ;;
  down) down ;;
  status) status || exit $EXIT_FAILED ;;
  *) die $EXIT_USAGE "the command '$command' does not exist; use up, down or status." ;;
esac
