#!/usr/bin/env python3
"""A standalone client for Quorate's key-value store. docs/protocol.md describes the wire format.

    client.py put KEY VALUE        client.py get KEY

Reads the cluster's name and addresses from quorate-data/cluster.toml, or from the file in QUORATE_CONFIG.
"""
import os, socket, struct, sys, time, tomllib


def varint(number):  # seven bits a byte, the lowest first; the highest bit says that more follow
    low, rest = number & 0x7F, number >> 7
    return bytes([low | 0x80]) + varint(rest) if rest else bytes([low])


def data(value):  # bytes and strings: the length, then the contents
    value = value.encode() if isinstance(value, str) else value
    return varint(len(value)) + value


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

    def __init__(self, cluster, address):
        host, port = address.rsplit(":", 1)
        self.stream = socket.create_connection((host.strip("[]"), int(port)), timeout=1)
        self.number = 0
        # Cluster, protocol, speaker 1 (a client), and no disks.
        self.send(b"quorate" + struct.pack("<H", 7) + data(cluster) + data("raft key-value") + b"\1\0")
        answer = Reader(self.receive()[9:])
        if answer.varint() == 1:
            raise ConnectionError(answer.data().decode())

    def send(self, frame):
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
        assert answer.varint() == self.number
        return answer


class Client:
    """Sends requests to the leader, and retries until it responds."""

    def __init__(self, cluster, nodes):
        self.cluster, self.nodes, self.leader, self.node = cluster, nodes, 0, None
        self.id = os.urandom(16)  # secret: anyone who knows it can use this client's sessions

    def ask(self, operation, patience=10):
        deadline = time.monotonic() + patience
        while time.monotonic() < deadline:
            try:
                self.node = self.node or Node(self.cluster, self.nodes[self.leader])
                answer = self.node.ask(operation)
                if answer.varint() == 0:
                    return answer
                refusal = answer.varint()
                if refusal > 2:
                    raise SystemExit(f"request refused with code {refusal}; an earlier attempt may have taken effect")
                if refusal < 2 and answer.varint() == 1:  # redirected to the leader
                    self.leader, self.node = answer.varint(), None
                    continue
            except OSError:
                pass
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
    with open(os.environ.get("QUORATE_CONFIG", "quorate-data/cluster.toml"), "rb") as file:
        config = tomllib.load(file)
    client = Client(config["name"], config["nodes"])
    match sys.argv[1:]:
        case ["put", key, value]:
            client.put(key, value)
        case ["get", key]:
            value = client.get(key)
            sys.exit("no such key") if value is None else print(value.decode(errors="replace"))
        case _:
            sys.exit(__doc__)
