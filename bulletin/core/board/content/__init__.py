"""How attachments, polls, reactions and the hash chain are stored."""
