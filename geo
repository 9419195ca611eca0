#!/usr/bin/env bash
# The command for everything in this repository. `./geo help` lists what it does.
#
# It works from any directory and in a fresh clone, without a terminal or input. It changes nothing outside the repository, except that some
# commands install the Debian packages that they need; 'demo' and 'test' do so only for an option that says so.
set -euo pipefail

readonly EXIT_FAILED=1 EXIT_USAGE=2 EXIT_MISSING=3
readonly SDK_PAGE=https://dotnet.microsoft.com/download/dotnet/11.0
root="$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")" && pwd)"
readonly root
caller_dir="$PWD"
readonly caller_dir
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_SKIP_FIRST_TIME_EXPERIENCE=1
export DOTNET_CLI_UI_LANGUAGE=en # Some messages of the build are parsed below.
# A build server that outlives this script would keep the caller's pipes open.
export MSBUILDDISABLENODEREUSE=1 DOTNET_CLI_USE_MSBUILD_SERVER=0
# A build is short: the runtime optimises only the hottest methods of the compiler, at once and without a profile. It needs no collector for
# servers.
readonly BUILD_RUNTIME=(DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=0x400 DOTNET_TC_CallCountingDelayMs=0
  DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=0x4000000)
# Simulations allocate much memory and retain little. With 128 MiB between garbage collections they take 1/8 less time.
readonly SIMULATION_GEN0=0x8000000
if [[ -z ${HOME:-} ]]; then # dotnet refuses to run without one.
  HOME="$(getent passwd "$(id -u)" | cut -d : -f 6)"
  [[ -w $HOME ]] || { HOME="$root/artifacts/home"; mkdir -p "$HOME"; }
  export HOME
fi

say() { printf 'geo: %s\n' "$*" >&2; }
die() { local code=$1; shift; say "$*"; exit "$code"; }

