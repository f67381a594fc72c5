"""Code shared by services and commands: the service base class, options, signals and shutdown."""
