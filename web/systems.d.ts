// Made by build.mjs: what behaviors/SYSTEM/pages/pages.ts exports, by the system's name.
declare module "pages of systems" {
  const pages: Readonly<Record<string, import("./pages").SystemPages>>;
  export default pages;
}
