// The development server: serves a build below /ui/, and proxies all other requests to a running node.
import { readFile } from "node:fs/promises";
import http from "node:http";
import path from "node:path";
import { pipeline } from "node:stream";

const types = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript",
  ".css": "text/css",
  ".svg": "image/svg+xml",
};

// The node embeds its system and some settings in the page, so they are copied from there.
async function rootOf(node) {
  const answer = await fetch(new URL("/ui/", node), { headers: { Accept: "text/html" } }).catch(() => undefined);
  const written = (await answer?.text())?.match(/<html [^>]*>/)?.[0];
  return written ?? `<html lang="en" data-system="${process.env.CREMA_SYSTEM || "cafeteria"}">`;
}

async function answerPage(directory, name, node, response) {
  const file = path.join(directory, path.basename(name));
  const body = await readFile(file).catch(() => undefined);
  if (body && path.extname(file) !== ".html") {
    response.writeHead(200, {
      "Content-Type": types[path.extname(file)] ?? "application/octet-stream",
      "Cache-Control": "no-store",
    });
    return response.end(body);
  }
  const html = await readFile(path.join(directory, "index.html"), "utf8");
  response.writeHead(200, { "Content-Type": types[".html"], "Cache-Control": "no-store" });
  response.end(html.replace(/<html [^>]*>/, await rootOf(node)));
}

function pass(request, response, node) {
  const { hostname, port, host } = new URL(node);
  const onward = http.request(
    { hostname, port, method: request.method, path: request.url, headers: { ...request.headers, host, origin: node } },
    answer => {
      response.writeHead(answer.statusCode, answer.headers);
      pipeline(answer, response, () => undefined); // also propagates a broken stream to the page
    },
  );
  onward.on("error", () => response.headersSent || response.writeHead(502).end("The node does not answer."));
  response.on("close", () => onward.destroy());
  request.pipe(onward);
}

export function serve(directory, node) {
  const server = http.createServer((request, response) => {
    const { pathname } = new URL(request.url, node);
    if (pathname.startsWith("/ui/")) return answerPage(directory, pathname.slice(4), node, response);
    pass(request, response, node);
  });
  server.listen(Number(process.env.PORT ?? 5173), "127.0.0.1", () =>
    console.log(
      `Pages at http://127.0.0.1:${server.address().port}/ui/, in front of ${node}. Reload the page after a change.`,
    ),
  );
}
