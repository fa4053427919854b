"""Plays the ends of the connections in failures.test.ts.

usage: failure-peer.py FUNCTION ARGUMENT…; prints what the function returns, or the name of its error.
"""
import errno, os, socket, sys, threading, time
from concurrent.futures import ThreadPoolExecutor


def say(line):
    """Prints a line in one write. print() takes two, so the lines of two threads could mix."""
    os.write(1, f"{line}\n".encode())


def serve(port):
    """Echoes, and prints a line for each connection. After the line "late", it answers only when its own input has a line."""

    def echo(connection):
        with connection:
            data = connection.recv(1 << 16)
            if data == b"late":
                connection.recv(1)
                say("waiting")
                sys.stdin.readline()
            while data:
                connection.sendall(data)
                data = connection.recv(1 << 16)

    listener = socket.create_server(("::", int(port)), family=socket.AF_INET6, dualstack_ipv6=True, backlog=512)
    print("listening", flush=True)
    while True:
        threading.Thread(target=echo, args=(listener.accept()[0],), daemon=True).start()
        say("accepted")


def connect(host, port, timeout="60"):
    socket.create_connection((host, int(port)), float(timeout)).close()
    return "connected"


def ask(connection):
    connection.sendall(b"hello")
    return connection.recv(99).decode() or "closed"


def crowd(host, port, count):
    """Starts many calls at once, and returns their distinct answers."""
    with ThreadPoolExecutor(int(count)) as pool:
        return ",".join(set(pool.map(lambda _: ask(socket.create_connection((host, int(port)), 60)), range(int(count)))))


def fast_open(host, port):
    """Sends data in the SYN, without asking for a cookie first."""
    TCP_FASTOPEN_NO_COOKIE = 34
    connection = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET)
    connection.setsockopt(socket.IPPROTO_TCP, TCP_FASTOPEN_NO_COOKIE, 1)
    connection.sendto(b"secret", socket.MSG_FASTOPEN, (host, int(port)))
    return connection.recv(99).decode()


def outlive(host, port, then):
    """Opens a connection, and waits for a line of input. Then it reads, after a write if `then` is "write"."""
    connection = socket.create_connection((host, int(port)), 200)
    print(ask(connection), flush=True)
    sys.stdin.readline()
    return ask(connection) if then == "write" else connection.recv(99).decode() or "closed"


def idle(host, port, seconds):
    connection = socket.create_connection((host, int(port)), 60)
    ask(connection)
    time.sleep(float(seconds))
    return ask(connection)


def stall(host, port, seconds):
    """Sends until every buffer on the way is full, reads nothing for a while, and then expects all of it back."""
    connection, sent = socket.create_connection((host, int(port)), 1), 0
    try:
        while True:
            sent += connection.send(bytes(1 << 16))
    except TimeoutError:
        time.sleep(float(seconds))
    connection.settimeout(60)
    while sent > 0:
        data = connection.recv(1 << 16)
        if not data:
            return "closed"
        sent -= len(data)
    return "complete"


def half_close(host, port):
    connection = socket.create_connection((host, int(port)), 200)
    connection.sendall(b"late")
    connection.shutdown(socket.SHUT_WR)
    return connection.recv(99).decode() or "closed"


try:
    print(globals()[sys.argv[1]](*sys.argv[2:]))
except OSError as error:
    print(errno.errorcode.get(error.errno, "timeout"))
