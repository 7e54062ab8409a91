# shellcheck shell=sh
# Starts the services whose meta attribute $name is $mark, $grace seconds after the caller has lost the lock in $folder.
# If the caller has started them itself, nothing has that mark any more.  team/lock.sh writes the file `holder`.
read -r _ process _ <"$folder/holder" || exit 0
[ -d "/proc/$process" ] || exit 0
marked="//primitive[meta_attributes/nvpair[@name='$name'][@value='$mark']]"
# shellcheck disable=SC2016  # for the inner shell
systemd-run --quiet --collect --unit="sirikata-suspension-$mark" --description='Return of suspended services' \
  sh -c 'tail --pid="$1" --follow /dev/null; sleep "$2"; cibadmin --delete-all --force --xpath "$3" || :' sh \
  "$process" "$grace" "$marked/meta_attributes/nvpair[@name='target-role' or @name='$name']"
