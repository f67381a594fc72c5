"""An OpenID Connect provider's HTTP endpoints on loopback, with responses that a test can change."""

import json
from base64 import b64decode
from http.server import BaseHTTPRequestHandler, HTTPServer
from threading import Thread
from urllib.parse import parse_qsl

DISCOVERY = "/.well-known/openid-configuration"


class _Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.respond(*self.server.responses[self.path])

    def respond(self, status, document):
        self.send_response(status)
        self.send_header("Location", "/keys")
        self.end_headers()
        self.wfile.write(json.dumps(document).encode())

    def do_POST(self):
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        self.server.exchanges.append(form)
        basic = b64decode(self.headers.get("Authorization", "").removeprefix("Basic ")).decode()
        self.respond(*self.server.reject_client(basic, form) or self.server.responses[self.path])

    def do_CONNECT(self):
        self.server.tunnels.append((self.path, self.headers["Proxy-Authorization"]))
        self.send_response(200 if self.server.tls else 403)
        self.end_headers()
        if self.server.tls:
            with self.server.tls.wrap_socket(self.connection, server_side=True) as tunnel:
                _Handler(tunnel, self.client_address, self.server)

    def log_message(self, *_arguments):
        pass


class HttpProvider(HTTPServer):
    """Serves until the test ends. ``responses`` has the status and JSON for each path.

    It is also a proxy that leads to itself, once ``tls`` is a server's context. ``tunnels`` has the target
    and the credentials of each ``CONNECT``.
    """

    def __init__(self, test):
        super().__init__(("127.0.0.1", 0), _Handler)
        self.issuer = f"http://127.0.0.1:{self.server_port}"
        paths = {
            "issuer": "",
            "authorization_endpoint": "/auth",
            "token_endpoint": "/token",
            "jwks_uri": "/keys",
        }
        self.discovery = {name: self.issuer + path for name, path in paths.items()}
        self.responses, self.exchanges = {DISCOVERY: (200, self.discovery)}, []
        self.reject_client = lambda _basic_credentials, _form: None
        self.tls, self.tunnels = None, []
        Thread(target=self.serve_forever, args=(0.005,), daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)
