# shellcheck shell=sh
# Prints `unavailable=NAME` for each of the $extensions whose package this node lacks, and `absent=NAME` for each that one of the
# $databases lacks, if the server answers.
for name in $extensions; do
  [ -e "/usr/share/postgresql/$version/extension/$name.control" ] || echo "unavailable=$name"
done
query='select extname from pg_catalog.pg_extension'
for database in $databases; do
  present=$(own timeout 5 "/usr/lib/postgresql/$version/bin/psql" -XAtwqc "$query" "port=$port dbname=$database" 2>/dev/null) || continue
  for name in $extensions; do
    printf '%s\n' "$present" | grep -qxF "$name" || echo "absent=$name"
  done
done
