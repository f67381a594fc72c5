"""Test equipment: programs that try to break the board's guarantees. No board loads them.

``docs/internals/testing.md`` has their commands. Unlike the tests, they are typed::

    torture/           injects faults into real processes
    simulation/        runs the core on a simulated network, disk and clock
    linearizability/   checks the clients' histories against a model of the board
"""
