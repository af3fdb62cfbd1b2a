#!/usr/bin/env bash
# Runs a node with payments. It uses the real provider if its key file is set, and otherwise starts the sandbox.
#   tools/with-payments.sh stripe|toss DATA_DIRECTORY NODE_URL -- PROGRAM serve [ARGUMENTS]
# The sandbox listens on $CREMA_SANDBOX_LISTEN (127.0.0.1:8090) and keeps its ledger in DATA_DIRECTORY/sandbox. It ends with Ctrl-C, or
# ten minutes after the node. run.sh sources this file for its functions.

payment_tools=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
declare -A key_settings=([stripe]=stripe.apiKeyFile [toss]=toss.secretKeyFile)

reject_payments() {
  echo "$1" >&2
  exit 2
}

# take_payment_options ARGUMENTS...: sets `provider` (empty without --payments) and `other_arguments`.
take_payment_options() {
  local key_file
  provider= other_arguments=()
  while (($#)); do
    case "$1" in
      --payments=* | --payments-key=*) set -- "${1%%=*}" "${1#*=}" "${@:2}" && continue ;;
      --payments)
        provider=${2:-}
        [[ $provider =~ ^(stripe|toss)$ ]] || reject_payments "--payments needs stripe or toss: ./run.sh cafe --payments stripe"
        shift
        ;;
      --payments-key)
        key_file=${2:-}
        [[ -f $key_file && -r $key_file ]] || reject_payments "--payments-key needs a file that holds the provider's secret key. See examples/cafe/docs/payments-guide.md."
        shift
        ;;
      *) other_arguments+=("$1") ;;
    esac
    shift
  done
  if [[ -n ${key_file:-} ]]; then
    [[ -n $provider ]] || reject_payments "--payments-key needs --payments stripe or --payments toss."
    other_arguments+=(--set "${key_settings[$provider]}=$key_file")
  fi
}

# prepare_payments PROVIDER DATA_DIRECTORY "NODE_URLS" PROGRAM ARGUMENTS...: sets `payment_settings`, the arguments to add to ARGUMENTS, and
# `sandbox_url`, which is empty if a real key is set. If DATA_DIRECTORY is empty, the setting data.directory is used. The sandbox watches
# this process, and ends ten minutes after it.
prepare_payments() {
  local provider=$1 data=$2 urls=($3) program=$4 explained explaining=()
  shift 4
  while (($#)); do
    case "$1" in
      --config | --data | --set) explaining+=("$1" "${2:-}") ;;
      --config=* | --data=* | --set=*) explaining+=("$1") ;;
    esac
    shift
  done
  explained=$("$program" config explain "${explaining[@]}")
  value_of() { sed -n "s/^$1 = \(.*\)    (.*)\$/\1/p" <<<"$explained"; }
  is_unset() { grep -q "^$1 = \((empty)    (.*)\|.*    (default)\)\$" <<<"$explained"; }

  data=${data:-$(value_of data.directory)}
  local directory=$data/sandbox mark=$data/real-provider
  payment_settings=(--set "payment.provider=$provider")
  ! is_unset payment.publicUrl || payment_settings+=(--set "payment.publicUrl=${urls[0]}")
  sandbox_url=
  if ! is_unset "${key_settings[$provider]}"; then
    [[ ! -d $directory ]] ||
      reject_payments "The orders in $data were paid in the sandbox, and the provider does not know them. Add --data data/$provider."
    (umask 077 && mkdir -p "$data" && touch "$mark")
    return
  fi
  [[ ! -e $mark ]] ||
    reject_payments "The orders in $data were paid at a real provider, and the sandbox does not know them. Add --payments-key, or choose another --data."

  # The expiry must not exceed the sandbox's lateMs, so that the button "Pay late" really pays after the expiry.
  ! is_unset payment.expiryMs || payment_settings+=(--set payment.expiryMs=120000)
  start_sandbox "$provider" "$directory" "${urls[@]}"
  payment_settings+=(--set "$provider.url=$sandbox_url/$provider" --set "${key_settings[$provider]}=$directory/$provider-key")
  [[ $provider == toss ]] || payment_settings+=(--set "stripe.webhookSecretFile=$directory/stripe-webhook-secret")
}

# start_sandbox PROVIDER DIRECTORY NODE_URLS...
start_sandbox() {
  local provider=$1 directory=$2 listen=${CREMA_SANDBOX_LISTEN:-127.0.0.1:8090} program url said webhooks=()
  for url in "${@:3}"; do webhooks+=("--$provider-webhook" "$url/webhooks/$provider"); done
  program=$("$payment_tools/build-sandbox.sh")
  mkdir -p "$directory"
  (
    umask 077
    echo sk_test_sandbox >"$directory/stripe-key"
    echo whsec_sandbox >"$directory/stripe-webhook-secret"
    echo test_sk_sandbox >"$directory/toss-key"
  )
  # The sandbox stays in this process group, so Ctrl-C reaches it. It prints one line when it listens, and nothing if it fails.
  if ! read -r said < <(exec "$program" --listen "$listen" --state "$directory/state.json" --owner $$ "${webhooks[@]}" 2>"$directory/errors" </dev/null); then
    cat "$directory/errors" >&2
    reject_payments "The payment sandbox did not start. If its address is taken, choose another: CREMA_SANDBOX_LISTEN=127.0.0.1:9091 ./run.sh cafe --payments $provider"
  fi
  sandbox_url=${said##* }
}

if [[ ${BASH_SOURCE[0]} == "$0" ]]; then
  set -euo pipefail
  [[ ${1:-} =~ ^(stripe|toss)$ && ${4:-} == -- && $# -gt 5 ]] || reject_payments "$(sed -n '3s/^# */Usage: /p' "$0")"
  prepare_payments "${@:1:3}" "${@:5}"
  exec "${@:5}" "${payment_settings[@]}"
fi
