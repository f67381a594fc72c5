"""Health and metrics endpoints of the roles, an HTTP client for them, and the checks behind alerts.

::

    site                           serves the endpoints
    health, metrics                a role's readiness; samples in the Prometheus text format
    http_client, control_socket    fetches an endpoint; the path of a server's control socket
    checks/                        the checks behind alerts

The number of connections and the size of requests are limited, and requests are not logged.

::

    GET /healthz   200            the process is running
    GET /readyz    200 or 503     `health.Health`, with the reason as the body
    GET /metrics   200            `metrics.Sample` values in the Prometheus text format
"""
