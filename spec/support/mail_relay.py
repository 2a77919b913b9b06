"""An SMTP relay for specs: mail_relay.py PORT [CERTIFICATE KEY [MECHANISM_TO_OMIT...]].

It prints each message as one line of JSON, as Python's own mail parser reads it. With a certificate, it requires
STARTTLS and the login box-office:relay-password. It offers SMTPUTF8 unless $ASCII_ONLY is set. The name in an address
selects a fault: slow@ (the reply to the message waits for SIGUSR1), stuck@ (so does that to RCPT), hangup@, last@ (the
connection takes no further mail), twice@ (only its first two RCPT commands pass), again@ (only its first fails), or one
of the tables below.
"""
import asyncio
import collections
import email
import email.header
import email.policy
import hmac
import json
import os
import signal
import ssl
import sys

from aiosmtpd.smtp import SMTP, AuthResult

SENDER_REJECTIONS = {"blocked": "550 daily limit exceeded"}
REJECTIONS = {"unknown": "550 no such user", "full": "452 mailbox full", "gone": "550 5.1.1 no such user",
              "limited": "554 5.7.1 you have exceeded your quota",
              "malformed": "501 5.1.7 bad sender address syntax"}
MESSAGE_REJECTIONS = {"quota": "550-5.4.5 daily sending limit exceeded\r\n550 5.4.5 see the help pages",
                      "spam": "554 5.7.1 this looks like spam", "long": "552 the message is too long",
                      "large": "552 5.3.4 the message is too large", "garbled": "550 5.6.0 invalid content",
                      "nobody": "550 5.1.1 no such user", "ration": "552 this would exceed your relay quota"}
# Sending services judge the header From, so they reject a sender only after the message.
LATE_SENDER_REJECTIONS = {"ses": "554 Message rejected: Email address is not verified.",
                          "sendgrid": "550 The from address does not match a verified Sender Identity.",
                          "exchange": "550 5.7.60 SMTP; Client does not have permissions to send as this sender",
                          "outlook": "554 5.2.252 SendAsDenied", "throttled": "550 5.2.255 Sender throttled",
                          "zoho": "550 5.4.6 Unusual sending activity detected",
                          "foreign": "550 5.1.0 Sender is not allowed to send from this domain"}


def decode_words(text):
    return "".join(part if isinstance(part, str) else part.decode(charset or "raw-unicode-escape")
                   for part, charset in email.header.decode_header(text))


def describe_part(part):
    content = part.get_content()
    return {"type": part.get_content_type(), "name": part.get_filename(), "id": part["Content-ID"],
            "type_name": part.get_param("name"),
            "content": content.hex() if isinstance(content, bytes) else content}


asked, may_reply = collections.Counter(), asyncio.Event()


class Handler:
    async def auth_CRAM__MD5(self, server, arguments):
        answer = await server.challenge_auth("<1@relay.example>")
        digest = hmac.new(b"relay-password", b"<1@relay.example>", "md5").hexdigest()
        return AuthResult(success=answer == b"box-office " + digest.encode(), handled=False, auth_data="CRAM-MD5")

    async def handle_MAIL(self, server, session, envelope, address, options):
        if hasattr(session, "is_used_up"):
            return "550 too many messages on this connection"
        envelope.mail_from = address
        return SENDER_REJECTIONS.get(address.split("@")[0], "250 OK")

    async def handle_RCPT(self, server, session, envelope, address, options):
        envelope.rcpt_tos.append(address)
        name = address.split("@")[0]
        asked[name] += 1
        if name == "stuck":
            print("stuck", flush=True)
            await may_reply.wait()
        if name == "twice" and asked[name] > 2 or name == "again" and asked[name] == 1:
            return "550 over quota"
        return REJECTIONS.get(name, "250 OK")

    async def handle_DATA(self, server, session, envelope):
        if rejection := MESSAGE_REJECTIONS.get(envelope.rcpt_tos[0].split("@")[0]):
            return rejection
        if rejection := LATE_SENDER_REJECTIONS.get(envelope.mail_from.split("@")[0]):
            return rejection
        message = email.message_from_string(envelope.content.decode(), policy=email.policy.SMTPUTF8)
        print(json.dumps({
            "sender": envelope.mail_from, "recipients": envelope.rcpt_tos,
            "greeting": session.host_name, "mechanism": session.auth_data, "port": session.peer[1],
            "headers": {name.lower(): str(value) for name, value in message.items()},
            "to": [[one.display_name, one.addr_spec] for one in message["To"].addresses],
            # The parser above puts spaces between the encoded words of a name, against RFC 2047. This one does not.
            "to_text": decode_words(dict(message.raw_items())["To"]),
            "structure": [part.get_content_type() for part in message.walk()],
            "parts": [describe_part(part) for part in message.walk() if not part.is_multipart()],
            "defects": [repr(defect) for part in message.walk() for defect in part.defects],
            "longest_line": max(map(len, envelope.content.splitlines())),
        }), flush=True)
        if envelope.rcpt_tos[0].startswith("slow@"):
            await may_reply.wait()
        if envelope.rcpt_tos[0].startswith("hangup@"):
            server.transport.abort()
        if envelope.rcpt_tos[0].startswith("last@"):
            session.is_used_up = True
        return "250 OK"


def check_login(server, session, envelope, mechanism, login):
    return AuthResult(success=(login.login, login.password) == (b"box-office", b"relay-password"), handled=False,
                      auth_data=mechanism)


async def main(port, certificate=None, key=None, *omitted):
    options = {"enable_SMTPUTF8": "ASCII_ONLY" not in os.environ, "hostname": "relay.example",
               "auth_exclude_mechanism": omitted}
    if certificate:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        options.update(tls_context=context, require_starttls=True, auth_required=True, authenticator=check_login)
    server = await asyncio.get_running_loop().create_server(lambda: SMTP(Handler(), **options), "127.0.0.1", int(port))
    asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, may_reply.set)
    print("ready", flush=True)
    await server.serve_forever()


asyncio.run(main(*sys.argv[1:]))
