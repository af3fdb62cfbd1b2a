// The menu, kept current.

import { anyEventOf, useLoaded } from "crema-web/core/live";
import { read } from "crema-web/core/node";
import { rowsOf } from "crema-web/core/rows";
import type { Product } from "./basket";
import { publicPath } from "./in_shop";

export type { Product };

const byPosition = (a: Product, b: Product) => (a.position ?? 0) - (b.position ?? 0) || a.id - b.id;

/** All products, in the order of the menu. */
export function useMenu(isNeeded = true) {
  const { stream, when } = anyEventOf("menu");
  return useLoaded<readonly Product[]>(isNeeded ? "/products?size=1000" : undefined, {
    read: async (path, end) => [...rowsOf<Product>(await read(publicPath(path), end))].sort(byPosition),
    after: { stream: publicPath(stream), when },
  });
}
