"""HTTP between a role and its operator's tools.  Connections, requests and their bodies are limited, and no request is logged.

::

    GET /healthz   200            the process runs
    GET /readyz    200 or 503     `health.Health`, with a sentence
    GET /metrics   200            `metrics.Sample` values in Prometheus's text format
"""
