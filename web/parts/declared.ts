// Loads the declaration of the system that the node serves, for pages that are generated from the declaration.

import { type Declaration, type Document, readDeclaration } from "../core/declaration";
import { type Loaded, useLoaded } from "../core/live";

const read = new WeakMap<Document, Declaration>();

export function useDeclaration(): Loaded<Declaration> {
  const [document] = useLoaded<Document>("/openapi.json", { isConstant: true });
  const { data, problem, loading } = document.value;
  if (!data) return { data: undefined, problem, loading };
  const declaration = read.get(data) ?? readDeclaration(data);
  read.set(data, declaration);
  return { data: declaration, problem: undefined, loading };
}
