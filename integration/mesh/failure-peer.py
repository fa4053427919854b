"""Plays the ends of the connections in the lab's tests of failures and of plaintext.

usage: failure-peer.py FUNCTION ARGUMENT…; prints what the function returns, or the name of its error.
"""
import errno, os, random, socket, sys, threading, time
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


def receive_once(port):
    """Accepts one connection, stops listening, and returns what that connection carried."""
    with socket.create_server(("::", int(port)), family=socket.AF_INET6, dualstack_ipv6=True) as listener:
        say("listening")
        connection = listener.accept()[0]
    return connection.makefile().read()


def send_each(host, port, *words):
    """Sends each word on a connection of its own and reads nothing, as `socat -u` with `retry` does."""
    for word in words:
        while True:
            try:
                with socket.create_connection((host, int(port)), 60) as connection:
                    connection.sendall(word.encode())
                break
            except ConnectionRefusedError:
                say("refused")
                sys.stdin.readline()
        time.sleep(0.3)
    return "sent"


def ask(connection):
    connection.sendall(b"hello")
    return connection.recv(99).decode() or "closed"


def crowd(host, port, count):
    """Starts many calls at once, and returns their distinct answers."""
    with ThreadPoolExecutor(int(count)) as pool:
        return ",".join(set(pool.map(lambda _: ask(socket.create_connection((host, int(port)), 60)), range(int(count)))))


def in_turn(host, port, count):
    """Makes calls one after another, and returns their distinct answers."""
    return ",".join({ask(socket.create_connection((host, int(port)), 60)) for _ in range(int(count))})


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


def send_and_close(connection, size):
    connection.sendall(bytes(size))
    connection.shutdown(socket.SHUT_WR)


def read_slowly(connection, size):
    while data := connection.recv(1 << 16):
        size -= len(data)
        time.sleep(0.002)
    return "short" if size else "closed"


def serve_transfers(port):
    def answer(connection):
        with connection:
            direction, size = connection.recv(16, socket.MSG_WAITALL).split()
            if direction == b"down":
                send_and_close(connection, int(size))
            else:
                connection.sendall(read_slowly(connection, int(size)).encode())

    listener = socket.create_server(("", int(port)), backlog=512)
    say("listening")
    while True:
        threading.Thread(target=answer, args=(listener.accept()[0],), daemon=True).start()


def transfers(host, port, direction, count):
    """Transfers 70 to 400 kB that only a close ends, 30 at a time. Returns the distinct endings."""

    def transfer(seed):
        size = random.Random(seed).randint(70_000, 400_000)
        with socket.create_connection((host, int(port)), 60) as connection:
            connection.sendall(f"{direction} {size}".ljust(16).encode())
            if direction == "down":
                return read_slowly(connection, size)
            send_and_close(connection, size)
            return connection.recv(99).decode()

    with ThreadPoolExecutor(30) as pool:
        return ",".join(set(pool.map(transfer, range(int(count)))))


def watched_call(host, port, pause=""):
    """Sends a word. Returns how the call ended, and whether a packet with that word passed the pod's network interface.

    With `pause`, it waits for a line of input before it sends.
    """
    ETH_P_ALL = 3
    capture = socket.socket(socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK)
    capture.bind(("eth0", ETH_P_ALL))
    try:
        connection = socket.create_connection((host, int(port)), 60)
        if pause:
            sys.stdin.readline()
        ending = "answered" if ask(connection) == "hello" else "failed"
    except ConnectionResetError:
        ending = "failed"
    try:
        while b"hello" not in capture.recv(1 << 16):
            pass
        return f"{ending}, readable"
    except BlockingIOError:
        return f"{ending}, hidden"


try:
    print(globals()[sys.argv[1]](*sys.argv[2:]))
except OSError as error:
    print(errno.errorcode.get(error.errno, "timeout"))
