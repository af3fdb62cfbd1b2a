// Builds the pages into dist/ (or --out DIR): index.html, and scripts and styles with a hash of their content in their names.
//   npm run build             npm run dev [-- http://127.0.0.1:8080]: builds again at each change, in front of a running node
//   --generic                 without the pages of systems, for other programs than crema; npm run build puts these into generic/
//   --sizes                   prints what a first visit of each page loads, and fails above the budget; npm run check does it
//   npm test                  builds and runs tests/
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { copyFile, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import path from "node:path";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import * as esbuild from "esbuild";
import { serve } from "./serve.mjs";

const here = path.dirname(fileURLToPath(import.meta.url));
const option = name => process.argv[process.argv.indexOf(name) + 1];
const out = process.argv.includes("--out") ? path.resolve(option("--out")) : path.join(here, "dist");

const behaviors = path.join(here, "../behaviors");

// Finds matching files in each system's folder: "hotel/pages/pages.ts".
function ofSystems(folder, wanted) {
  const places = readdirSync(behaviors).map(system => path.join(system, folder));
  const there = places.filter(place => existsSync(path.join(behaviors, place)));
  return there
    .flatMap(place => readdirSync(path.join(behaviors, place)).map(file => path.join(place, file)))
    .filter(file => wanted.test(file));
}

// A system's pages are discovered by the pages.ts in its folder.
const systems = {
  name: "systems",
  setup(build) {
    // Resolve their packages from web/. With nodePaths, esbuild would pick other builds of some, and bundle Preact twice.
    build.onResolve({ filter: /^[a-z@]/ }, ({ path, kind, resolveDir }) =>
      resolveDir.startsWith(behaviors) ? build.resolve(path, { kind, resolveDir: here }) : undefined,
    );
    build.onResolve({ filter: /^pages of systems$/ }, ({ path }) => ({ path, namespace: "systems" }));
    build.onLoad({ filter: /.*/, namespace: "systems" }, () => {
      const files = process.argv.includes("--generic") ? [] : ofSystems("pages", /\/pages\.ts$/);
      const found = files.map(file => ({ file, name: file.split(path.sep)[0] }));
      const imports = found.map(({ file, name }) => `import * as ${name} from "./${file}";`);
      const names = found.map(({ name }) => name).join(", ");
      return { contents: `${imports.join("\n")}\nexport default { ${names} };`, resolveDir: behaviors, loader: "ts" };
    });
  },
};

const common = {
  absWorkingDir: here,
  bundle: true,
  format: "esm",
  jsx: "automatic",
  jsxImportSource: "preact",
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
  assetNames: "[name]-[hash]",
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

const FIRST_VISIT_BYTES_MAX = 150_000; // ADR 112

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
  const tests = readdirSync(path.join(here, "tests")).filter(name => /\.test\.tsx?$/.test(name));
  await esbuild.build({
    ...common,
    entryPoints: [
      ...tests.map(name => `tests/${name}`),
      ...ofSystems("tests", /\.test\.tsx?$/).map(file => path.join(behaviors, file)),
    ],
    entryNames: "[name]",
    platform: "node",
    inject: ["tests/globals.ts"],
    plugins: [systems],
    outdir: path.join(out, "tests"),
    outExtension: { ".js": ".mjs" },
    logLevel: "warning",
  });
}

if (process.argv.includes("--tests")) {
  await buildTests();
} else {
  await rm(out, { recursive: true, force: true });
  await mkdir(out, { recursive: true });
  if (process.argv.includes("--serve")) {
    const context = await esbuild.context({ ...pages, minify: false, sourcemap: "inline", plugins: [systems, index] });
    await context.watch();
    serve(out, process.argv.find(word => word.startsWith("http")) ?? "http://127.0.0.1:8080");
  } else {
    const { metafile } = await esbuild.build({ ...pages, plugins: [systems, index], logLevel: "warning" });
    if (process.argv.includes("--sizes")) checkSizes(metafile);
  }
}
