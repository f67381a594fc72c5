"""The ``bulletin`` command: one-shot commands, the chat session and administration."""
