"""A fake role process for testing faults and the nemesis."""

from types import SimpleNamespace


class FakeRole:
    """A fake process whose state the test controls."""

    def __init__(self, name, folder):
        self.name = name
        self.log = folder / f"{name}.log"
        self.log.write_text("")
        self.ready = self.alive = True
        self.status_text = "Not yet."
        self.starts = self.stops = self.stop_status = 0
        self.running = SimpleNamespace(returncode=None)

    def get(self, path, timeout=1.0):
        return (200, "Ready.") if self.alive and self.ready else (503, self.status_text)

    def start(self):
        self.alive = self.ready = True
        self.starts += 1

    def stop(self):
        self.alive = False
        self.stops += 1
        return self.stop_status

    def kill(self):
        self.alive = False

    def end(self, status, last):
        self.alive = False
        self.running.returncode = status
        self.log.write_text(f"earlier\n{last}\n")
