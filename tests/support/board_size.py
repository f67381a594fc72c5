"""A test's board has one server, which is much cheaper, unless the test is about several."""


def on_three_servers(test):
    """Mark a test method or class whose board needs followers."""
    test.server_count = 3
    return test


def server_count(case):
    method = getattr(case, case._testMethodName, None)
    return getattr(method, "server_count", getattr(case, "server_count", 1))
