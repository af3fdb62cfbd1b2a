#!/usr/bin/env bash
# Runs the nodes of a cluster on this machine, until Ctrl-C. Called by ./run.sh.
#   tools/run-cluster.sh crema|cafe --cluster 3 [--only n1] [--payments stripe] [crema serve arguments]
# HTTP ports: 8080, 8081 …; peer ports: 7000, 7001 …, with certificates in data/certificates; data: data/n1, data/n2 …
# The café has these directories below data/cafe.
set -euo pipefail

source_dir=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)
program=$1
shift
binary=$source_dir/build/release/$program
data=data
[[ $program == cafe ]] && data=data/cafe
nodes=
only=
provider=
arguments=()
again=$(printf ' %q' "$@")
while (($#)); do
  case "$1" in
    --cluster) nodes=${2:-} && shift ;;
    --only) only=${2:-} && shift ;;
    --payments) provider=${2:-} && shift ;;
    --data) data=${2:-} && shift ;;
    *) arguments+=("$1") ;;
  esac
  shift || true  # the last argument may be an option without its value
done
if [[ ! $nodes =~ ^[1-9]$ ]]; then
  echo "--cluster needs the number of nodes, 1 to 9: ./run.sh --cluster 3" >&2
  exit 2
fi
if [[ -n $only && ! $only =~ ^n[1-$nodes]$ ]]; then
  echo "--only needs one of the $nodes nodes: n1 … n$nodes" >&2
  exit 2
fi

doors=()
links=()
for ((i = 0; i < nodes; i++)); do
  [[ -n $only && $only != n$((i + 1)) ]] && continue
  doors+=("127.0.0.1:$((8080 + i))")
  links+=("127.0.0.1:$((7000 + i))")
done
"$source_dir/tools/require-free.sh" " first: the nodes need the ports from 8080 and from 7000 on" "${doors[@]}" "${links[@]}"
"$source_dir/tools/install-deps.sh"
"$source_dir/tools/build.sh" release "$program"

names=()
for ((i = 1; i <= nodes; i++)); do names+=("n$i"); done
certificates=$data/certificates
[[ -f $certificates/n$nodes.pem ]] || "$binary" certs "$certificates" "${names[@]}" >/dev/null

# One shard per node, so that each node leads one. Existing data keeps its number of shards.
shards=$nodes
[[ -f $data/n1/data.mdb ]] && shards=1
[[ -d $data/n1/shard-0 ]] && shards=$(find "$data/n1" -maxdepth 1 -name 'shard-*' | wc -l)
[[ " ${arguments[*]} " == *" cluster.shards="* ]] || arguments+=(--set "cluster.shards=$shards")
# Three replicas per shard, regardless of the number of nodes.
((nodes <= 3 || shards == 1)) || [[ " ${arguments[*]} " =~ \ cluster\.(replicas=|shards=1\ ) ]] || arguments+=(--set cluster.replicas=3)

"$source_dir/tools/may-enable-faults.sh" "$binary" "${arguments[@]}" --listen "${doors[0]}" && arguments+=(--set faults.enabled=true)

if [[ -n $provider ]]; then
  source "$source_dir/tools/with-payments.sh"
  prepare_payments "$provider" "$data" "$(seq -s ' ' -f 'http://127.0.0.1:%g' 8080 $((8079 + nodes)))" "$binary" "${arguments[@]}"
  arguments+=("${payment_settings[@]}")
fi

# run_node NUMBER: replaces this process with that node.
run_node() {
  local name=n$1 others=() i
  for ((i = 1; i <= nodes; i++)); do ((i == $1)) || others+=(--join "127.0.0.1:$((6999 + i))"); done
  ((nodes > 1)) || others=(--join "127.0.0.1:7000")
  exec "$binary" serve "${arguments[@]}" --data "$data/$name" --listen "127.0.0.1:$((8079 + $1))" \
    --node "$name" --cluster-listen "127.0.0.1:$((6999 + $1))" "${others[@]}" \
    --set "cluster.authorityFile=$certificates/authority.pem" \
    --set "cluster.certificateFile=$certificates/$name.pem" --set "cluster.keyFile=$certificates/$name-key.pem"
}

[[ -n $only ]] && run_node "${only#n}"

processes=()
for ((i = 1; i <= nodes; i++)); do
  (run_node "$i") >"$data/n$i.out" 2>&1 &
  processes+=($!)
done
trap 'trap - INT TERM; kill -TERM "${processes[@]}" 2>/dev/null || true' INT TERM

is_up() { curl -fs -o /dev/null --max-time 1 "http://127.0.0.1:$((8079 + $1))/actuator/health/readiness"; }
# No node is ready until all are running, so the others would keep waiting for a node that has exited.
require_all() {
  local i
  for ((i = 1; i <= nodes; i++)); do
    kill -0 "${processes[i - 1]}" 2>/dev/null && continue
    echo "n$i has exited:" >&2
    cat "$data/n$i.out" >&2
    kill "${processes[@]}" 2>/dev/null || true
    exit 1
  done
}
for ((i = 1; i <= nodes; i++)); do
  until is_up "$i"; do
    require_all
    sleep 0.1
  done
done

order="/orders -H 'Content-Type: application/json' -d '{\"phoneNumber\":\"01012345678\",\"productName\":\"coffee\",\"qty\":2,\"amt\":1000}'"
list=/orders
for argument in "${arguments[@]}"; do [[ $argument =~ ^(rewards|hotel|breakfast|preorder)$ ]] && order=/ list=/events; done
[[ $program == cafe ]] && order=/products
cat <<END

$nodes nodes serve one system, at http://127.0.0.1:8080 to $((8079 + nodes)). Send requests to any node from another terminal:

  curl -s http://127.0.0.1:8080$order
  curl -s http://127.0.0.1:$((8079 + nodes))$list
  $binary cluster status
  kill -9 \$(cat $(printf %q "$data/n1/lock"))            # kill any node; the others keep serving
  ./run.sh$again --only n1        # restart the node

The nodes write their output to $data/n1.out, … Ctrl-C stops all nodes.
END
[[ $program != cafe ]] || "$source_dir/tools/print-cafe-commands.sh" http://127.0.0.1:8080 "$provider" "${sandbox_url:-}"
wait || true
wait || true
