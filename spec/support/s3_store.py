"""An S3-compatible store for specs: s3_store.py PORT FOLDER.

It has the bucket `backups` in the region eu-test-1, keeps objects as files below FOLDER, lists three at a time, and
checks each request's signature (AWS Signature Version 4). It follows Amazon's reference of the S3 API. These files
switch its behaviour:

FOLDER.full       It rejects uploads.
FOLDER.denied     It rejects every request.
FOLDER.punctual   It rejects a request whose time is off by more than 15 minutes.
FOLDER.in-host    The host names the bucket, so the whole path is the key.
FOLDER.versioned  It keeps every version and delete marker, as Backblaze does, in FOLDER.versions/KEY/ID.
FOLDER.locked     Object Lock: an upload needs a checksum, and no version can be deleted.
FOLDER.write-once As with a bucket lock at Cloudflare, no object can be replaced.
FOLDER.r2         As at Cloudflare, an upload gets a version's ID, but versions are neither kept nor listed.
FOLDER.ceph       As older Ceph does for a key that is limited to a folder, it denies the access to a missing object.
FOLDER.swapping   Of two uploads of an object within a second, the first wins, as it may at Backblaze.
FOLDER.busy       The first try of an upload or a download gets status 500, 503 or 429.
"""
import base64
import calendar
import hashlib
import hmac
import itertools
import pathlib
import re
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, quote, unquote, urlsplit
from xml.sax.saxutils import escape

KEY_ID, SECRET, REGION, PAGE = "test-key", "store/secret+0123456789", "eu-test-1", 3
ROOT = pathlib.Path(sys.argv[2])
VERSIONS, LOCK = ROOT.with_suffix(".versions"), threading.Lock()
HICCUPS, REFUSED = itertools.cycle([(500, "InternalError"), (503, "SlowDown"), (429, "TooManyRequests")]), set()
MESSAGES = {"AccessDenied": "Access Denied", "NoSuchKey": "The specified key does not exist.",
            "InsufficientStorage": "The quota of 10 GB is used up.\n\u202eBuy more."}


def has(switch):
    return ROOT.with_suffix("." + switch).exists()


def write(path, body):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(body)


