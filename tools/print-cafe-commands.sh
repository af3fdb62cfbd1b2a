#!/usr/bin/env bash
# Prints what to try with a café that ./run.sh has started.
#   tools/print-cafe-commands.sh NODE_URL [PROVIDER [SANDBOX_URL]]
set -euo pipefail

url=$1 provider=${2:-} sandbox_url=${3:-}

# POST /shops would replace the settings of a café that is set up. With several shards, the first product may have any id.
if [[ $(curl -s --max-time 5 "$url/shops") == *'"shops":[]'* ]]; then
  cat <<END

The café is empty. Open $url in a browser to add a sample menu, or try in another terminal:

  curl -s $url/shops --json '{"name":"Café Crema","currency":"KRW"}'
  product=\$(curl -so /dev/null -w '%header{location}' $url/products --json '{"productName":"Espresso","price":{"amount":3000,"currency":"KRW"}}')
  curl -s $url/orders -H 'Prefer: wait=5' --json '{"lines":[{"productId":'\${product##*/}',"qty":1}],"amt":{"amount":3000,"currency":"KRW"}}'
END
else
  printf '\nThe café is at %s. Open it in a browser, or try in another terminal:\n\n  curl -s %s/orders\n' "$url" "$url"
fi

if [[ -n $sandbox_url ]]; then
  echo "  curl -sL -o /dev/null -d outcome=pay PAYMENT_URL     # an order's paymentUrl; or open it in a browser"
  echo "  curl -s $sandbox_url/sandbox/ledger"
  printf '\nThe provider is a sandbox: no money moves. Next: examples/cafe/docs/payments-guide.md\n\n'
elif [[ -n $provider ]]; then
  printf "\nAn order's paymentUrl is the provider's own page: with a live key, real money moves.\n\n"
else
  printf '\nGuests pay at the counter: %s/ui/counter. Next: examples/cafe/README.md\n\n' "$url"
fi
