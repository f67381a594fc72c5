# Makes the course's commands work as typed, such as "docker attach projeto_sd-servidor-1". To switch it on:
#
#     cp deploy/projeto_sd.yml docker-compose.override.yml
#
# The project's name decides the volumes, so this is a separate board. See docs/operating/docker.md.

name: projeto_sd

services:
  broker:
    extends: {file: docker-compose.course.yml, service: broker}
  proxy:
    extends: {file: docker-compose.course.yml, service: proxy}
  referencia:
    extends: {file: docker-compose.course.yml, service: referencia}
  cliente:
    extends: {file: docker-compose.course.yml, service: cliente}
  servidor:
    extends: {file: docker-compose.course.yml, service: servidor}
    attach: false  # the trace would push the page's address out of the output of "up"
