"""The store's exceptions, in a module of their own so that roles can catch them without importing the store."""


class StoreError(Exception):
    """The store can't be used. The message tells the operator what to do, in one or two sentences."""


class StoreFull(StoreError):
    """The disk has too little free space for the server to start."""


class StoreBusy(StoreError):
    """Another process is using the data directory."""


class StoreDamaged(StoreError):
    """The server's data is damaged."""
