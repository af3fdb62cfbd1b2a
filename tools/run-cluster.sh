#!/usr/bin/env bash
# Runs the nodes of a cluster on this machine, until Ctrl-C. Called by ./run.sh.
#   tools/run-cluster.sh PROGRAM --cluster 3 [--only n1] [--payments stripe] [crema serve arguments]
#   tools/run-cluster.sh PROGRAM --services [--only drink] …      a gateway, and one node for each microservice
# PROGRAM is crema or cafe, which are built first, or the path of your own program, such as build/tickets.
# HTTP ports: 8080, 8081 …; peer ports: 7000, 7001 …, with certificates in data/certificates; data: data/NODE.
# The café has these directories below data/cafe.
set -euo pipefail

refuse() {
  echo "$1" >&2
  exit 2
}

source_dir=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)
program=$1
shift
binary=$source_dir/build/release/$program
again=./run.sh
[[ $program == */* ]] && binary=$program again=$(printf '%q %q' "$0" "$program")
again+=$(printf ' %q' "$@" | sed 's/ --only [^ ]*//')
data=data
[[ $program == cafe ]] && data=data/cafe
nodes=
is_split=
only=
provider=
arguments=()
while (($#)); do
  case "$1" in
    --cluster) nodes=${2:-} && shift ;;
    --services) is_split=yes ;;
    --only) only=${2:-} && shift ;;
    --payments) provider=${2:-} && shift ;;
    --data) data=${2:-} && shift ;;
    *) arguments+=("$1") ;;
  esac
  shift || true  # the last argument may be an option without its value
done

# By node. A node's index is the offset of its ports.
names=()
contexts=()
if [[ -n $is_split ]]; then
  [[ -z $nodes ]] || refuse "--services starts one node for each microservice: leave out --cluster."
  names=(gateway) contexts=(none)
else
  [[ $nodes =~ ^[1-9]$ ]] || refuse "--cluster needs the number of nodes, 1 to 9: ./run.sh --cluster 3"
  for ((i = 1; i <= nodes; i++)); do names+=("n$i"); done
fi

