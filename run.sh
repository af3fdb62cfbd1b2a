#!/usr/bin/env bash
# Builds Crema and starts the cafeteria on http://127.0.0.1:8080 with its data in ./data.
#   ./run.sh [crema serve arguments]      ./run.sh --listen 127.0.0.1:9090 --data /tmp/cafe      ./run.sh hotel      ./run.sh --all
#   ./run.sh --cluster 3                  a cluster of three nodes
#   ./run.sh --services                   one process for each context, and a gateway
#   ./run.sh --services --no-restart      a process that you kill stays down; --only drink starts it again: docs/reference/launcher.md
#   ./run.sh cafe                         builds and starts the café (examples/cafe), with its data in ./data/cafe; also with --cluster or --services
#   ./run.sh cafe --payments stripe       guests pay online, in a sandbox that runs beside the node; also toss
#   ./run.sh cafe --payments stripe --payments-key FILE --data data/stripe      at the provider: examples/cafe/docs/payments-guide.md
# With --all, the data is in ./data/all, because one system and all systems cannot share a data directory.
# Fault injection is enabled unless other machines can reach the node, or you set faults.enabled: docs/reference/faults.md
# Ctrl-C stops Crema gracefully. This process becomes the node, or `crema launch`, so `kill -9` of its pid simulates a crash.
set -euo pipefail

source_dir=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)

script=$0
[[ ! $script -ef run.sh ]] || script=./run.sh
typed=$(printf '%q ' "$script" "$@" | sed 's/ --only[ =][^ ]*//')
provider=
if [[ " $*" == *" --payments"* ]]; then
  source "$source_dir/tools/with-payments.sh"
  take_payment_options "$@"
  set -- "${other_arguments[@]}"
fi

stand_in=$source_dir/tools/crema-until-built.sh
is_built() { [[ -x $source_dir/build/release/$program ]] && ! cmp -s "$stand_in" "$source_dir/build/release/$program"; }

# Prints the header of this file, followed by the program's own help if the program is built.
say_help() {
  sed -n '2,/^[^#]/s/^# //p' "${BASH_SOURCE[0]}"
  echo
  is_built && exec "$source_dir/build/release/$program" serve --help
  echo "The first start installs packages and builds, which takes some minutes. After it, this help lists all arguments."
  exit
}

arguments=()  # the arguments that select settings, for `crema serve` or `crema launch`
layout=()     # the arguments that only `crema launch` takes
system=cafeteria
program=crema
only=
listen=${CREMA_HTTP__LISTEN:-127.0.0.1:8080}
config=

# Options that take a value, so that the value is not mistaken for the system's name.
previous=
for argument in "$@"; do
  case "$previous $argument" in
    "--cluster "* | "--only "* | *" --cluster" | *" --only" | *" --cluster="* | *" --only="* | *" --services" | *" --no-restart") layout+=("$argument") ;;
    "--cluster-listen "* | *" --cluster-listen="*) arguments+=(--set "cluster.listen=${argument#*=}") ;;  # as `config explain` takes it
    *" --cluster-listen") ;;
    *) arguments+=("$argument") ;;
  esac
  case "$previous" in
    --listen) listen=$argument ;;
    --config) config=$argument ;;
    --set) [[ $argument == http.listen=* ]] && listen=${argument#*=} ;;
    --data | --token | --cluster | --cluster-listen | --only) ;;
    *)
      case "$argument" in
        --listen=*) listen=${argument#*=} ;;
        --config=*) config=${argument#*=} ;;
        --set=http.listen=*) listen=${argument#--set=http.listen=} ;;
        --help | -h) say_help ;;
        --all) system=--all ;;
        --only | --only=*) only=yes ;;
        -*) ;;
        cafe) system=cafe program=cafe ;;
        *) system=$argument ;;
      esac
      ;;
  esac
  previous=$argument
  [[ $argument == *=* ]] && previous=
done

[[ -z $provider || $program == cafe ]] || reject_payments "Only the café takes payments: ./run.sh cafe --payments $provider"

# Check the port before the build, which may take minutes.
[[ -n $only ]] || "$source_dir/tools/require-free.sh" ", or choose another address: ./run.sh --listen 127.0.0.1:9090" "$listen"
"$source_dir/tools/install-deps.sh"
default_config=$source_dir/config/$system.json
[[ $program == cafe ]] && default_config=$source_dir/examples/cafe/config/cafe.json
[[ -z $config && -z ${CREMA_CONFIG:-} && -f $default_config ]] && arguments+=(--config "$default_config")

[[ $system == --all && -z $config && -z ${CREMA_CONFIG:-} ]] && export CREMA_DATA__DIRECTORY=${CREMA_DATA__DIRECTORY:-./data/all}

