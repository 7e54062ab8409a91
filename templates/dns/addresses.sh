# shellcheck shell=sh
# Prints the lasting addresses of this node, in each family that has a default route.  ip-address(8)
for family in -4 -6; do
  [ "$(ip "$family" route show default table all 2>/dev/null)" ] || continue
  ip "$family" -oneline address show up scope global |
    awk '!/ (temporary|deprecated|tentative|dadfailed) / { sub("/.*", "", $4); print $4 }'
done
