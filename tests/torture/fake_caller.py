"""A fake connection for testing the workload's clients."""


class FakeCaller:
    """Returns scripted replies in order, and records the calls."""

    resend_after = None

    def __init__(self, *replies):
        self.replies = list(replies)
        self.calls = []

    def call(self, operation, fields, timeout):
        self.calls.append((operation, fields))
        return self.replies.pop(0)

    def close(self):
        """Do nothing, since there is no socket."""


def refused(code, *, definite):
    return {"status": "erro", "erro": code, "definitivo": definite}
