"""The contents of attachments, in a directory or in an S3 bucket."""
