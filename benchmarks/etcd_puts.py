"""Write to etcd directly over gRPC, as the baseline of ``benchmarks.logs``. This needs the package grpcio."""

import asyncio
import os
import time

import grpc


def _put_request(key: bytes, value: bytes) -> bytes:
    """Encode etcd's ``PutRequest``, in which the key is field 1 and the value is field 2."""
    assert max(len(key), len(value)) < 128, "longer fields need a varint of two bytes"
    return bytes([0x0A, len(key)]) + key + bytes([0x12, len(value)]) + value


async def put_latencies(address: str, value: bytes, in_flight: int, seconds: float) -> list[float]:
    """Store ``value`` under new keys for ``seconds``, and return the sorted latencies."""
    latencies = []
    async with grpc.aio.insecure_channel(address, options=[("grpc.enable_http_proxy", 0)]) as channel:
        put = channel.unary_unary("/etcdserverpb.KV/Put")
        end = time.monotonic() + seconds

        async def write() -> None:
            while (started := time.monotonic()) < end:
                # Ascending keys, like a log's: random ones would dirty more pages of etcd's B-tree.
                key = b"baseline/%d/%b" % (time.time_ns(), os.urandom(4))
                await put(_put_request(key, value), timeout=6)
                latencies.append(time.monotonic() - started)

        await asyncio.gather(*(write() for _ in range(in_flight)))
    return sorted(latencies)
