import { texts } from "../../core/texts";

export const say = texts({
  about: [
    "A change takes effect at the next start. Later sources override earlier ones: default, file, environment, flags.",
    "변경한 값은 다음에 시작할 때 적용됩니다. 기본값, 파일, 환경 변수, 플래그 순으로 뒤의 값이 우선합니다.",
  ],
  ofNode: ["Settings of the node", "설정을 볼 노드"],
  standalone: ["These are the settings of the system's only node.", "이 시스템의 유일한 노드의 설정입니다."],
  find: ["Find a setting", "설정 찾기"],
  changed: ["Changed settings", "변경된 설정"],
  unchanged: ["Settings with their default value", "기본값인 설정"],
  found: ["{count} of {all} settings", "설정 {all}개 중 {count}개"],
  noneFound: ["No setting matches.", "검색어가 들어 있는 설정이 없습니다."],
  noneChanged: [
    "All settings have their defaults. Change one with --set name=value.",
    "모두 기본값입니다. --set 이름=값 으로 바꿀 수 있습니다.",
  ],
  name: ["Setting", "설정"],
  value: ["Value", "값"],
  origin: ["From", "출처"],
  bounds: ["Allowed", "허용 범위"],
  meaning: ["Meaning", "의미"],
  default: ["default", "기본값"],
  otherwise: ["default: {value}", "기본값: {value}"],
  empty: ["(empty)", "(비어 있음)"],
});