show_help() {
  cat <<'TEXT'
usage: ./geo <command>

  demo [options]           an Orleans cluster of nine silos in three regions in one process, with REST on port 7100
       --http-port P         first port: the load balancer listens on P, node k on P+k
       --sql-port P          the same for psql and drivers of PostgreSQL (default 7500, or free ports if these are taken)
       --gateway-port G      node k accepts Orleans clients on G+k
       --data DIR            keep the data in RocksDB in DIR; the default is in memory
       --backups DIR         keep backups in DIR; by default they end with the demo
       --keep-versions-seconds N  how long old versions of rows can be read (default 25 hours)
       --time-until-dead-seconds N  seconds without contact before a node's replicas are rebuilt elsewhere (default 30)
       --load iso            load all ISO 3166 countries and subdivisions, and verify each row
       --otlp-endpoint URL   send metrics and spans to this collector by OTLP over HTTP
       --front-region REGION  region of the load balancer (default us-east1)
       --bind ADDRESS        address to listen on (default 127.0.0.1); others need --insecure, and can then be reached without a key
       --script NAME         tour, rejoin, regions, kill-zone, kill-two-zones, kill-region, pause-zone, pause-region,
                             cut-region, cut-region-in or cut-region-out
  cluster up|down|status   nine silo processes in three regions on this machine, with a PostgreSQL for each region
       --http-port P         node k serves REST on P+k (default 7200)
       --dir DIR             directory of their data and logs (default artifacts/cluster)
  sample                   an example program: an Orleans silo with a node, and a PostgreSQL; its code is in samples/own-silo
       --http-port P         port of REST and the sample's own endpoints (default 7600)
       --dir DIR             directory of its data (default artifacts/sample)
  test [TIER] [NAME]       build and run tests; the last line is "N passed, N failed, N skipped"
       default               the tier without TIER and NAME: needs only the .NET SDK, and runs in virtual time
       system                real processes, PostgreSQL, a browser, and the commands of the documentation
       long                  all seeds, planted bugs, nine silos, upgrades and packages
       all                   all three tiers, which is also the tier of a NAME without TIER
       NAME                  only the classes with this text in their full name
       --install             install missing Debian packages; without them, the tests that need them are skipped
  check [COMMIT]           in three minutes: format and analyze what has changed since COMMIT, and run the tests that it can affect;
                           by default the uncommitted changes, or without any the last commit
       --record              instead, record which tests cover which file, in Tests/coverage-map.json
  bench [name] [options]   measure the performance; start with "bench kv"; "bench hosts" compares the host on Orleans, and "bench peers"
                           compares OrleansGeo with etcd and PostgreSQL; "bench soak", "bench catch-up" and "bench warm" use real silos
       tenants               measure two tenants on a running demo, among many others and while one of them moves
       orleans               compare the providers for Orleans with its AdoNet providers on PostgreSQL; --scale X multiplies the sizes,
                             --only A,B selects systems and workloads, and --nodes 1 uses one node instead of three
  sim [SCENARIO] [options] run simulation seeds; "sim help" lists the scenarios
       --seeds N --from S    run N seeds, starting with S (default 100 from 1)
  compare [options]        run the availability patterns through the same load and faults in the simulator, and print a table
       --seed N              seed of the load, the network and the disks (default 1)
       --only A,B,...        hot-standby-zone, hot-standby-region, hot-standby, cold-standby, replicas, last-writer-wins, keep-both,
                             two-masters, consensus-zone or consensus-region
       --out DIR             also write the table, and a timeline of each pattern as SVG
       --story               instead, follow one row through the death and the return of the server that took it
  trial [options]          run transactions against the demo during all kinds of faults, and check every response
       --seconds N           duration (default 60)
       --url URL             load balancer of a demo that runs already
  key [options]            create an API key for the REST interface of geo-silo
       --name N              name of the key: letters, digits, '-' and '_'
       --grant G             observe, read:DATABASE, write:DATABASE or admin:DATABASE, with * for all databases; can be repeated
       --limit L             requests-per-second=N, bytes-per-second=SIZE or open-transactions=N; can be repeated
       --expires WHEN        when the key ends, such as 90d or 2030-03-31; by default it never does
       --api-keys FILE       add the key to this file; by default the line for the file is printed
  packages [long]          install the Debian packages that the system tier needs, as "test --install" does
       long                  also those that only the long tier needs: Java, and clients of PostgreSQL for it, Python and Ruby
  verify [PART]            check all code; changes no file that git tracks
       code                  only the format, the build with analyzers, and the architecture
       release               only the build of the programs and packages, which have no planted bugs
  help                     show this text

commands of the client for a running cluster; "./geo COMMAND --help" describes them, and docs/cli.md shows how to use them:
  db, table, row, tenant, scan, count, sql, changes, txn, import, export, backup, explain, nodes, ranges, survival, ops, watch, profile,
  completion, status, sessions, statements, advice, sizes, debug-bundle, verify-replicas, move

exit codes: 0 success · 1 a build, test or check failed · 2 invalid usage · 3 a missing package could not be installed
TEXT
}

# Prints the part of the help that is about a command.
show_command() {
  printf 'usage: ./geo <command>\n\n'
  show_help | sed -n "/^  $1 /,/^  [a-z]/{/^  $1 /p;/^   /p}"
}

asks_for_help() {
  local word
  for word in "$@"; do [[ $word != -h && $word != --help ]] || return 0; done
  return 1
}

# Refuses options that a command does not have, before anything is built.
check_options() {
  local command=$1 word known; shift
  known="$(show_command "$command")"
  for word in "$@"; do
    [[ $word != -* || $word =~ ^-[0-9] ]] || grep -qE -- "(^| )${word%%=*}([^a-z-]|\$)" <<<"$known" \
      || die $EXIT_USAGE "'$command' has no option '${word%%=*}'; './geo $command --help' lists them."
  done
}

# --- requirements of the machine --------------------------------------------------------------------------------------

find_dotnet() {
  local candidate
  for candidate in "${DOTNET_ROOT:-}" "$HOME/.dotnet" /usr/share/dotnet /usr/lib/dotnet /usr/local/share/dotnet; do
    command -v dotnet >/dev/null 2>&1 && break
    [[ -n $candidate && -x $candidate/dotnet ]] && PATH="$candidate:$PATH"
  done
}

