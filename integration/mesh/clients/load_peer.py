"""Servers and a client on gRPC's C core, for http-load.test.ts. usage: load_peer.py serve | grpc HOST PORT CALLS"""

import asyncio
import collections
import json
import sys

import grpc

SERVERS = {
    # With its overload protection, this server fails such a burst without the mesh too.
    9003: [("grpc.max_concurrent_streams", 100), ("grpc.http.overload_protection", 0)],
    9004: [("grpc.max_connection_age_ms", 500)],
    9005: [("grpc.max_connection_idle_ms", 400)],
}


async def work(request, _context):
    await asyncio.sleep(0.02)
    return request


async def serve():
    handler = grpc.method_handlers_generic_handler("load", {"Work": grpc.unary_unary_rpc_method_handler(work)})
    servers = [grpc.aio.server(handlers=[handler], options=options) for options in SERVERS.values()]
    for port, server in zip(SERVERS, servers, strict=True):
        server.add_insecure_port(f"0.0.0.0:{port}")
        await server.start()
    print(0, flush=True)
    await servers[0].wait_for_termination()


async def call(host, port, count):
    async with grpc.aio.insecure_channel(f"{host}:{port}") as channel:
        calls = [channel.unary_unary("/load/Work")(b"1") for _ in range(int(count))]
        print(json.dumps(collections.Counter([(await one.code()).name for one in calls])), flush=True)


asyncio.run(serve() if sys.argv[1] == "serve" else call(*sys.argv[2:]))
