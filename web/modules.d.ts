// The modules that build.mjs makes.

/** What each directory's pages.ts exports. */
declare module "pages of systems" {
  const pages: readonly import("./pages").SystemPages[];
  export default pages;
}

// Importing a picture gives its URL.
declare module "*.avif" {
  const url: string;
  export default url;
}
declare module "*.gif" {
  const url: string;
  export default url;
}
declare module "*.ico" {
  const url: string;
  export default url;
}
declare module "*.jpeg" {
  const url: string;
  export default url;
}
declare module "*.jpg" {
  const url: string;
  export default url;
}
declare module "*.png" {
  const url: string;
  export default url;
}
declare module "*.svg" {
  const url: string;
  export default url;
}
declare module "*.webp" {
  const url: string;
  export default url;
}
