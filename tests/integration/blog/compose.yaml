name: blog
services:
  web:
    image: ${REGISTRY_HOST}/wordpress
    ports: ["80:80"]
    volumes: [site:/var/www/html]
    environment: {DB_HOST: db, DB_PASSWORD: quince77}
    depends_on: [db]
  db:
    image: ${REGISTRY_HOST}/mariadb
    volumes: [rows:/var/lib/mysql]
    environment: {DB_PASSWORD: quince77}
volumes: {site: {}, rows: {}}
