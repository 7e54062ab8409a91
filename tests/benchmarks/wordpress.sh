# shellcheck shell=sh
# Prints the milliseconds of WordPress's first start in the folder $1, of its installation, of a page, and of 100 commits.
set -e
rm -rf "$1"
mkdir -p "$1/html"
cd "$1"
sync --file-system .

lap() {
  now=$(date +%s%3N)
  [ -z "${1:-}" ] || echo $(((now - last) / $1))
  last=$now
}
sql() { mariadb --no-defaults --socket=/tmp/blog.sock "$@"; }
get() { curl --fail --silent "$@"; }

lap
tar --create --dereference --ignore-failed-read -C /usr/share/wordpress . 2>/dev/null | tar --extract -C html
cat >html/wp-config.php <<'END'
<?php
define('DB_NAME', 'test');
define('DB_USER', 'root');
define('DB_PASSWORD', '');
define('DB_HOST', 'localhost:/tmp/blog.sock');
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('DISABLE_WP_CRON', true);
$table_prefix = 'wp_';
require_once __DIR__ . '/wp-settings.php';
END
mariadb-install-db --no-defaults --user=root --datadir="$1/rows" --force >&2
mariadbd --no-defaults --user=root --datadir="$1/rows" --socket=/tmp/blog.sock --skip-networking >&2 &
server=$!
trap 'kill -KILL "$server"' EXIT
PHP_CLI_SERVER_WORKERS=2 php -d opcache.enable_cli=1 -S localhost:8090 -t html >/dev/null 2>&1 &
until get localhost:8090/wp-admin/install.php >/dev/null; do sleep 0.2; done
lap 1

get -d 'user_name=a&admin_password=b&admin_password2=b&admin_email=a@example.org&blog_public=0' \
  'localhost:8090/wp-admin/install.php?step=2' | grep -q Success
lap 1

get localhost:8090/ | grep -q 'Hello world'
sync --file-system .
lap
for _ in $(seq 20); do get localhost:8090/ >/dev/null; done
lap 20

yes 'update wp_posts set menu_order = menu_order + 1;' | head -n 100 | sql test
lap 1
