# One image for all roles; docker-compose.yml selects the role of each container.

FROM python:3.15-slim AS build
WORKDIR /src
# Install the dependencies first, so that their layer stays cached when the source changes.
COPY pyproject.toml setup.cfg constraints.txt ./
# Newer versions of pip need the second variable to constrain setuptools too.
ENV PIP_CONSTRAINT=/src/constraints.txt PIP_BUILD_CONSTRAINT=/src/constraints.txt
RUN touch README.md \
    && python -m venv --without-pip /opt/bulletin \
    && pip --python /opt/bulletin/bin/python install --no-cache-dir '.[s3]'
COPY README.md ./
COPY bulletin bulletin
COPY twisted twisted
# Run twistd once to build Twisted's plugin cache, which the image's user can't write.
RUN pip --python /opt/bulletin/bin/python install --no-cache-dir --no-deps --force-reinstall . \
    && /opt/bulletin/bin/twistd --help > /dev/null

FROM python:3.15-slim
LABEL org.opencontainers.image.title="BulletInBoard" \
      org.opencontainers.image.description="A distributed bulletin board: replicated by Raft, spoken to through any ZeroMQ socket" \
      org.opencontainers.image.documentation="docs/operating/docker.md"
COPY --from=build /opt/bulletin /opt/bulletin
# The user owns only the directories of the data and the keys. A new volume inherits their owner and mode.
RUN install -d -o 10001 -g 10001 -m 0700 /var/lib/bulletin /var/lib/bulletin-keys
ENV PATH=/opt/bulletin/bin:$PATH \
    LANG=C.UTF-8 \
    PYTHONDONTWRITEBYTECODE=1 \
    PYTHONUNBUFFERED=1 \
    XDG_STATE_HOME=/var/lib/bulletin
WORKDIR /tmp
USER 10001:10001
STOPSIGNAL SIGTERM
ENTRYPOINT ["twistd", "-n", "--pidfile="]
CMD ["--help"]