need_sdk() {
  local version
  find_dotnet
  if ! command -v dotnet >/dev/null 2>&1; then
    die $EXIT_MISSING "the .NET 11 SDK is missing; install it from $SDK_PAGE and try again."
  fi
  if ! version="$(cd "$root" && dotnet --version 2>/dev/null)"; then
    die $EXIT_MISSING "no installed .NET SDK is $(sdk_wanted) or a later 11.0; install one from $SDK_PAGE and try again."
  fi
  [[ $version == 11.* ]] || die $EXIT_MISSING "the .NET SDK found is $version; OrleansGeo needs $(sdk_wanted) or a later 11.0."
  sdk_folder="$(dotnet --list-sdks | sed -n "s/^$version \[\(.*\)\]$/\1/p")/$version"
}

sdk_wanted() { sed -n 's/.*"version": *"\([^"]*\)".*/\1/p' "$root/global.json" | head -n 1; }

has_postgres() { command -v postgres >/dev/null 2>&1 || compgen -G '/usr/lib/postgresql/*/bin/postgres' >/dev/null; }

need_postgres() {
  has_postgres && return 0
  refresh_packages
  install_package postgresql "PostgreSQL (it stores the membership)"
}

need_etcd() {
  ! command -v etcd >/dev/null 2>&1 || return 0
  refresh_packages
  install_package etcd-server "etcd (the benchmark compares with it)"
}

# Prints the missing Debian packages for the tests of a tier. Any other word than "system" includes the long tier.
missing_for_tests() {
  [[ $1 == system ]] || missing_clients
  has_postgres || echo postgresql
  has_chromium || echo chromium
  has_iso_codes || echo iso-codes
  [[ $(type -P npm) ]] || echo npm
  [[ $(type -P zsh) ]] || echo zsh
  [[ $(type -P fish) ]] || echo fish
  [[ $(id -u) -ne 0 || $(PATH="$PATH:/usr/sbin:/sbin" type -P ip) ]] || echo iproute2 # Only root can use it to cut regions off.
}

missing_clients() {
  local package
  [[ $(type -P javac) ]] || echo default-jdk-headless
  for package in libpostgresql-jdbc-java python3-django python3-psycopg python3-psycopg2 ruby-activerecord ruby-pg; do
    [[ $(dpkg-query --show --showformat="\${db:Status-Status}" "$package" 2>/dev/null) == installed ]] || echo "$package"
  done
}

has_chromium() { [[ -n $(type -P chromium chromium-browser google-chrome) ]]; }

has_iso_codes() { [[ -r /usr/share/iso-codes/json/iso_3166-2.json ]]; }

need_iso_codes() {
  has_iso_codes && return 0
  refresh_packages
  install_package iso-codes "iso-codes (--load iso reads its data)"
}

# Prints the prefix for a command that needs root. Fails if this user cannot run one.
as_root() {
  if [[ $(id -u) -eq 0 ]]; then
    printf '%s\n' env
  elif command -v sudo >/dev/null 2>&1 && sudo -n true 2>/dev/null; then
    printf '%s\n' "sudo -n"
  else
    return 1
  fi
}

refresh_packages() {
  local prefix
  command -v apt-get >/dev/null 2>&1 && prefix="$(as_root)" || return 0
  $prefix apt-get update -q </dev/null >/dev/null 2>&1 || say "apt-get update failed; using the existing package lists."
}

# Installs one package, or several with blanks between their names.
install_package() {
  local package=$1 what=$2 prefix names
  if ! command -v apt-get >/dev/null 2>&1; then
    die $EXIT_MISSING "$what is missing: install the package of your system (in Debian: $package) and try again."
  fi
  if ! prefix="$(as_root)"; then
    die $EXIT_MISSING "$what is missing: run 'sudo apt-get install $package' and try again."
  fi
  say "installing $package from Debian: $what"
  read -ra names <<<"$package"
  if ! $prefix env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "${names[@]}" </dev/null >&2; then
    die $EXIT_MISSING "$what is missing and apt-get could not install it: install $package and try again."
  fi
}

