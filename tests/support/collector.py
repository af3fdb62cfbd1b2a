"""Receives the spans that a node exports by OTLP over HTTP."""

import http.server
import json
import threading


def service_of(resource):
    return next(each["value"]["stringValue"] for each in resource["attributes"] if each["key"] == "service.name")


class Collector:
    """Records each POST, and responds with the next status. The last status repeats."""

    def __init__(self, statuses):
        self.statuses, self.posts, self.lock = list(statuses), [], threading.Lock()
        self.headers, self.reply = None, b""  # of the last request, and for every response
        outer = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                with outer.lock:
                    status = outer.statuses[0] if len(outer.statuses) == 1 else outer.statuses.pop(0)
                    outer.headers = self.headers
                    outer.posts.append((self.path, self.headers["Content-Type"], status, body))
                self.send_response(status)
                self.send_header("Content-Length", len(outer.reply))
                self.end_headers()
                self.wfile.write(outer.reply)

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}/v1/traces"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def spans(self):
        """The accepted spans, each with the name of its `service`."""
        with self.lock:
            return [span | {"service": service_of(exported["resource"])} for _, _, status, body in self.posts if status == 200
                    for exported in body["resourceSpans"] for span in exported["scopeSpans"][0]["spans"]]

    def close(self):
        self.server.shutdown()
        self.server.server_close()