# The first start builds only what the cafeteria needs, and the rest of crema while it serves. Other systems and layouts, and settings
# of the modules that crema-cafeteria lacks, wait for the complete program.
binary=$source_dir/build/release/$program
if ! is_built; then
  echo "Building $program. The first build takes 3 to 10 minutes on two cores." >&2
  if [[ $system == cafeteria && ${#layout[@]} == 0 ]]; then
    "$source_dir/tools/build.sh" release crema-cafeteria
    [[ -e $binary ]] || { cp "$stand_in" "$binary" && touch -d @1 "$binary"; }  # so old that ninja replaces it
    ! "$binary-cafeteria" config explain "${arguments[@]}" >/dev/null 2>&1 || binary+=-cafeteria
  fi
fi
[[ $binary == *-cafeteria ]] || "$source_dir/tools/build.sh" release "$program"

# A node that listens on all addresses is reached through the loopback address.
urls=("http://${listen/#0.0.0.0:/127.0.0.1:}")
command=(serve)
data=
as_node=()  # `config explain` accepts the settings of a cluster only with these
if ((${#layout[@]})); then
  command=(launch "${layout[@]}")
  as_node=(--set cluster.contexts=none --set cluster.node=gateway --set cluster.join=127.0.0.1:7000)
  nodes=$("$binary" "${command[@]}" --dry-run "${arguments[@]}")
  mapfile -t urls < <(cut -d ' ' -f 2 <<<"$nodes")
  data=$(dirname -- "$(cut -d ' ' -f 3- <<<"${nodes%%$'\n'*}")")
  ((${#urls[@]} <= 10)) || : "${CREMA_SANDBOX_LISTEN:=127.0.0.1:$((${urls[-1]##*:} + 1))}"  # otherwise a node has the sandbox's port
  # Health reports show this command to operators, so the command is omitted if it may contain a secret.
  [[ $typed =~ [Tt]oken|[Ss]ecret|[Pp]assword|:// ]] && start_command= || start_command="$typed--only {node}"
  command+=(--set "cluster.startCommand=$start_command")
fi
url=${urls[0]}

if "$source_dir/tools/may-enable-faults.sh" "$binary" "${arguments[@]}" "${as_node[@]}"; then
  arguments+=(--set faults.enabled=true)
  ((${#layout[@]} == 0)) || command+=(--set cluster.allowOpen=faults.enabled)  # the previous run may have had faults disabled
fi

if [[ -n $provider ]]; then
  prepare_payments "$provider" "$data" "${urls[*]}" "$binary" "${arguments[@]}" "${as_node[@]}"
  arguments+=("${payment_settings[@]}")
fi

# Example requests for each system.
case "$system" in
  cafeteria) first=/orders second='/mypages/search/findByPhoneNumber?phoneNumber=01012345678'
    body='{"phoneNumber":"01012345678","productName":"coffee","qty":2,"amt":1000}' ;;
  rewards) first=/missions second='/mypages/search/findByCustomerId?customerId=11' body='{"customerId":11,"status":"Achieved"}' ;;
  hotel) first=/books second=/mypages/1 body='{"roomId":1,"price":1000,"startDate":20210505,"endDate":20210508,"guestId":3,"hostId":4}' ;;
  breakfast) first=/foodCatalogs second=/foodCatalogViews/1 body='{"name":"toast","stock":100,"price":1000}' ;;
  preorder) first=/preReservations second=/myReservations body='{"userId":1,"cardNo":"1234-5678-9012-1234"}' ;;
  --all) first=/cafeteria/orders second=/ body='{"phoneNumber":"01012345678","productName":"coffee","qty":2,"amt":1000}' ;;
  *) first= second=/ body= ;;  # a user-defined system
esac
events=/events
[[ $system == --all ]] && events=/cafeteria/events

print_first_commands() {
  [[ $program != cafe ]] || exec "$source_dir/tools/print-cafe-commands.sh" "$url" "$provider" "${sandbox_url:-}"
  echo
  echo "Crema serves ${system/#--all/every system} at $url. To try in another terminal:"
  echo
  [[ -z $first ]] || echo "  curl -s $url$first -H 'Content-Type: application/json' -d '$body'"
  echo "  curl -s '$url$second'"
  echo "  curl -s $url$events"
  echo
}

# Ctrl-C stops this build, too. The next command that needs the complete program continues it.
build_the_rest() {
  local log=$source_dir/build/release-background.log
  echo "The other systems, the drills and the modules are being built in the background."
  trap exit INT TERM HUP  # it runs as soon as the build has ended, so an interrupted build is not reported as a failure
  if nice -n 19 "$source_dir/tools/build.sh" release crema >"$log" 2>&1; then
    echo "The background build is complete."
  else
    echo "The background build has failed. See $log" >&2
  fi
}

is_ready() {
  local one
  for one in "${urls[@]}"; do curl -fs -o /dev/null --max-time 1 "$one/actuator/health/readiness" || return; done
}

# The program replaces this process (exec), so a detached process waits for its readiness.
pid=$$
[[ -n $only ]] || ( (
  while kill -0 "$pid" 2>/dev/null; do
    if is_ready; then
      print_first_commands
      [[ $binary != *-cafeteria ]] || build_the_rest
      exit
    fi
    sleep 0.2
  done
) & )
exec "$binary" "${command[@]}" "${arguments[@]}"
