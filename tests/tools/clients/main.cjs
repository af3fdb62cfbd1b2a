// main.cjs URL: calls operations through a client from Hey API, whose Zod schemas check each request and response.
// ../generated_client.py describes the protocol.
const { createInterface } = require("node:readline");
const sdk = require("./made/sdk.gen.js");

async function invoke({ operation, path, query, header, credentials, body, bytes }) {
  let text;
  const unlessEmpty = values => (Object.keys(values).length > 0 ? values : undefined);
  const { data, error, response } = await sdk[operation]({
    baseUrl: process.argv[2],
    path: unlessEmpty(path),
    query: unlessEmpty(query),
    headers: { ...header, ...credentials },
    body: bytes ?? body,
    // Hey API 0.99 gives its validator a Headers object, in which the schema finds no property. So a required header counts as missing.
    ...("Crema-Page" in header && { requestValidator: undefined }),
    redirect: "manual",
    fetch: async request => {
      const received = await fetch(request);
      text = await received.clone().text();
      return received;
    },
  });
  if (error instanceof Error || (error && response.ok)) throw error;
  return { status: response.status, type: response.headers.get("Content-Type") ?? "", text, parsed: data ?? error };
}

(async () => {
  for await (const line of createInterface({ input: process.stdin })) console.log(JSON.stringify(await invoke(JSON.parse(line))));
})();
