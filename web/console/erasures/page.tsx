import { say } from "../../parts/erasure_texts";
import { Erasures, type SubjectField } from "../../parts/erasures";
import { say as title } from "../texts";

const fieldsOf = (personal: readonly string[]): SubjectField[] => [
  ...personal.map((name): SubjectField => ({ name, prefix: `${name}=`, label: name, kind: "text" })),
  { name: "_aggregate", prefix: "", label: say("aggregate"), kind: "text" },
];

export default function PersonalData() {
  return (
    <>
      <h1>{title("erasures")}</h1>
      <Erasures fieldsOf={fieldsOf} />
    </>
  );
}
