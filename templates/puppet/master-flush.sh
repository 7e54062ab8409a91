# shellcheck shell=sh
# Saves the certificates that the server has signed, and its next serial number.
flush
