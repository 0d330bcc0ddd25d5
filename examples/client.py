#!/usr/bin/env python3
"""A standalone client for Quorate's key-value store. docs/operating/protocol.md describes the wire format.

    client.py put KEY VALUE        client.py get KEY

Reads the cluster's name and addresses from quorate-data/cluster.toml, or from the file in QUORATE_CONFIG.
If that file has a [tls] table, uses the certificate of the client in QUORATE_IDENTITY, or else of the file's `identity`.
It then sends nothing to a node whose key is in revoked.txt.
"""
import hashlib, os, re, socket, ssl, struct, sys, time, tomllib, urllib.parse

DENIAL = 2**64 - 1  # the number of a response that denies a request
DENIED = "access denied: "


class Denied(Exception):
    """A certificate was refused or lacks a role. The same node would refuse a retry."""


def varint(number):  # seven bits a byte, the lowest first; the highest bit says that more follow
    low, rest = number & 0x7F, number >> 7
    return bytes([low | 0x80]) + varint(rest) if rest else bytes([low])


def data(value):  # bytes and strings: the length, then the contents
    value = value.encode() if isinstance(value, str) else value
    return varint(len(value)) + value


class Context(ssl.SSLContext):
    """TLS settings, with the path of the revocation list."""

    revoked: str


def revoked_keys(path: str) -> set[str]:
    try:
        with open(path, "rb") as file:  # without its zeros and its byte order mark, UTF-16 is ASCII too
            lines = file.read().replace(b"\0", b"").decode("ascii", "ignore").split("\n")
    except FileNotFoundError:
        return set()
    except OSError as error:
        raise SystemExit(f"cannot read {path}: {error.strerror}")
    keys = [line.partition("#")[0].strip().lower() for line in lines]
    for number, key in enumerate(keys, 1):
        if key and not re.fullmatch("[0-9a-f]{64}", key):
            raise SystemExit(f"{path}: line {number} is not the SHA-256 hash of a public key")
    return set(keys)


def der_span(der: bytes, at: int) -> tuple[int, int]:
    """Where the contents of the DER element at an offset begin and end."""
    length, begin = der[at + 1], at + 2
    if length >= 0x80:  # the other bits count the bytes of the length
        begin += length - 0x80
        length = int.from_bytes(der[at + 2:begin])
    return begin, begin + length


def key_hash(certificate: bytes) -> str:
    """The SHA-256 hash of the public key, which is the seventh field of an X.509 v3 certificate's signed part."""
    signed_part, _ = der_span(certificate, 0)
    at, _ = der_span(certificate, signed_part)
    for _ in range(6):
        _, at = der_span(certificate, at)
    _, end = der_span(certificate, at)
    return hashlib.sha256(certificate[at:end]).hexdigest()


def tls_context(config_file: str, table: dict[str, str]) -> Context:
    directory = os.path.join(os.path.dirname(config_file), table.get("directory", "tls"))
    stem = os.path.join(directory, "client-" + os.environ.get("QUORATE_IDENTITY", table.get("identity", "admin")))
    context = Context(ssl.PROTOCOL_TLS_CLIENT)
    context.revoked = os.path.join(directory, "revoked.txt")
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    context.check_hostname = False  # `secure` checks the node's URI instead
    authorities = os.path.join(directory, "ca.pem")
    try:
        context.load_verify_locations(authorities)
        context.load_cert_chain(stem + ".pem", stem + ".key")
    except OSError as error:  # its text names no file
        raise SystemExit(f"cannot use {authorities}, {stem}.pem or {stem}.key: {error}")
    return context


def secure(stream: socket.socket, context: ssl.SSLContext, cluster: str, node: int) -> ssl.SSLSocket:
    secured = context.wrap_socket(stream)
    uri = f"quorate://{urllib.parse.quote(cluster, safe='')}/node/{node}"
    if ("URI", uri) not in (secured.getpeercert() or {}).get("subjectAltName", ()):
        raise Denied(f"the node's certificate has the wrong name: expected {uri}")
    return secured


class Reader:
    def __init__(self, frame):
        self.frame, self.at = frame, 0

    def varint(self):
        number = shift = 0
        while True:
            byte = self.frame[self.at]
            self.at += 1
            number |= (byte & 0x7F) << shift
            shift += 7
            if byte < 0x80:
                return number

    def data(self):
        length = self.varint()
        self.at += length
        return self.frame[self.at - length:self.at]


