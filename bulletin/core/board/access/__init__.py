"""Permissions, quotas, invitation links and the audit log."""
