"""Sends the requests of http-differential.test.ts with Python's http.client, over one connection while it lasts."""
import http.client, sys, urllib.parse

http.client._MAXLINE = 1 << 20
connection = None
for line in sys.stdin:
    method, url, size, *headers = line.split()
    host = urllib.parse.urlsplit(url).netloc
    connection = connection or http.client.HTTPConnection(host)
    connection.request(method, url.split(host)[1], bytes(int(size)) or None, dict(one.split("=") for one in headers))
    response = connection.getresponse()
    first, _, rest = response.read().decode().partition("\n")
    # This client also shows the reason phrase, and the spelling of the headers.
    names = sorted(name for name in response.headers.keys() if name.lower() in ("x-answer", "set-cookie"))
    print(response.status, response.reason, names, len(response.headers["x-answer"]), first, len(rest))
