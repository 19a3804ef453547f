"""One bucket, an STS and a container's endpoint for credentials, on loopback. It checks signatures, and starts at once."""

import base64
import datetime
import hashlib
import hmac
import http.server
import json
import re
import secrets
import threading
import time
from urllib.parse import parse_qsl, quote, unquote, urlsplit

from harness import workspace
from harness.s3 import FOREIGN

IDENTITY = "the+token/of=the-pod"
PAGE_NAMES = 2


def failure(status, code):
    return status, f"<Error><Code>{code}</Code></Error>"


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def serve(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        status, reply = self.server.aws.answer(self.command, urlsplit(self.path), self.headers, body)
        reply = reply.encode() if isinstance(reply, str) else reply
        self.send_response(status)
        self.send_header("ETag", '"1"')
        self.send_header("Content-Length", str(len(reply)))
        self.end_headers()
        self.wfile.write(reply)

    do_GET = do_PUT = do_POST = do_DELETE = serve

    def log_message(self, *_):
        pass


class MockAws:
    """`with MockAws() as aws: done(node, "backup", "s3://b/prod", env=aws.env(...))`"""

    def __init__(self, lifetime=3600):
        self.lifetime = lifetime  # of new keys, in seconds
        self.keys = {}  # id -> (secret, session token, end)
        self.assumed = []  # the forms of AssumeRole
        self.objects, self.requests, self.refusals = {}, [], 0

    def __enter__(self):
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", workspace.free_port()), Handler)
        self.server.aws, self.server.handle_error = self, lambda *_: None
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()

    def env(self, **variables):
        """Without credentials. Every service of AWS is this one."""
        home = str(workspace.new_folder("home"))
        return {**dict.fromkeys(FOREIGN, ""), "HOME": home, "no_proxy": "*", "AWS_ENDPOINT_URL": self.url, **variables}

    def env_with_keys(self):
        new = self.new_keys()
        return self.env(AWS_ACCESS_KEY_ID=new["AccessKeyId"], AWS_SECRET_ACCESS_KEY=new["SecretAccessKey"], AWS_SESSION_TOKEN=new["SessionToken"])

    def new_keys(self):
        key_id, secret, token, end = secrets.token_hex(8), secrets.token_urlsafe(), secrets.token_urlsafe(), time.time() + self.lifetime
        self.keys[key_id] = (secret, token, end)
        expiration = datetime.datetime.fromtimestamp(end, datetime.timezone.utc).isoformat()
        return {"AccessKeyId": key_id, "SecretAccessKey": secret, "SessionToken": token, "Expiration": expiration}

    def answer(self, method, url, headers, body):
        if method == "POST":
            form = dict(parse_qsl(body.decode()))
            return self.assume_role(form, url, headers, body) if form["Action"] == "AssumeRole" else self.web_identity(form)
        if url.path == "/credentials":
            if headers["authorization"] != IDENTITY:
                return 401, ""
            return 200, json.dumps(self.new_keys()).replace("SessionToken", "Token")
        query = dict(parse_qsl(url.query, keep_blank_values=True))
        if code := self.refusal(method, unquote(url.path), query, headers, body):
            self.refusals += 1
            return failure(403, code)
        self.requests.append((method, headers))
        name = unquote(url.path).removeprefix("/" if headers["host"].startswith("b.") else "/b/")
        if query:
            return 200, self.page(query["prefix"], query.get("continuation-token"))
        if method == "GET":
            return (200, self.objects[name]) if name in self.objects else failure(404, "NoSuchKey")
        self.objects.update({name: body}) if method == "PUT" else self.objects.pop(name, None)
        return 200, ""

    def assume_role(self, form, url, headers, body):
        if code := self.refusal("POST", url.path, {}, headers, body):
            return 403, f"<ErrorResponse>{failure(403, code)[1]}</ErrorResponse>"
        self.assumed.append(form)
        return self.grant(form["Action"])

    def web_identity(self, form):
        if (form["Action"], form["RoleArn"], form["WebIdentityToken"]) != ("AssumeRoleWithWebIdentity", "arn:aws:iam::1:role/backup", IDENTITY):
            return 400, f"<ErrorResponse><Error><Code>InvalidIdentityToken</Code><Message>{form['WebIdentityToken']}</Message></Error></ErrorResponse>"
        return self.grant(form["Action"])

    def grant(self, action):
        xml = "".join(f"<{name}>{value}</{name}>" for name, value in self.new_keys().items())
        for name in ("Credentials", f"{action}Result", f"{action}Response"):
            xml = f"<{name}>{xml}</{name}>"
        return 200, xml

    def refusal(self, method, path, query, headers, body):
        key_id, scope, names, signature = re.fullmatch(r"\S+ Credential=(\w+)/(\S+), SignedHeaders=(\S+), Signature=(\w+)", headers["authorization"]).groups()
        if key_id not in self.keys:
            return "InvalidAccessKeyId"
        secret, token, end = self.keys[key_id]
        if headers["x-amz-security-token"] != token or time.time() > end:
            return "ExpiredToken"
        needed = {name.lower() for name in headers if name.lower().startswith("x-amz-")} | {"host"}
        signed = sorted(needed | set(names.split(";")))
        parameters = "&".join(f"{quote(name, safe='')}={quote(value, safe='')}" for name, value in sorted(query.items()))
        lines = [method, quote(path), parameters, *(f"{name}:{headers[name]}" for name in signed), "", ";".join(signed), hashlib.sha256(body).hexdigest()]
        text = "\n".join(["AWS4-HMAC-SHA256", headers["x-amz-date"], scope, hashlib.sha256("\n".join(lines).encode()).hexdigest()])
        key = b"AWS4" + secret.encode()
        for part in [*scope.split("/")[:2], "sts" if method == "POST" else "s3", "aws4_request", text]:
            key = hmac.digest(key, part.encode(), "sha256")
        return None if key.hex() == signature else "SignatureDoesNotMatch"

    def page(self, prefix, token):
        """Its tokens have the characters of base64 that need encoding."""
        after = base64.b64decode(token[2:]).decode() if token else ""
        names = sorted({prefix + "".join(name[len(prefix) :].partition("/")[:2]) for name in list(self.objects) if name.startswith(prefix)})
        names = [name for name in names if name > after]
        xml = f"<IsTruncated>{str(len(names) > PAGE_NAMES).lower()}</IsTruncated>"
        for name in names[:PAGE_NAMES]:
            xml += f"<CommonPrefixes><Prefix>{name}</Prefix></CommonPrefixes>" if name.endswith("/") else f"<Contents><Key>{name}</Key></Contents>"
        if len(names) > PAGE_NAMES:
            xml += f"<NextContinuationToken>+/{base64.b64encode(names[PAGE_NAMES - 1].encode()).decode()}</NextContinuationToken>"
        return f"<ListBucketResult>{xml}</ListBucketResult>"
