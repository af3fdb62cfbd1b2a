// The catalogue with live stock.

import { anyEventOf, useLoaded } from "crema-web/core/live";
import { readAll, type WithId } from "crema-web/core/rows";
import { Shown } from "crema-web/parts/shown";
import type { ComponentChildren } from "preact";
import type { components } from "./schema";
import { say } from "./texts";

export type Food = components["schemas"]["foodCatalogView"] & WithId;

export type DeliveryNote = components["schemas"]["deliveryNote"] & WithId;

export const useFoods = () =>
  useLoaded<readonly Food[]>("/foodCatalogViews", { read: readAll, after: anyEventOf("foodCatalog") });

/** A card for each food. */
export function FoodCards({
  empty,
  children,
}: {
  empty: ComponentChildren;
  children: (food: Food, readAgain: () => void) => ComponentChildren;
}) {
  const [loaded, readAgain] = useFoods();
  return (
    <Shown of={loaded} onRetry={readAgain} empty={empty}>
      {foods => (
        <ul class="cards">
          {foods.map(food => (
            <li key={food.id} class="card">
              {children(food, readAgain)}
            </li>
          ))}
        </ul>
      )}
    </Shown>
  );
}

/** The name of an ordered food. `foods` is undefined while the catalogue is not known. If that lacks the food, the delivery note has its name. */
export function FoodName({ id, orderId, foods }: { id: number; orderId: number; foods: readonly Food[] | undefined }) {
  const offered = foods?.find(food => food.foodCatalogId === id);
  const [note] = useLoaded<DeliveryNote>(foods && !offered ? `/deliveryNotes/${orderId}` : undefined, {
    isConstant: true,
  });
  return <>{offered?.name ?? note.value.data?.foodName ?? say("food", { id })}</>;
}
