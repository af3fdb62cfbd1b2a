import { AboveInvariants, LazyProviderLedger } from "./slots";

export const moduleName = "payments";

export const pages = [];

export const slots = { invariants: AboveInvariants, providerLedger: LazyProviderLedger };

export const invariantsInKorean = {
  "Each open item has been resolved.": "미결 항목은 모두 처리되었습니다.",
  "Each payout equals its parts, and each other movement has been accepted.":
    "정산금은 내역의 합계와 일치하고, 그 밖의 변동은 모두 확인되었습니다.",
  "The takings of each payment equal the provider's net.": "결제마다 매출이 결제사의 순액과 일치합니다.",
  closed: "처리",
  opened: "발생",
  provider: "결제사",
  takings: "매출",
};
