name: orders
services:
  web:
    image: ${REGISTRY_HOST}/orders
    command: [postgresql, redis, volume]
    ports: ["80:8000"]
    volumes: [uploads:/uploads]
    environment:
      DATABASE_URL: postgres://clerk:quince77@db/orders
      REDIS_HOST: queue
    depends_on: [db, queue]
    deploy: {replicas: 3}
  archive:
    image: ${REGISTRY_HOST}/orders
    command: [disk]
    volumes: [archive:/archive]
    environment: {SQLITE_FILE: /archive/orders.sqlite3}
  db:
    image: postgres:16
    environment: {POSTGRES_USER: clerk, POSTGRES_PASSWORD: quince77, POSTGRES_DB: orders}
  queue:
    image: redis:7
volumes: {uploads: {}, archive: {}}