# --- build ----------------------------------------------------------------------------------------------------------

readonly solution="$root/OrleansGeo.sln"
work=""

make_work() {
  work="$(mktemp -d "${TMPDIR:-/tmp}/geo.XXXXXX")"
  trap 'rm -rf "$work"' EXIT
}

restore() {
  local what=$1
  say "restoring the packages of $(basename "$what")"
  if ! (cd "$root" && dotnet restore "$what" --locked-mode -v q) >"$work/restore.log" 2>&1 </dev/null; then
    cat "$work/restore.log" >&2
    die $EXIT_FAILED "the packages of $(basename "$what") cannot be restored; the errors are above."
  fi
}

build_project() {
  local project=$1 configuration=$2
  say "restoring and building $(basename "$project" .csproj), $configuration"
  run_build "$root/$project" "$configuration" -p:RestoreLockedMode=true -p:SkipNullableAnalysis=true
}

# All projects share one compiler process, because its start takes longer than most of them. It has a name of its own, so that ending it
# disturbs no other build. Builds of one checkout wait for each other, because they write the same files.
run_build() {
  local what=$1 configuration=$2 code=0 compiler="geo-$$"; shift 2
  (cd "$root" && flock --close . env "${BUILD_RUNTIME[@]}" \
    dotnet build "$what" -c "$configuration" -v m -tl:off -nodeReuse:false -p:SharedCompilationId="$compiler" "$@") \
    2>&1 </dev/null | tee "$work/build.log" | show_progress || code=$?
  dotnet exec "$sdk_folder/Roslyn/bincore/VBCSCompiler.dll" -shutdown "-pipename:$compiler" >/dev/null 2>&1 </dev/null || true
  if ((code != 0)); then
    grep -vE '^ +(Restored |[^ ]+ -> )' "$work/build.log" >&2
    die $EXIT_FAILED "the build failed; the errors are above."
  fi
}

# Reads the output of a build, and prints a line for each project that is done.
show_progress() {
  local first second _ began=$SECONDS
  while read -r first second _; do
    [[ $second != '->' ]] || printf '%5d s  %s\n' $((SECONDS - began)) "$first" >&2
  done
}

dll_of() { printf '%s/%s/bin/%s/net11.0/%s.dll\n' "$root" "$(dirname "$1")" "$2" "$(basename "$1" .csproj)"; }

# Replaces this script with the program, so that the program receives signals and sets the exit code.
exec_program() {
  local project=$1 configuration=$2 dll; shift 2
  dll="$(dll_of "$project" "$configuration")"
  [[ -f $dll ]] || die $EXIT_FAILED "the build did not create $dll."
  rm -rf "$work"
  cd "$caller_dir"
  exec dotnet exec "$dll" "$@"
}

# --- commands -------------------------------------------------------------------------------------------------------

wants_option() {
  local option=$1 value=$2 previous="" word; shift 2
  for word in "$@"; do
    [[ $word == "$option" && -z $value ]] && return 0
    [[ $word == "$option=$value"* ]] && return 0
    [[ $previous == "$option" && $word == "$value" ]] && return 0
    previous="$word"
  done
  return 1
}

command_demo() {
  if wants_option --load iso "$@"; then need_iso_codes; fi
  run_demo_program demo "$@"
}

command_bench() {
  local project=Tests/OrleansGeo.Benchmarks/OrleansGeo.Benchmarks.csproj
  case "${1:-}" in
    hosts) project=Tests/OrleansGeo.Benchmarks.Orleans/OrleansGeo.Benchmarks.Orleans.csproj; shift ;;
    soak | catch-up | warm | tenants) project=Tests/OrleansGeo.Benchmarks.Peers/OrleansGeo.Benchmarks.Peers.csproj ;;
    orleans)
      project=Tests/OrleansGeo.Benchmarks.Peers/OrleansGeo.Benchmarks.Peers.csproj
      asks_for_help "$@" || need_postgres
      ;;
    peers)
      project=Tests/OrleansGeo.Benchmarks.Peers/OrleansGeo.Benchmarks.Peers.csproj; shift
      asks_for_help "$@" || { need_postgres; need_etcd; }
      ;;
  esac
  build_project "$project" Release
  exec_program "$project" Release "$@"
}

