# A machine for the units of deploy/systemd: Debian 12, whose systemd is the oldest that they support.
FROM python:3.15-slim-bookworm
RUN apt-get update -qq \
    && apt-get install -y -qq --no-install-recommends dbus iproute2 python3-venv sudo systemd systemd-timesyncd > /dev/null \
    && echo 'APT::Get::Assume-Yes "true";' > /etc/apt/apt.conf.d/yes
STOPSIGNAL SIGRTMIN+3
CMD ["/lib/systemd/systemd"]
