// Browser globals that Node.js 18 (Debian 12) lacks. build.mjs injects them into the tests.
export { webcrypto as crypto } from "node:crypto";
