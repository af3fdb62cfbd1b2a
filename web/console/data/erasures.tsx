import { say } from "../../parts/erasure_texts";
import { Erasures, type SubjectField } from "../../parts/erasures";
import { Folded } from "../folded";
import { say as sayOfData } from "./texts";

const fieldsOf = (personal: readonly string[]): SubjectField[] => [
  ...personal.map((name): SubjectField => ({ name, prefix: `${name}=`, label: name, kind: "text" })),
  { name: "_aggregate", prefix: "", label: say("aggregate"), kind: "text" },
];

export const PersonalData = () => (
  <Folded name="erasures" title={sayOfData("erasures")}>
    <Erasures fieldsOf={fieldsOf} />
  </Folded>
);
