#!/usr/bin/env bash
# A client from Hey API 0.99.0 that validates requests with Zod cannot call an operation that has a required header. The client gives its
# validator a Headers object, in which the schema finds no property. So the header counts as missing, and the request is never sent.
# With validation of responses only, the same call works.
#
# Needs npm. Exits with 1 when this has changed. Seen on 2026-12-29 with Node.js 20.20:
seen='request: refused at headers.key
response: 204'
set -euo pipefail

directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
cd "$directory"

quietly() {
  "$@" >log 2>&1 || { cat log >&2; exit 2; }
}
quietly npm install --prefix . --ignore-scripts @hey-api/openapi-ts@0.99.0 zod@4.6.7 typescript@5.9.3

cat >openapi.json <<'JSON'
{"openapi": "3.1.0", "info": {"title": "Shop", "version": "1"},
 "paths": {"/orders": {"post": {"operationId": "order",
   "parameters": [{"in": "header", "name": "key", "required": true, "schema": {"type": "string"}}],
   "responses": {"204": {"description": "Done."}}}}}}
JSON

# validating PART: the result of a call by a client that validates this part.
validating() {
  echo "export default { input: './openapi.json', output: '$1', plugins: ['zod', { name: '@hey-api/sdk', validator: { $1: 'zod' } }] };" >openapi-ts.config.mjs
  quietly npx openapi-ts
  quietly npx tsc --strict --skipLibCheck --target es2022 --module node16 "$1/sdk.gen.ts"
  node -e "require('./$1/sdk.gen.js')
    .order({ baseUrl: 'http://127.0.0.1', headers: { key: 'a' }, fetch: async () => new Response(null, { status: 204 }) })
    .then(({ error, response }) => console.log('$1:', error ? 'refused at ' + error.issues[0].path.join('.') : String(response.status)))"
}

now=$(validating request && validating response)
echo "$now"
[[ $now == "$seen" ]]
