"""A slow link between two machines: a process that passes connections on, and no more than so many
bytes a second in either direction.

    link.py BYTES-A-SECOND PORT=PORT…
"""

import asyncio
import sys
import time
from pathlib import Path

from ..processes import Process


class SlowLink:
    """Runs while the block does. Whoever connects to `ports[x]` is connected to port x.

    `rate` is in bytes a second, and `delay` in seconds.
    """

    def __init__(self, folder, rate, ports, delay=0):
        self.ports = ports
        pairs = [f"{own}={target}" for target, own in ports.items()]
        command = [sys.executable, "-m", "harness.faults.link", rate, delay, *pairs]
        root = Path(__file__).parents[2]
        self._process = Process("slow link", command, folder / "link.log", cwd=root)

    def __enter__(self):
        self._process.start()
        return self

    def __exit__(self, *_):
        self._process.kill()


class _Direction:
    def __init__(self, rate, delay):
        self._rate, self._delay, self._free_at = rate, delay, 0.0

    async def pass_on(self, reader, writer):
        try:
            while data := await reader.read(65_536):
                now = time.monotonic()
                # What a sleep took too long is made up for, or the link would be slower than it says.
                self._free_at = max(self._free_at, now - 0.05) + len(data) / self._rate
                await asyncio.sleep(max(self._delay, self._free_at - now))
                writer.write(data)
                await writer.drain()
        except OSError:
            # One end is gone: so is the other one, below.
            pass
        finally:
            writer.close()


async def _serve(rate, delay, pairs):
    there, back = _Direction(rate, delay), _Direction(rate, delay)

    def server(target):
        async def connect(reader, writer):
            try:
                far_reader, far_writer = await asyncio.open_connection("127.0.0.1", target)
            except OSError:
                writer.close()
                return
            await asyncio.gather(
                there.pass_on(reader, far_writer), back.pass_on(far_reader, writer)
            )

        return connect

    for own, target in pairs:
        await asyncio.start_server(server(target), "127.0.0.1", own)
    await asyncio.Event().wait()


if __name__ == "__main__":
    _rate, _delay, *_pairs = sys.argv[1:]
    asyncio.run(_serve(float(_rate), float(_delay), [tuple(map(int, pair.split("="))) for pair in _pairs]))
