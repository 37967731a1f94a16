#!/bin/sh
# bootstrap.sh --partitions COUNT: creates a new cluster. Run it once in each of the first three pods.
set -eu
. "$(dirname "$0")/pod.sh"
members=$set_name-0=$(host_of 0):9101,$set_name-1=$(host_of 1):9101,$set_name-2=$(host_of 2):9101
exec coterie bootstrap --id "$POD_NAME" --cluster "$members" "$@"
