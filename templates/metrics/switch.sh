# shellcheck shell=sh
# Removes the units in $remove, and starts those in $start from their files, a tar on standard input.
tar -xf - -C "$dir"
# A unit stops before its file changes, so after an interruption none runs with settings that its file does not show.
for unit in $remove $start; do
  [ ! -e "$units/$unit" ] || systemctl stop "$unit"
done
for unit in $remove; do
  rm -f "$units/multi-user.target.wants/$unit" "$units/$unit"
done
for unit in $start; do
  replace "${units#/}/$unit"
done
systemctl daemon-reload

# shellcheck disable=SC2086  # a list
[ -z "$start" ] || systemctl enable --quiet --no-reload --now $start
flush
deadline=$(($(uptime) + 30))
for unit in $start; do
  until ss -Hltnp | grep -qF "$(process "$unit")"; do
    if [ "$(uptime)" -ge "$deadline" ]; then
      fail "$unit does not listen: $(journalctl --quiet --lines=1 --output=cat "_SYSTEMD_UNIT=$unit")"
    fi
    sleep 0.2
  done
done
