// For each type of condition: what its subject is, and its summary in Korean. The node has the English one.

import { language } from "../../core/preferences";
import type { Condition } from "../answers";

/** "context": or a microservice or an external service. "system": the box of the whole system tells more. */
type About = "context" | "node" | "invariant" | "setting" | "system" | "other";

const types: Readonly<Record<Condition["type"], readonly [About, korean: string]>> = {
  MicroserviceDown: ["context", "{} 마이크로서비스가 다운되었습니다"],
  NodeDown: ["node", "{} 노드가 응답하지 않습니다"],
  NoLeader: ["system", "{}에 리더가 없습니다"],
  NodeNotLive: ["node", "{} 노드가 라이브니스 검사에 실패합니다"],
  JournalBlocked: ["node", "{} 노드가 커밋하지 못합니다"],
  DiskFull: ["node", "{} 노드에 데이터를 저장할 공간이 없습니다"],
  DataDamaged: ["node", "{} 노드의 데이터가 손상되었습니다"],
  ReplicaLost: ["system", "{}의 데이터가 유실되었습니다"],
  ReplicasDiffer: ["system", "복제본의 데이터가 서로 다릅니다"],
  NodeDegraded: ["node", "{} 노드의 상태가 좋지 않습니다"],
  Recovering: ["node", "{} 노드가 복구 중입니다"],
  NodeNotReady: ["node", "{} 노드가 요청을 받지 않습니다"],
  ContextStopped: ["context", "{} 컨텍스트가 중지되었습니다"],
  StepStuck: ["context", "{}의 단계가 멈췄습니다"],
  ThreadsLost: ["node", "{} 노드가 스레드를 잃었습니다"],
  ShardUnresponsive: ["system", "{}에 보낸 동기 요청에 응답이 없습니다"],
  UnreadableInput: ["node", "{} 노드가 새 버전이 보낸 내용을 읽지 못합니다"],
  CallsBlocked: ["context", "{} 호출을 보낼 수 없습니다"],
  CallsPaused: ["context", "복원 후 {} 호출이 일시 중지되었습니다"],
  CallsRejected: ["context", "{} 호출이 계속 거부됩니다"],
  CircuitOpen: ["context", "{}의 서킷이 열렸습니다"],
  CircuitHalfOpen: ["context", "{}의 서킷이 반쯤 열려 있습니다"],
  CallsWaiting: ["context", "{} 호출의 결과가 없습니다"],
  NotificationsFailing: ["context", "{} 컨텍스트가 알림을 전달하지 못합니다"],
  DeadLetters: ["context", "{} 컨텍스트가 메시지를 처리하지 못했습니다"],
  OpenLosses: ["system", "레코드 손실로 미결 항목이 남았습니다"],
  OutboxFull: ["context", "{}에 대기 중인 메시지가 너무 많습니다"],
  OutboxGrowing: ["context", "{}에 대기 중인 메시지가 계속 늘어납니다"],
  InvariantViolated: ["invariant", "'{}' 불변 조건이 위반되었습니다"],
  InvariantDiffers: ["invariant", "'{}' 불변 조건이 외부 서비스의 기록과 다릅니다"],
  ConstraintViolated: ["context", "{}에 제약 조건을 위반하는 행이 있습니다"],
  StatesDiffer: ["context", "{}의 상태가 이벤트와 다릅니다"],
  BackgroundJobOverdue: ["other", "'{}' 작업이 기한을 넘겼습니다"],
  RequestsFailing: ["other", "요청이 실패하고 있습니다"],
  CrashLoop: ["node", "{} 노드의 프로세스가 반복해서 실패합니다"],
  ContextRestarting: ["context", "{} 컨텍스트가 반복해서 실패합니다"],
  WebhooksUnreadable: ["context", "{}의 서명된 웹훅을 읽을 수 없습니다"],
  ConnectionDown: ["system", "실행 중인 노드가 서로 연결되지 않습니다"],
  NodesDiffer: ["system", "노드의 버전이나 설정이 서로 다릅니다"],
  NodeBehind: ["node", "{} 노드가 다른 노드보다 뒤처져 있습니다"],
  TooFewVoters: ["system", "투표권이 있는 복제본이 부족한 샤드가 있습니다"],
  DuplicateName: ["system", "실행 중인 노드와 이름이 같은 노드가 있습니다"],
  ReplicaRebuilt: ["node", "{} 노드가 손상된 복제본을 교체했습니다"],
  DiskFilling: ["node", "{} 노드의 저장 공간이 부족해지고 있습니다"],
  CertificateExpiring: ["node", "{} 노드의 인증서가 곧 만료됩니다"],
  WrongClock: ["node", "{} 노드가 서버의 시계를 따르지 않습니다"],
  DiskSlow: ["node", "{} 노드의 디스크가 느립니다"],
  Building: ["other", "{} 구축 중입니다"],
  ConstraintsUnchecked: ["context", "{}의 제약 조건을 검사하는 중입니다"],
  RequestsDeadLettered: ["context", "{} 컨텍스트가 요청 처리에 실패했습니다"],
  ErasureIncomplete: ["other", "백업에서 개인정보 삭제가 아직 끝나지 않았습니다"],
  QuotaExceeded: ["setting", "클라이언트가 {} 한도를 넘었습니다"],
  UntrustedProxy: ["other", "신뢰하지 않는 프록시가 요청을 전달합니다"],
  Unknown: ["other", "새 버전의 노드가 문제를 보고합니다"],
};

export const aboutOf = ({ type }: Condition): About => types[type]?.[0] ?? "other";

/** A standalone node has no name: "이 노드". */
export function summaryOf({ type, subject, summary }: Condition): string {
  const korean = language.value === "ko" ? types[type]?.[1] : undefined;
  return korean?.replace("{}", () => subject || "이") ?? summary;
}
