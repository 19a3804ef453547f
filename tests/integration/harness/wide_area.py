"""A network with delay between TUN devices, for kernels with and without netem: wide_area.py ADDRESS=DESCRIPTOR ...

Each line of its input is `SECONDS [ADDRESS ...]`: the delay in each direction, and the hosts whose packets are lost. It ends with its input."""

import collections
import os
import select
import socket
import sys
import time

PACKETS_MAX = 10_000  # on their way; further ones are lost


def carry(devices):
    delay, lost = 0.0, set()
    packets = collections.deque()
    while True:
        timeout = max(0.0, packets[0][0] - time.monotonic()) if packets else None
        for descriptor in select.select([0, *devices.values()], [], [], timeout)[0]:
            data = os.read(descriptor, 65536)
            if descriptor != 0:
                source, target = data[12:16], data[16:20]
                if data[0] >> 4 == 4 and target in devices and not lost & {source, target} and len(packets) < PACKETS_MAX:
                    packets.append((time.monotonic() + delay, devices[target], data))
            elif data:
                seconds, *addresses = data.decode().splitlines()[-1].split()
                delay, lost = float(seconds), set(map(socket.inet_aton, addresses))
            else:
                return
        while packets and packets[0][0] <= time.monotonic():
            os.write(*packets.popleft()[1:])


if __name__ == "__main__":
    carry({socket.inet_aton(address): int(descriptor) for address, descriptor in (word.split("=") for word in sys.argv[1:])})
