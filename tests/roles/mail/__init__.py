"""The wording of mails, and SMTP."""
