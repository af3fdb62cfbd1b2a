// Bundles the console with the pages that each DIRECTORY/pages.ts lists. All files but index.html and the icon have a hash in their names.
//   node build.mjs [DIRECTORY...]
//   --out DIR          is emptied and gets the files; by default, dist/ beside this script
//   --depfile FILE     lists the inputs, for CMake
//   --serve [URL]      builds again at each change, in front of a running node (http://127.0.0.1:8080)
//   --sizes            prints what a first visit of each page loads, and fails above the budget
//   --tests            builds the unit tests in the directories instead
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { copyFile, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import path from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { gzipSync } from "node:zlib";
import * as esbuild from "esbuild";
import { serve } from "./serve.mjs";

const here = path.dirname(fileURLToPath(import.meta.url));
const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    out: { type: "string" },
    depfile: { type: "string" },
    serve: { type: "boolean" },
    sizes: { type: "boolean" },
    tests: { type: "boolean" },
  },
});
const isUrl = word => /^https?:\/\//.test(word);
const directories = positionals.filter(word => !isUrl(word)).map(directory => path.resolve(directory));
const out = path.resolve(options.out ?? path.join(here, "dist"));
const kit = JSON.parse(readFileSync(path.join(here, "package.json"), "utf8"));

const systems = {
  name: "systems",
  setup(build) {
    build.onResolve({ filter: /^pages of systems$/ }, ({ path }) => ({ path, namespace: "systems" }));
    build.onLoad({ filter: /.*/, namespace: "systems" }, () => {
      const files = options.tests ? [] : directories.map(directory => JSON.stringify(path.join(directory, "pages.ts")));
      // `pages` is imported by name, so that the build fails without it.
      const imports = files.map(
        (file, i) => `import * as all${i} from ${file}; import { pages as pages${i} } from ${file};`,
      );
      return {
        contents: `${imports.join("\n")}\nexport default [${files.map((_, i) => `{ ...all${i}, pages: pages${i} }`)}];`,
        resolveDir: here,
      };
    });
  },
};

// http/handlers/pages.cpp has a media type for each.
const ASSETS = [".avif", ".gif", ".ico", ".jpeg", ".jpg", ".png", ".svg", ".webp", ".woff", ".woff2"];

// esbuild gives a script an asset's path relative to that script, but a browser would resolve it against the page's URL.
const assets = {
  name: "assets",
  setup(build) {
    const filter = new RegExp(`(${ASSETS.map(ending => `\\${ending}`).join("|")})$`);
    build.onResolve({ filter, namespace: "file" }, async ({ path: name, kind, resolveDir }) => {
      if (kind === "url-token") return undefined;
      const { path: file, errors } = await build.resolve(name, { kind, resolveDir, namespace: "url" });
      return errors.length ? undefined : { path: path.relative(here, file), namespace: "url" };
    });
    build.onLoad({ filter, namespace: "url" }, ({ path: file }) => ({
      contents: `import name from ${JSON.stringify(`./${file}`)}; export default new URL(name, import.meta.url).href;`,
      resolveDir: here,
    }));
  },
};

const common = {
  absWorkingDir: here,
  bundle: true,
  format: "esm",
  jsx: "automatic",
  jsxImportSource: "preact",
  // An alias is resolved from here. So pages in any directory find the kit, and share its one copy of Preact.
  alias: { [kit.name]: here, ...Object.fromEntries(Object.keys(kit.dependencies).map(name => [name, name])) },
  // Replaces every tsconfig.json, whose `paths` would select other builds of the same packages.
  tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
  loader: Object.fromEntries(ASSETS.map(ending => [ending, "file"])),
  logLevel: "warning",
};

const pages = {
  ...common,
  entryPoints: { app: "app.tsx" },
  splitting: true,
  target: "es2022",
  minify: true,
  charset: "utf8",
  legalComments: "none",
  entryNames: "[name]-[hash]",
  chunkNames: "[name]-[hash]",
  assetNames: "asset-[hash]", // a file's own name may need escaping in a URL
  outdir: out,
  metafile: true,
};