def add_version(key, body):
    """Returns the response's headers. IDs sort newest first, and those of delete markers end with `m`."""
    if not has("versioned"):
        return {"x-amz-version-id": f"{time.time_ns():032x}"} if has("r2") and body is not None else {}
    version = f"{2 ** 63 - time.time_ns()}+{'m' if body is None else 'v'}"
    write(VERSIONS / key / version, body or b"")
    return {"x-amz-version-id": version}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *arguments):
        pass

    def respond(self, status, body=b"", headers=None):
        self.send_response(status)
        for name, value in (headers or {}).items():
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def fail(self, status, code):
        self.respond(status, (f"<Error><Code>{code}</Code><Message>{MESSAGES.get(code, '')}</Message>"
                              f"<StringToSign>{escape(self.headers.get('Authorization', ''))}</StringToSign></Error>").encode())

    def rejection(self, path, query, body):
        found = re.fullmatch(r"AWS4-HMAC-SHA256 Credential=([^/]+)/(.+),\s*SignedHeaders=(.+),\s*Signature=(.+)",
                             self.headers.get("Authorization", ""))
        if not found or found[1] != KEY_ID:
            return "InvalidAccessKeyId"
        stamp, body_hash, names = self.headers["x-amz-date"], hashlib.sha256(body).hexdigest(), found[3].split(";")
        if found[2] != f"{stamp[:8]}/{REGION}/s3/aws4_request":
            return "AuthorizationHeaderMalformed"
        if self.headers["x-amz-content-sha256"] != body_hash or not {"host", "x-amz-date"} <= set(names):
            return "XAmzContentSHA256Mismatch"
        if has("punctual") and abs(calendar.timegm(time.strptime(stamp, "%Y%m%dT%H%M%SZ")) - time.time()) > 900:
            return "RequestTimeTooSkewed"
        if any(re.match("content-type$|x-amz-", name.lower()) and name.lower() not in names for name in self.headers):
            return "AccessDenied"
        canonical = "\n".join([
            self.command, quote(path), "&".join(f"{quote(k, safe='')}={quote(v, safe='')}" for k, v in sorted(query)),
            "".join(f"{name}:{self.headers[name].strip()}\n" for name in sorted(names)), found[3], body_hash])
        key = f"AWS4{SECRET}".encode()
        text = f"AWS4-HMAC-SHA256\n{stamp}\n{found[2]}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
        for part in [*found[2].split("/"), text]:
            key = hmac.digest(key, part.encode(), "sha256")
        return None if key.hex() == found[4] else "SignatureDoesNotMatch"

    def list(self, query):
        after = base64.b64decode(query.get("continuation-token", "")).decode()
        keys = sorted(str(one.relative_to(ROOT)) for one in ROOT.rglob("*") if one.is_file())
        keys = [key for key in keys if key.startswith(query.get("prefix", "")) and key > after]
        items = [f"<Contents><Key>{escape(key)}</Key><Size>{(ROOT / key).stat().st_size}</Size></Contents>"
                 for key in keys[:PAGE]]
        if len(keys) > PAGE:
            token = base64.b64encode(keys[PAGE - 1].encode()).decode()
            items.append(f"<NextContinuationToken>{token}</NextContinuationToken>")
        self.respond(200, ('<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><IsTruncated>'
                           f'{str(len(keys) > PAGE).lower()}</IsTruncated>{"".join(items)}</ListBucketResult>').encode())

    def list_versions(self, query):
        if has("r2"):
            return self.fail(501, "NotImplemented")
        found = sorted((str(one.parent.relative_to(VERSIONS)), one.name) for one in VERSIONS.rglob("*") if one.is_file())
        after = query.get("key-marker", ""), query.get("version-id-marker", "~")
        if after[1] != "~" and after not in found:
            return self.fail(400, "InvalidArgument")
        found, size = [one for one in found if one[0].startswith(query.get("prefix", "")) and one > after], 3 * PAGE
        items = [f"<IsTruncated>{str(len(found) > size).lower()}</IsTruncated>"]
        if len(found) > size:
            items.append("<NextKeyMarker>%s</NextKeyMarker><NextVersionIdMarker>%s</NextVersionIdMarker>" % found[size - 1])
        for key, version in found[:size]:
            tag = "DeleteMarker" if version.endswith("m") else "Version"
            is_latest = str(version == min((VERSIONS / key).iterdir()).name).lower()
            items.append(f"<{tag}><Key>{escape(key)}</Key><VersionId>{version}</VersionId><IsLatest>{is_latest}</IsLatest></{tag}>")
        return self.respond(200, f"<ListVersionsResult>{''.join(items)}</ListVersionsResult>".encode())

    def delete_version(self, key, version):
        if has("locked"):
            return self.fail(403, "AccessDenied")
        (VERSIONS / key / version).unlink(missing_ok=True)
        newest = min((VERSIONS / key).iterdir(), default=None)
        (ROOT / key).unlink(missing_ok=True)
        if newest and newest.name.endswith("v"):
            write(ROOT / key, newest.read_bytes())
        return self.respond(204)

    def put(self, key, body):
        checksum = self.headers.get("Content-MD5")
        if has("full"):
            return self.fail(507, "InsufficientStorage")
        if has("write-once") and (ROOT / key).is_file():
            return self.fail(409, "ObjectLockedByBucketPolicy")
        if not checksum and has("locked"):
            return self.fail(400, "InvalidRequest")
        if checksum and base64.b64decode(checksum) != hashlib.md5(body).digest():
            return self.fail(400, "BadDigest")
        if not (has("swapping") and (ROOT / key).is_file() and time.time() - (ROOT / key).stat().st_mtime < 1):
            write(ROOT / key, body)
        return self.respond(200, headers=add_version(key, body))

    def serve(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with LOCK:
            self.answer(body)

    def answer(self, body):
        address = urlsplit(self.path)
        path, query = unquote(address.path), parse_qsl(address.query, keep_blank_values=True)
        bucket, _, key = (("backups/" if has("in-host") else "") + path[1:]).partition("/")
        if code := self.rejection(path, query, body):
            return self.fail(403, code)
        if has("denied"):
            return self.fail(403, "AccessDenied")
        if not bucket:
            return self.respond(200, b"<ListAllMyBucketsResult><Buckets/></ListAllMyBucketsResult>")
        if bucket != "backups":
            return self.fail(404, "NoSuchBucket")
        if not key:
            return (self.list_versions if "versions" in dict(query) else self.list)(dict(query))
        if has("busy") and (self.command, key) not in REFUSED:
            REFUSED.add((self.command, key))
            return self.fail(*next(HICCUPS))
        if self.command == "GET" and has("ceph") and not (ROOT / key).is_file():
            return self.fail(403, "AccessDenied")
        if self.command == "GET":
            return self.respond(200, (ROOT / key).read_bytes()) if (ROOT / key).is_file() else self.fail(404, "NoSuchKey")
        if self.command == "PUT":
            return self.put(key, body)
        if "versionId" in dict(query):
            return self.delete_version(key, dict(query)["versionId"])
        (ROOT / key).unlink(missing_ok=True)
        return self.respond(204, headers=add_version(key, None))

    do_GET = do_PUT = do_DELETE = serve


server = ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler)
print("ready", flush=True)
server.serve_forever()
