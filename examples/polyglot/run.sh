#!/usr/bin/env bash
# Builds the example, and starts the node, the inventory and the customer center. Their data are in ./data/polyglot. Ctrl-C stops all.
#   examples/polyglot/run.sh                    PORT=9000 moves the node from 8080 to 9000, and the services with it
#   examples/polyglot/run.sh client ARGUMENTS   calls the gRPC front door
#   examples/polyglot/run.sh node               starts one process; also inventory and customer_center, each with --help
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd -P)
root=${here%/examples/polyglot}
data=data/polyglot
port=${PORT:-8080}
python=("$root/build/polyglot/bin/python" -B)
umask 077

case ${1:-} in
  "") ;;
  client) exec "${python[@]}" "$here/python/client.py" "${@:2}" ;;
  inventory) exec "${python[@]}" "$here/python/inventory.py" --port $((port + 12)) "${@:2}" ;;
  customer_center) exec "${python[@]}" "$here/python/customer_center.py" --port $((port + 11)) --node "http://127.0.0.1:$port" "${@:2}" ;;
  node)
    exec "$root/build/release/polyglot" serve --listen "127.0.0.1:$port" --set "inventory.url=http://127.0.0.1:$((port + 12))" \
      --set "inventory.apiKeyFile=$data/inventory.key" "${@:2}"
    ;;
  -h | --help) exec sed -n '2,/^[^#]/s/^# //p' "${BASH_SOURCE[0]}" ;;
  *) echo "There is no process '$1'; see --help." >&2 && exit 2 ;;
esac

(umask 022 && "$here/install.sh" && "$root/tools/build.sh" release polyglot)
mkdir -p "$data"
[[ -s $data/inventory.key ]] || "${python[@]}" -c 'import secrets; print(secrets.token_hex())' >"$data/inventory.key"

trap 'trap - EXIT; jobs -p | xargs -r kill 2>/dev/null; wait' EXIT
trap 'exit 0' INT TERM
declare -A process
answers() { curl --silent --fail --noproxy '*' --output /dev/null "$1"; }
# start NAME URL: starts a process, and waits until it answers.
start() {
  ! answers "$2" || { echo "Another process answers at $2. Stop it, or set PORT." >&2 && exit 1; }
  "${BASH_SOURCE[0]}" "$1" &
  process[$1]=$!
  until answers "$2"; do
    kill -0 "${process[$1]}" 2>/dev/null || exit 1
    sleep 0.1
  done
}
start inventory "http://127.0.0.1:$((port + 12))/stock"
start node "http://127.0.0.1:$port/actuator/health/readiness"
start customer_center "http://127.0.0.1:$((port + 11))/mypages"

cat <<END

The example is ready. Ctrl-C stops it.

  node             process ${process[node]}  http://127.0.0.1:$port, and gRPC at unix:$data/node/grpc.sock
  customer_center  process ${process[customer_center]}  http://127.0.0.1:$((port + 11))/mypages
  inventory        process ${process[inventory]}  http://127.0.0.1:$((port + 12))/stock

  ${BASH_SOURCE[0]} client place 01012345678 coffee 2 1000

END
wait
