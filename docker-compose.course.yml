# Gives the containers the course's names, as in "docker attach cliente", and makes the servers trace their work.
# Container names are host-wide, so only one project can use this file. To switch it on:
#
#     cp docker-compose.course.yml docker-compose.override.yml

services:
  broker: {container_name: broker}
  proxy: {container_name: proxy}
  referencia: {container_name: referencia}
  cliente: {container_name: cliente}
  servidor:
    environment:
      BULLETIN_TRACE: ${BULLETIN_TRACE:-1}
