"""Web Push: notifies devices of posts while the web page is closed.

The server that proposed a post sends its pushes, so each post is pushed by one server, whatever the number of web
roles, and never in a replay of the log. Pending pushes are kept in memory only: a killed leader loses them.

- ``pusher.py`` decides which devices are notified of which post, and when.
- ``expired_logins.py`` tells a device that its login has expired.
- ``operations.py`` executes the requests for the key, to subscribe, and for a test.
- ``dispatcher.py`` sends pushes and handles the services' answers.
- ``outbox.py`` queues pushes by service, and retries them.
- ``services.py`` has the allow-list of push services.
- ``contact.py`` chooses how the board identifies itself to them.
- ``payload.py`` builds what a device shows.
- ``gateway.py`` is the interface to encryption and HTTP, which ``roles/server/push_sender.py`` implements.
"""
