// Detects the online payment provider. Staff may not read the settings, but the API's description lists only the webhook that is in use.

import { useLoaded } from "crema-web/core/live";

const providers = { "/webhooks/stripe": "Stripe", "/webhooks/toss": "Toss Payments" };

/** Its name; "" without one; undefined until that is known. */
export function useProvider(): string | undefined {
  const paths = useLoaded<{ paths: object }>("/openapi.json", { isConstant: true })[0].value.data?.paths;
  return paths && (Object.entries(providers).find(([path]) => path in paths)?.[1] ?? "");
}
