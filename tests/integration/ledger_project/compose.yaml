x-app: &app
  build: {context: ./app, target: live}
  stop_signal: SIGINT

services:
  door:
    image: traefik:3
    ports: ["80:80", "443:443"]
    volumes: [/var/run/docker.sock:/var/run/docker.sock:ro]
  app:
    <<: *app
    working_dir: /not/in/the/image
    environment: [discovery.type=NODE, SECRET_KEY=of-the-app]
    secrets: [stamp]
    volumes: [./settings:/etc/skel:ro]
    depends_on:
      prepare: {condition: service_completed_successfully}
    labels:
      - traefik.http.routers.app.rule=Host(`ledger.example.org`)
      - traefik.http.services.app.loadbalancer.server.port=8000
  prepare:
    <<: *app
    command: [prepare]
    environment: [SECRET_KEY=of-the-preparation]
  store:
    image: postgres:16
    container_name: ledger-db
    environment: {POSTGRES_PASSWORD: quince77}
  memo:
    image: redis:7
    command: --requirepass walnut99
  late:
    build: ./box
    hostname: fixed
    stop_signal: SIGKILL
    volumes: [first:/var/lib/mysql]
  later:
    extends: late
    hostname: other
    volumes: [second:/var/lib/mysql]

secrets:
  stamp: {environment: STAMP}
volumes: {first: {}, second: {}}