// index.html references this build's outputs.
async function writeIndex({ outputs }) {
  const named = Object.entries(outputs).find(([, o]) => o.entryPoint === "app.tsx");
  const script = path.basename(named[0]);
  const style = path.basename(named[1].cssBundle);
  // One stylesheet covers all pages. esbuild's per-page stylesheets are unused.
  const unused = Object.keys(outputs).filter(file => file.endsWith(".css") && path.basename(file) !== style);
  await Promise.all(unused.map(file => rm(path.join(here, file))));
  const html = await readFile(path.join(here, "index.html"), "utf8");
  await writeFile(path.join(out, "index.html"), html.replace("app.js", script).replace("app.css", style));
  await copyFile(path.join(here, "icon.svg"), path.join(out, "icon.svg"));
}

const index = {
  name: "index",
  setup: build => build.onEnd(result => (result.errors.length ? undefined : writeIndex(result.metafile))),
};

const withSubdirectories = directory => [
  directory,
  ...readdirSync(directory, { withFileTypes: true })
    .filter(entry => entry.isDirectory() && entry.name !== "node_modules")
    .flatMap(({ name }) => withSubdirectories(path.join(directory, name))),
];

// Lists the directories too: their modification time shows that a file was added, removed or replaced by an older one.
function writeDepfile({ inputs }) {
  const files = Object.keys(inputs).map(file => path.resolve(here, file));
  const own = files.filter(file => !file.startsWith(here + path.sep) && existsSync(file));
  const escaped = file => file.replace(/[ #]/g, "\\$&").replace(/\$/g, "$$$$");
  const all = [...own, ...directories.flatMap(withSubdirectories)];
  return writeFile(options.depfile, `${escaped(path.join(out, "index.html"))}: ${all.map(escaped).join(" ")}\n`);
}

const FIRST_VISIT_BYTES_MAX = 150_000;

function checkSizes({ outputs }) {
  const gzipped = file => gzipSync(readFileSync(path.resolve(here, file)), { level: 9 }).length;
  const [app, { cssBundle }] = Object.entries(outputs).find(([, o]) => o.entryPoint === "app.tsx");
  for (const [script, { entryPoint }] of Object.entries(outputs).filter(([, o]) => o.entryPoint)) {
    const loaded = new Set([path.join(out, "index.html"), path.join(out, "icon.svg"), app, cssBundle, script]);
    for (const file of loaded)
      for (const other of outputs[file]?.imports ?? []) if (other.kind === "import-statement") loaded.add(other.path);
    const bytes = [...loaded].reduce((sum, file) => sum + gzipped(file), 0);
    console.log(`${(bytes / 1000).toFixed(1)} kB  ${entryPoint}`);
    if (bytes > FIRST_VISIT_BYTES_MAX) throw new Error(`${entryPoint} loads more than ${FIRST_VISIT_BYTES_MAX} bytes`);
  }
}

async function buildTests() {
  const files = directories.flatMap(directory => readdirSync(directory).map(name => path.join(directory, name)));
  await esbuild.build({
    ...common,
    entryPoints: files.filter(file => /\.test\.tsx?$/.test(file)),
    entryNames: "[name]",
    platform: "node",
    inject: ["tests/globals.ts"],
    plugins: [systems],
    outdir: path.join(out, "tests"),
    outExtension: { ".js": ".mjs" },
  });
}

// esbuild has already printed errors in the sources, with their lines.
function fail(error) {
  if (!error.errors) throw error;
  process.exit(1);
}

if (options.tests) {
  await buildTests().catch(fail);
} else {
  await rm(out, { recursive: true, force: true });
  await mkdir(out, { recursive: true });
  const plugins = [systems, assets, index];
  if (options.serve) {
    const context = await esbuild.context({ ...pages, minify: false, sourcemap: "inline", plugins });
    await context.watch();
    serve(out, positionals.find(isUrl) ?? "http://127.0.0.1:8080");
  } else {
    const { metafile } = await esbuild.build({ ...pages, plugins }).catch(fail);
    if (options.depfile) await writeDepfile(metafile);
    if (options.sizes) checkSizes(metafile);
  }
}