command_key() { run_demo_program key "$@"; }

# Runs a program with the given arguments after "--". It is built only when a file below the given paths is newer, so that it starts fast.
run_current() {
  local project=$1 dll sources=(); shift
  while [[ $1 != -- ]]; do sources+=("$root/$1"); shift; done
  shift
  dll="$(dll_of "$project" Release)"
  if is_older "$dll" "${sources[@]}"; then
    [[ $work ]] || make_work
    need_sdk
    : >"$work/began"
    build_project "$project" Release
    touch -r "$work/began" "$dll" # The build leaves it as it is if only comments have changed.
  else
    find_dotnet
  fi
  exec_program "$project" Release "$@"
}

# Whether a program is missing or older than one of its sources.
is_older() {
  local dll=$1; shift
  [[ -f $dll ]] || return 0
  [[ $(find "$@" "$root"/Directory.* "$root/global.json" \( -name bin -o -name obj \) -prune -o -type f -newer "$dll" -print -quit) ]]
}

run_client() {
  run_current Api/OrleansGeo.Cli/OrleansGeo.Cli.csproj \
    Api/OrleansGeo.Cli Api/OrleansGeo.Files GrainInterfaces/OrleansGeo.Abstractions Grains/OrleansGeo.Primitives eng -- "$@"
}

run_demo_program() {
  run_current Silo/OrleansGeo.Demo/OrleansGeo.Demo.csproj Api Grains GrainInterfaces Silo eng -- "$@"
}

command_sim() {
  build_project Tests/OrleansGeo.Simulation/OrleansGeo.Simulation.csproj Debug
  export DOTNET_GCgen0size=$SIMULATION_GEN0
  exec_program Tests/OrleansGeo.Simulation/OrleansGeo.Simulation.csproj Debug "$@"
}

command_compare() {
  export DOTNET_GCgen0size=$SIMULATION_GEN0
  run_current Tests/OrleansGeo.Patterns/OrleansGeo.Patterns.csproj \
    Tests/OrleansGeo.Patterns Tests/OrleansGeo.Simulation Grains GrainInterfaces eng -- "$@"
}

command_trial() {
  build_project Tests/OrleansGeo.Trial/OrleansGeo.Trial.csproj Release
  exec_program Tests/OrleansGeo.Trial/OrleansGeo.Trial.csproj Release "$@"
}

# Reads --http-port and --dir into the caller's variables http and dir.
read_place() {
  local name=$1; shift
  while (($# > 0)); do
    [[ ${2:-} ]] || die $EXIT_USAGE "'$1' needs a value."
    case "$1" in
      --http-port) http=$2 ;;
      --dir) dir="$(cd "$caller_dir" && realpath -m "$2")" ;;
      *) die $EXIT_USAGE "'$name' has no option '$1'." ;;
    esac
    shift 2
  done
  [[ $http =~ ^[0-9]{1,5}$ ]] && ((http >= 1 && http <= 65000)) || die $EXIT_USAGE \
    "--http-port must be a number between 1 and 65000, not '$http'."
}

command_sample() {
  local http=7600 dir="$root/artifacts/sample" project=samples/own-silo/OrleansGeo.Samples.OwnSilo.csproj
  read_place sample "$@"
  need_postgres
  build_project "$project" Release
  rm -rf "$work"
  exec "$root/samples/own-silo/run.sh" "$dir" "$http" dotnet exec "$(dll_of "$project" Release)"
}

