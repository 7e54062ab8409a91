# shellcheck shell=sh
# Like services/addresses.sh, on EC2, where ARP tells nothing: the resource agent asks the API at $endpoint.
#   IP nat        free; a public address, which the node itself never has
#   IP no REASON
# shellcheck disable=SC2086  # one word an address
OCF_RESKEY_endpoint=$endpoint /usr/lib/sirikata-cluster/ec2-address look $ips
