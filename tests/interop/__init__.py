"""Interoperability tests: clients that use only libzmq, MessagePack and JSON talk to a real board.

Requests and expected replies are written out from docs/reference/protocol.md, not built with the package under test.
All tests share one board of three servers (`SharedBoard`), so each test uses unique names.

``python -m tests.interop`` runs the protocol tests and prints a table of the results.
"""
