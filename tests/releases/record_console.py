"""record_console.py BINARY BOOTSTRAP_SERVERS: a part of record-work.

Logs in to a release's console through a minimal OpenID provider, and creates a topic there. That leaves team.toml,
console-state and audit.jsonl in the working directory. login.json has the session's cookie and its issuer.
"""

import base64
import hmac
import json
import re
import subprocess
import sys
import threading
import time
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

SECRET = "only-for-this-recording"


def encode(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def id_token(nonce):
    now = int(time.time())
    claims = {"iss": issuer, "aud": "kt", "sub": "1", "email": "ops@example.com", "groups": ["platform"]}
    claims |= {"iat": now, "exp": now + 600, "nonce": nonce}

    signed = ".".join(encode(json.dumps(part).encode()) for part in [{"alg": "HS256"}, claims])
    return signed + "." + encode(hmac.digest(SECRET.encode(), signed.encode(), "sha256"))


class Provider(BaseHTTPRequestHandler):
    def do_GET(self):
        """One document serves as both the provider's metadata and its empty key set."""
        self.respond({
            "issuer": issuer,
            "authorization_endpoint": issuer,
            "token_endpoint": issuer,
            "jwks_uri": issuer,
            "response_types_supported": ["code"],
            "subject_types_supported": ["public"],
            "id_token_signing_alg_values_supported": ["HS256"],
            "keys": [],
        })

    def do_POST(self):
        """The authorization code is the nonce."""
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        self.respond({"access_token": "unused", "token_type": "Bearer", "id_token": id_token(form["code"])})

    def respond(self, document):
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(document).encode())


def use_console(port):
    cookies = {}

    def request(path, form=None):
        connection = HTTPConnection("127.0.0.1", port, timeout=60)
        headers = {"Cookie": "; ".join(f"{name}={value}" for name, value in cookies.items())}
        connection.request("POST" if form else "GET", path, form, headers)

        response = connection.getresponse()
        assert response.status < 400, response.read()
        for header in response.headers.get_all("Set-Cookie", []):
            name, value = header.split(";")[0].split("=", 1)
            cookies[name] = value
        return response

    attempt = dict(parse_qsl(urlsplit(request("/login").headers["Location"]).query))
    request(f"/login/callback?state={attempt['state']}&code={attempt['nonce']}")

    page = request("/c/near/topics/create", "topic=from-console").read().decode()
    request("/c/near/topics/create", "plan=" + re.search(r'name="plan" value="(\w+)"', page)[1])
    return cookies["kt_session"]


binary, servers = sys.argv[1:]
provider = HTTPServer(("127.0.0.1", 0), Provider)
issuer = f"http://127.0.0.1:{provider.server_port}"
threading.Thread(target=provider.serve_forever, daemon=True).start()

Path("team.toml").write_text(f"""
listen = "127.0.0.1:0"
public_url = "http://127.0.0.1"

[oidc]
issuer = "{issuer}"
client_id = "kt"
client_secret = "{SECRET}"

[audit]
file = "audit.jsonl"

[[cluster]]
name = "near"
bootstrap_servers = "{servers}"

[[role]]
name = "ops"
groups = ["platform"]
clusters = ["*"]
names = ["*"]
rights = ["read", "write", "change"]
""")

with subprocess.Popen([binary, "ui", "--config", "team.toml"], stdout=subprocess.PIPE, text=True) as console:
    try:
        announcement = next(line for line in console.stdout if line.startswith("ui.port="))
        cookie = use_console(int(announcement.removeprefix("ui.port=")))
    finally:
        console.terminate()

Path("login.json").write_text(json.dumps({"cookie": cookie, "issuer": issuer, "servers": servers}))
