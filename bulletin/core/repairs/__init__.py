"""What an operator sees of a command that fails, and what a recovery may drop."""
