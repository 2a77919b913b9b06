"""An SMTP relay for specs: mail_relay.py PORT [CERTIFICATE KEY].

It prints each message as one line of JSON, as Python's own mail parser reads it. With a certificate, it requires
STARTTLS and the login box-office:relay-password. The recipient's name selects a fault: unknown@, full@ or slow@.
"""
import asyncio
import email
import email.policy
import json
import ssl
import sys

from aiosmtpd.smtp import SMTP, AuthResult

REJECTIONS = {"unknown": "550 no such user", "full": "452 mailbox full"}


def describe_part(part):
    content = part.get_content()
    return {"type": part.get_content_type(), "name": part.get_filename(), "id": part["Content-ID"],
            "content": content.hex() if isinstance(content, bytes) else content}


class Handler:
    async def handle_RCPT(self, server, session, envelope, address, options):
        envelope.rcpt_tos.append(address)
        return REJECTIONS.get(address.split("@")[0], "250 OK")

    async def handle_DATA(self, server, session, envelope):
        message = email.message_from_string(envelope.content.decode(), policy=email.policy.SMTPUTF8)
        print(json.dumps({
            "sender": envelope.mail_from, "recipients": envelope.rcpt_tos,
            "headers": {name.lower(): str(value) for name, value in message.items()},
            "to": [[one.display_name, one.addr_spec] for one in message["To"].addresses],
            "structure": [part.get_content_type() for part in message.walk()],
            "parts": [describe_part(part) for part in message.walk() if not part.is_multipart()],
            "defects": [repr(defect) for part in message.walk() for defect in part.defects],
            "longest_line": max(map(len, envelope.content.splitlines())),
        }), flush=True)
        if envelope.rcpt_tos[0].startswith("slow@"):
            await asyncio.sleep(600)
        return "250 OK"


def check_login(server, session, envelope, mechanism, login):
    return AuthResult(success=(login.login, login.password) == (b"box-office", b"relay-password"), handled=False)


async def main(port, certificate=None, key=None):
    options = {"enable_SMTPUTF8": True, "hostname": "relay.example"}
    if certificate:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        options.update(tls_context=context, require_starttls=True, auth_required=True, authenticator=check_login)
    server = await asyncio.get_running_loop().create_server(lambda: SMTP(Handler(), **options), "127.0.0.1", int(port))
    print("ready", flush=True)
    await server.serve_forever()


asyncio.run(main(*sys.argv[1:]))
