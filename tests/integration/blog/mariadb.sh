#!/bin/sh
set -eu
[ -d /var/lib/mysql/mysql ] || mariadb-install-db --no-defaults --user=nobody --datadir=/var/lib/mysql --skip-test-db
cat >/tmp/init.sql <<END
create database if not exists blog;
grant all on blog.* to blog identified by '$DB_PASSWORD';
END
exec mariadbd --no-defaults --user=nobody --datadir=/var/lib/mysql --socket=/tmp/socket --skip-name-resolve \
  --init-file=/tmp/init.sql