command_cluster() {
  local what="${1:-}" http=7200 dir="$root/artifacts/cluster" project=Silo/OrleansGeo.Silo/OrleansGeo.Silo.csproj
  (($# == 0)) || shift
  [[ $what == up || $what == down || $what == status ]] || die $EXIT_USAGE "'cluster' needs up, down or status."
  read_place cluster "$@"
  if [[ $what == up ]]; then
    "$root/infra/local/cluster.sh" check "$dir" "$http"
    need_postgres
    build_project "$project" Release
  fi
  rm -rf "$work"
  exec "$root/infra/local/cluster.sh" "$what" "$dir" "$http" dotnet exec "$(dll_of "$project" Release)"
}

readonly runner=Tests/OrleansGeo.TestRunner/OrleansGeo.TestRunner.csproj

# Builds the runner and the test projects of the default tier, but not the samples, benchmarks and tests that only other tiers need.
build_default_tier() {
  local project projects="\"$runner\""
  for project in "$root"/Tests/OrleansGeo.Tests.*/*.csproj; do
    [[ $project == *.System.csproj ]] || projects+=", \"${project#"$root"/}\""
  done
  printf '{"solution": {"path": "%s", "projects": [%s]}}\n' "$solution" "$projects" >"$work/default.slnf"
  say "restoring and building the default tier"
  run_build "$work/default.slnf" Debug -p:RestoreLockedMode=true
}

command_packages() {
  local missing
  missing="$(missing_for_tests "$1" | xargs)"
  [[ $missing ]] || return 0
  refresh_packages
  install_package "$missing" "software that the tests need"
}

command_test() {
  local word words=() install=0 missing
  for word in "$@"; do
    if [[ $word == --install ]]; then install=1; else words+=("$word"); fi
  done
  ((${#words[@]} <= 2)) || die $EXIT_USAGE "'test' takes a tier and a name; './geo test --help' describes them."
  if [[ ${words[0]:-default} == default ]]; then
    build_default_tier
  else
    ((install == 0)) || command_packages "${words[0]}"
    missing="$(missing_for_tests "${words[0]}" | xargs)"
    if [[ $missing ]]; then
      say "tests that need these Debian packages will be skipped: $missing. The option --install installs them."
    fi
    say "restoring and building $(basename "$solution"), Debug"
    run_build "$solution" Debug -p:RestoreLockedMode=true
  fi
  exec_program "$runner" Debug test "${words[@]}"
}

# Prints the state of the work tree in git, which the build must not change.
tree_state() { (cd "$root" && git status --porcelain && git diff); }

# Checks all files, or those after --include. 'dotnet format' alone would run all analyzers a second time.
check_format() {
  say "checking the format"
  (cd "$root" && env "${BUILD_RUNTIME[@]}" dotnet format whitespace --folder --exclude artifacts --verify-no-changes "$@") </dev/null >&2
}

# Prints the files that differ from a commit, with new and deleted ones.
changed_files() { (cd "$root" && git diff --name-only --no-renames "$1" -- && git ls-files --others --exclude-standard); }

# Prints the names of the projects that contain the given files, as :A:B:.
projects_of() {
  local file project
  for file in "$@"; do
    for project in "$root/$(cut -d / -f 1,2 <<<"$file")"/*.csproj; do
      [[ ! -f $project ]] || printf ':%s' "$(basename "$project" .csproj)"
    done
  done
  printf ':\n'
}

# The tests get the time that the build leaves. The last 20 seconds are for the tests that are running when that time is up.
readonly CHECK_SECONDS=160 CHECK_TEST_SECONDS_MIN=30

command_check() {
  local base="${1:-HEAD}" files sources formatting seconds
  (($# <= 1)) || die $EXIT_USAGE "'check' takes one commit, or --record."
  if [[ $base == --record ]]; then
    build_default_tier
    exec_program "$runner" Debug record
  fi
  git -C "$root" rev-parse --quiet --verify "$base^{commit}" >/dev/null 2>&1 || die $EXIT_USAGE "'$base' is not a commit of this checkout."
  [[ $# -eq 1 || $(changed_files HEAD) ]] || base=HEAD~
  mapfile -t files < <(changed_files "$base")
  mapfile -t sources < <(printf '%s\n' "${files[@]}" | grep '\.cs$')
  say "files that differ from $base: ${#files[@]}"
  { ((${#sources[@]} == 0)) || check_format --include "${sources[@]}"; } &
  formatting=$!
  # The build of the solution compiles only the projects that the change affects, also those that no chosen test needs.
  say "building, with analyzers for the changed projects"
  run_build "$solution" Debug -p:RestoreLockedMode=true -p:AnalyzedProjects="$(projects_of "${files[@]}")"
  wait "$formatting" || die $EXIT_FAILED "format: run 'dotnet format $(basename "$solution")'."
  seconds=$((CHECK_SECONDS - SECONDS))
  exec_program "$runner" Debug check $((seconds > CHECK_TEST_SECONDS_MIN ? seconds : CHECK_TEST_SECONDS_MIN)) "${files[@]}"
}

# Adds the time since the last step to the file that .ci/run prints at its end.
note_step() {
  [[ -z ${GEO_TIMES:-} ]] || printf '%5d s    %s\n' $((SECONDS - ${step_began:-0})) "$1" >>"$GEO_TIMES"
  step_began=$SECONDS
}

verify_code() {
  local bad=0 restoring
  restore "$solution" & # The download mostly waits, and the check of the format needs no packages.
  restoring=$!
  check_format || { say "format: run 'dotnet format $(basename "$solution")'."; bad=1; }
  wait "$restoring" || exit $EXIT_FAILED
  note_step "download of the packages, and format"
  say "building all code with analyzers"
  run_build "$solution" Debug --no-restore -p:RunAnalyzersDuringBuild=true
  note_step "build with analyzers"
  say "checking the project references and the limits of the code style"
  dotnet exec "$(dll_of Tests/OrleansGeo.Tests.Architecture/OrleansGeo.Tests.Architecture.csproj Debug)" -noLogo -noColor -reporter quiet \
    </dev/null >&2 || bad=1
  return "$bad"
}

command_verify() {
  local part="${1:-all}" before="" bad=0 has_git=1
  [[ $# -eq 0 || $* == code || $* == release ]] || die $EXIT_USAGE "'verify' takes code, release or nothing."
  git -C "$root" rev-parse --is-inside-work-tree >/dev/null 2>&1 || has_git=0
  if ((has_git)); then before="$(tree_state)"; else say "this is not a git work tree, so changes by the build are not checked."; fi
  [[ $part == release ]] || verify_code || bad=1
  if [[ $part != code ]]; then
    say "building the programs and packages without the planted bugs"
    run_build "$solution" Release -p:RestoreLockedMode=true -p:SkipNullableAnalysis=true
  fi
  if ((has_git)) && [[ $before != "$(tree_state)" ]]; then
    (cd "$root" && git status --short) >&2
    say "drift: the build changed files in git (listed above with your own changes); commit them."
    bad=1
  fi
  ((bad == 0)) || die $EXIT_FAILED "verify: a check failed; see above."
  say "verify${1:+ $1}: all checks have passed"
}

main() {
  local command="${1:-help}"
  (($# == 0)) || shift
  case "$command" in
    help | -h | --help) show_help ;;
    packages)
      [[ $# -eq 0 || $* == long ]] || { show_command packages; asks_for_help "$@" || exit $EXIT_USAGE; exit; }
      command_packages "${1:-system}"
      ;;
    demo | cluster | sample | test | check | bench | sim | compare | trial | key | verify)
      case "$command" in
        bench | sim) ;; # Their programs have their own help.
        *) if asks_for_help "$@"; then show_command "$command"; exit; fi ;;
      esac
      case "$command" in
        demo | compare | key | test | check) check_options "$command" "$@" ;;
      esac
      make_work
      need_sdk
      "command_$command" "$@"
      ;;
    db | table | row | tenant | scan | count | sql | changes | txn | import | export | backup | explain | nodes | ranges | survival \
      | ops | watch | status | sessions | statements | advice | sizes | debug-bundle | verify-replicas | move \
      | profile | completion | complete)
      run_client "$command" "$@"
      ;;
    *)
      show_help >&2
      die $EXIT_USAGE "the command '$command' does not exist."
      ;;
  esac
}

main "$@"
