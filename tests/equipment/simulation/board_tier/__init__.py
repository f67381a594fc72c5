"""Simulates a whole board in one process: servers, brokers, the reference service and clients."""
