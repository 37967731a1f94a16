#!/bin/sh
# Runs the node of a StatefulSet's pod. The first three found the cluster, and later ones join it.
set -eu
set_name=${POD_NAME%-*}
peer_of() { echo "$set_name-$1.$PEER_DOMAIN:9101"; }

mkdir -p "$COTERIE_DATA"

# An id is given once, so a pod that comes again after a scale-down needs another one.
if [ "${POD_NAME##*-}" -lt 3 ]; then
    id=$POD_NAME
else
    id=$POD_NAME-${POD_UID%%-*}
fi
# A restored folder says whose it is.
[ ! -f "$COTERIE_DATA/coterie.folder" ] || id=$(sed -n 's/^node //p' "$COTERIE_DATA/coterie.folder")
[ -s "$COTERIE_DATA/pod-id" ] || echo "$id" >"$COTERIE_DATA/pod-id"

if [ "$id" = "$POD_NAME" ] && [ "$FOUNDING" = true ]; then
    set -- --cluster "$set_name-0=$(peer_of 0),$set_name-1=$(peer_of 1),$set_name-2=$(peer_of 2)"
elif [ "$POD_NAME" = "$set_name-0" ]; then
    set -- --join "$(peer_of 1)"
else
    set -- --join "$(peer_of 0)"
fi
exec coterie serve --id "$(cat "$COTERIE_DATA/pod-id")" --advertise-peer "$POD_NAME.$PEER_DOMAIN:9101" \
    --advertise-http "$POD_NAME.$PEER_DOMAIN:8101" "$@"
