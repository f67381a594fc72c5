"""The board tier: servers, brokers, the reference and clients in one simulated cluster."""
