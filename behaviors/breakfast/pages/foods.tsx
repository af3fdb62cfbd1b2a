// The catalogue with live stock.

import { anyEventOf, useLoaded } from "crema-web/core/live";
import { readAll, type WithId } from "crema-web/core/rows";
import { Shown } from "crema-web/parts/shown";
import type { ComponentChildren } from "preact";
import type { components } from "./schema";
import { say } from "./texts";

export type Food = components["schemas"]["foodCatalogView"] & WithId;

const useFoods = () =>
  useLoaded<readonly Food[]>("/foodCatalogViews", { read: readAll, after: anyEventOf("foodCatalog") });

/** A card for each food. */
export function FoodCards({
  empty,
  children,
}: {
  empty: ComponentChildren;
  children: (food: Food) => ComponentChildren;
}) {
  const [loaded, readAgain] = useFoods();
  return (
    <Shown of={loaded} onRetry={readAgain} empty={empty}>
      {foods => (
        <ul class="cards">
          {foods.map(food => (
            <li key={food.id} class="card">
              {children(food)}
            </li>
          ))}
        </ul>
      )}
    </Shown>
  );
}

/** The name of an ordered food, which may no longer be in the catalogue. */
export function useFoodNames(): (id: number) => string {
  const foods = useFoods()[0].value.data ?? [];
  return id => foods.find(food => food.foodCatalogId === id)?.name ?? say("food", { id });
}
