"""E-mail at the servers, with a scripted mail server."""
