#!/bin/sh
set -e
if [ ! -e /var/www/html/index.php ]; then
  tar --create --dereference --ignore-failed-read --exclude=./wp-config.php --exclude=.htaccess -C /usr/share/wordpress . |
    tar --extract -C /var/www/html
  rm /var/www/html/index.html
  chown -R www-data: /var/www/html
fi
# shellcheck source=/dev/null
. /etc/apache2/envvars
mkdir -p "$APACHE_RUN_DIR"
exec apache2 -DFOREGROUND