require_free_ports() {
  local i addresses=()
  for i in "${!names[@]}"; do
    [[ -n $only && ${only//_/-} != "${names[i]//_/-}" ]] || addresses+=("127.0.0.1:$((8080 + i))" "127.0.0.1:$((7000 + i))")
  done
  "$source_dir/tools/require-free.sh" " first: the nodes need the ports from 8080 and from 7000 on" "${addresses[@]}"
}

# Adds a node for each group of cluster.microservices, and for each other context. External services have no setting slow.minMs.
add_microservices() {
  local explained groups context group
  explained=$("$binary" config explain "${arguments[@]}" "${as_gateway[@]}")
  groups=$(sed -n 's/^cluster\.microservices = \(.*\)    (.*)$/\1/p' <<<"$explained" | tr -cs '[:alnum:]_+-' '\n' | grep + || true)
  for context in $(sed -n 's/^\([^ .]*\)\.slow\.minMs = .*/\1/p' <<<"$explained"); do
    group=$(grep -E "(^|\+)$context(\+|$)" <<<"$groups" || echo "$context")
    [[ ${group%%+*} == "$context" ]] || continue
    [[ $context != gateway ]] || refuse "The gateway has the name of the context 'gateway'. Put that context second in a group of cluster.microservices."
    names+=("$context") contexts+=("${group//+/,}")
  done
}

require_free_ports  # before the build, which may take minutes
if [[ $program != */* ]]; then
  "$source_dir/tools/install-deps.sh"
  "$source_dir/tools/build.sh" release "$program"
fi

as_gateway=()  # `config explain` accepts cluster.microservices only with these
if [[ -n $is_split ]]; then
  as_gateway=(--set cluster.contexts=none --set cluster.node=gateway --set cluster.join=127.0.0.1:7000)
  add_microservices
  require_free_ports
fi
nodes=${#names[@]}
[[ -z $only || " ${names[*]//_/-} " == *" ${only//_/-} "* ]] || refuse "--only needs one of the $nodes nodes: ${names[*]}"

certificates=$data/certificates
for name in "${names[@]//_/-}"; do  # a node's name has no underscore
  [[ -f $certificates/$name.pem ]] || "$binary" certs "$certificates" "$name" >/dev/null
done

# One shard per node, so that each node leads one. Existing data keeps its number of shards.
shards=$nodes
existing=$data/n1
[[ -z $is_split ]] || existing=$data/${names[-1]}
[[ -f $existing/data.mdb ]] && shards=1
[[ -d $existing/shard-0 ]] && shards=$(find "$existing" -maxdepth 1 -name 'shard-*' | wc -l)
[[ -z $is_split ]] || shards=$((shards < nodes ? 1 : (shards - 1) / (nodes - 1)))  # of each microservice, without the coordination shard
[[ " ${arguments[*]} " == *" cluster.shards="* ]] || arguments+=(--set "cluster.shards=$shards")
# Three replicas per shard, regardless of the number of nodes.
((nodes <= 3 || shards == 1)) || [[ -n $is_split || " ${arguments[*]} " =~ \ cluster\.(replicas=|shards=1\ ) ]] || arguments+=(--set cluster.replicas=3)

"$source_dir/tools/may-enable-faults.sh" "$binary" "${arguments[@]}" "${as_gateway[@]}" --listen 127.0.0.1:8080 && {
  arguments+=(--set faults.enabled=true)
  [[ " ${arguments[*]} " == *" cluster.allowOpen="* ]] || arguments+=(--set cluster.allowOpen=faults.enabled)  # the last run may have had none
}

if [[ -n $provider ]]; then
  source "$source_dir/tools/with-payments.sh"
  ((nodes <= 10)) || : "${CREMA_SANDBOX_LISTEN:=127.0.0.1:$((8080 + nodes))}"  # a node has its usual port
  prepare_payments "$provider" "$data" "$(seq -s ' ' -f 'http://127.0.0.1:%g' 8080 $((8079 + nodes)))" "$binary" "${arguments[@]}" "${as_gateway[@]}"
  arguments+=("${payment_settings[@]}")
fi

# Health offers this command, so it must have no secret.
[[ $again =~ [Tt]oken|[Ss]ecret|[Pp]assword|@ ]] || arguments+=(--set "cluster.startCommand=$again --only {node}")

# run_node INDEX: replaces this process with that node.
run_node() {
  local name=${names[$1]//_/-} others=() i
  for i in "${!names[@]}"; do ((i == $1)) || others+=(--join "127.0.0.1:$((7000 + i))"); done
  ((nodes > 1)) || others=(--join "127.0.0.1:7000")
  exec "$binary" serve "${arguments[@]}" ${is_split:+--contexts "${contexts[$1]}"} --data "$data/${names[$1]}" --listen "127.0.0.1:$((8080 + $1))" \
    --node "$name" --cluster-listen "127.0.0.1:$((7000 + $1))" "${others[@]}" \
    --set "cluster.authorityFile=$certificates/authority.pem" \
    --set "cluster.certificateFile=$certificates/$name.pem" --set "cluster.keyFile=$certificates/$name-key.pem"
}

for i in "${!names[@]}"; do [[ ${only//_/-} != "${names[i]//_/-}" ]] || run_node "$i"; done

processes=()
for i in "${!names[@]}"; do
  (run_node "$i") >"$data/${names[i]}.out" 2>&1 &
  processes+=($!)
done
trap 'trap - INT TERM; kill -TERM "${processes[@]}" 2>/dev/null || true' INT TERM

is_up() { curl -fs -o /dev/null --max-time 1 "http://127.0.0.1:$((8080 + $1))/actuator/health/readiness"; }
# No node is ready until all are running, so the others would keep waiting for a node that has exited.
require_all() {
  local i
  for i in "${!names[@]}"; do
    kill -0 "${processes[i]}" 2>/dev/null && continue
    echo "${names[i]} has exited:" >&2
    cat "$data/${names[i]}.out" >&2
    kill "${processes[@]}" 2>/dev/null || true
    exit 1
  done
}
for i in "${!names[@]}"; do
  until is_up "$i"; do
    require_all
    sleep 0.1
  done
done

order="/orders -H 'Content-Type: application/json' -d '{\"phoneNumber\":\"01012345678\",\"productName\":\"coffee\",\"qty\":2,\"amt\":1000}'"
list=/orders
for argument in "${arguments[@]}"; do [[ $argument =~ ^(rewards|hotel|breakfast|preorder)$ || $program == */* ]] && order=/ list=/events; done
[[ $program == cafe ]] && order=/products
victim=n1
echo
if [[ -n $is_split ]]; then
  victim=${names[-1]}
  [[ " ${names[*]} " != *" drink "* ]] || victim=drink
  printf '%s microservices and a gateway serve one system:\n\n' $((nodes - 1))
  for i in "${!names[@]}"; do
    printf '  %-16s http://127.0.0.1:%s  process %-7s  %s\n' "${names[i]}" $((8080 + i)) "${processes[i]}" "$data/${names[i]}"
  done
  printf '\nEach of them serves the whole API. '
else
  printf '%s nodes serve one system, at http://127.0.0.1:8080 to %s. ' "$nodes" $((8079 + nodes))
fi
cat <<END
Send requests to any node from another terminal:

  curl -s http://127.0.0.1:8080$order
  curl -s http://127.0.0.1:$((8079 + nodes))$list
  $binary cluster status
  kill -9 \$(cat $(printf %q "$data/$victim/lock"))            # kill any node; the others keep serving
  $again --only $victim        # restart the node

The nodes write their output to $data/${names[0]}.out, … Ctrl-C stops all nodes.
END
[[ $program != cafe ]] || "$source_dir/tools/print-cafe-commands.sh" http://127.0.0.1:8080 "$provider" "${sandbox_url:-}"
wait || true
wait || true
