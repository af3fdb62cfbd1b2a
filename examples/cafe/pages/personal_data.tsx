// The manager erases a guest's e-mail address, phone number and notes.

import { texts } from "crema-web/core/texts";
import { Erasures, type SubjectField } from "crema-web/parts/erasures";
import { say as title } from "./texts";

const say = texts({
  email: ["E-mail address", "이메일 주소"],
  phone: ["Phone number", "전화번호"],
  order: ["Order number", "주문 번호"],
  orderHint: ["Not the pickup number. It selects only this order.", "픽업 번호가 아닙니다. 이 주문에만 적용됩니다."],
});

const fieldsOf = (): SubjectField[] => [
  { name: "email", prefix: "email=", label: say("email"), kind: "text" },
  { name: "phoneNumber", prefix: "phoneNumber=", label: say("phone"), kind: "tel" },
  { name: "order", prefix: "order/", label: say("order"), kind: "number", min: 1, hint: say("orderHint") },
];

export default function PersonalData() {
  return (
    <>
      <h1>{title("personalData")}</h1>
      <Erasures fieldsOf={fieldsOf} />
    </>
  );
}
