#!/bin/sh
# bootstrap.sh --partitions COUNT: creates a new cluster. Run it once in each of the first three pods.
set -eu
. "$(dirname "$0")/pod.sh"
exec coterie bootstrap --id "$POD_NAME" --cluster "$(initial_members)" "$@"