class Node:
    """A connection to one node."""

    def __init__(self, cluster, address, context=None, node=0):
        host, port = address.rsplit(":", 1)
        self.stream = socket.create_connection((host.strip("[]"), int(port)), timeout=1)
        if context:
            self.stream = secure(self.stream, context, cluster, node)
        self.number = 0
        # Cluster, protocol, speaker 1 (a client), and no disks.
        self.send(b"quorate" + struct.pack("<H", 7) + data(cluster) + data("raft key-value") + b"\1\0")
        answer = Reader(self.receive()[9:])
        if answer.varint() == 1:
            why = answer.data().decode()
            raise Denied(why.removeprefix(DENIED)) if why.startswith(DENIED) else ConnectionError(why)

    def send(self, frame):
        if isinstance(self.stream, ssl.SSLSocket):  # the list may change while the connection is open
            if key_hash(self.stream.getpeercert(binary_form=True)) in revoked_keys(self.stream.context.revoked):
                raise Denied("the node's certificate was revoked")
        self.stream.sendall(struct.pack("<I", len(frame)) + frame)

    def receive(self):
        length, = struct.unpack("<I", self.read(4))
        return self.read(length)

    def read(self, length):
        read = b""
        while len(read) < length:
            more = self.stream.recv(length - len(read))
            if not more:
                raise ConnectionError("the node has closed the connection")
            read += more
        return read

    def ask(self, operation):
        self.number += 1
        self.send(varint(self.number) + operation)
        answer = Reader(self.receive())
        number = answer.varint()
        if number == DENIAL:
            assert answer.varint() == self.number
            raise Denied(answer.data().decode())
        assert number == self.number
        return answer


class Client:
    """Sends requests to the leader, and retries until it responds."""

    def __init__(self, cluster, nodes, context=None):
        self.cluster, self.nodes, self.leader, self.node = cluster, nodes, 0, None
        self.context = context
        self.id = os.urandom(16)  # secret: anyone who knows it can use this client's sessions

    def ask(self, operation, patience=10):
        deadline = time.monotonic() + patience
        denied, down, is_unknown = {}, set(), False
        while time.monotonic() < deadline:
            try:
                self.node = self.node or Node(self.cluster, self.nodes[self.leader], self.context, self.leader)
                answer = self.node.ask(operation)
                if answer.varint() == 0:
                    return answer
                refusal = answer.varint()
                is_unknown |= refusal == 1
                if refusal > 2:
                    raise SystemExit(f"request refused with code {refusal}; an earlier attempt may have taken effect")
                if refusal < 2 and answer.varint() == 1:  # redirected to the leader
                    self.leader, self.node = answer.varint(), None
                    if self.leader not in denied:
                        continue
                    down.update(range(len(self.nodes)))  # no other node can serve the request
            except (ssl.SSLEOFError, ssl.SSLZeroReturnError, ssl.SSLSyscallError):
                down.add(self.leader)
                is_unknown |= self.node is not None
            except (Denied, ssl.SSLError) as error:
                denied[self.leader] = error
            except OSError:
                down.add(self.leader)
                is_unknown |= self.node is not None
            if denied and len(down.union(denied)) == len(self.nodes):
                doubt = "; a write may have taken effect" if is_unknown else ""
                print(f"{DENIED}{denied.popitem()[1]}{doubt}", file=sys.stderr)
                raise SystemExit(3 if is_unknown else 7)
            self.leader, self.node = (self.leader + 1) % len(self.nodes), None
            time.sleep(0.05)
        raise SystemExit("no leader responded in time: a write may have taken effect")

    def put(self, key, value):
        opened = self.ask(b"\0" + self.id)  # the session deduplicates retried commands
        assert opened.varint() == 0
        origin = self.id + varint(opened.varint()) + varint(1)
        self.ask(b"\1" + origin + b"\0" + data(key) + data(value))

    def get(self, key):
        reply = self.ask(b"\2\0" + data(key))
        assert (reply.varint(), reply.varint()) == (1, 2)
        return reply.data() if reply.varint() == 1 else None


if __name__ == "__main__":
    path = os.environ.get("QUORATE_CONFIG", "quorate-data/cluster.toml")
    with open(path, "rb") as file:
        config = tomllib.load(file)
    has_tls = "tls" in config and config["tls"].get("mode") != "accept"
    client = Client(config["name"], config["nodes"], tls_context(path, config["tls"]) if has_tls else None)
    match sys.argv[1:]:
        case ["put", key, value]:
            client.put(key, value)
        case ["get", key]:
            value = client.get(key)
            sys.exit("no such key") if value is None else print(value.decode(errors="replace"))
        case _:
            sys.exit(__doc__)
