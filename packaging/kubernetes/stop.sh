#!/bin/sh
# Before a pod stops: if its StatefulSet was scaled down, its node leaves the ring. After any other stop it comes back.
set -eu
set_name=${POD_NAME%-*}
account=${SERVICE_ACCOUNT:-/var/run/secrets/kubernetes.io/serviceaccount}
scale=apis/apps/v1/namespaces/$POD_NAMESPACE/statefulsets/$set_name/scale

[ "${POD_NAME##*-}" -ge 3 ] || exit 0
until answer=$(curl -fsS --max-time 10 --cacert "$account/ca.crt" -H "Authorization: Bearer $(cat "$account/token")" \
    "https://kubernetes.default.svc/$scale" 2>&1); do
    # The StatefulSet or its account was deleted; after any other failure the pod may still have to leave.
    case $answer in *'error: 40'[134]*) exit 0 ;; esac
    sleep 5
done
replicas=$(echo "$answer" | tr -d ' \n' | sed -n 's/.*"spec":{"replicas":\([0-9]*\).*/\1/p')
# Fewer than three is a shutdown.
[ "${replicas:-0}" -ge 3 ] && [ "${POD_NAME##*-}" -ge "$replicas" ] || exit 0

# The node ends by itself once it has left, and this script with its container. One change runs at a time.
until coterie leave "$(cat "$COTERIE_DATA/pod-id")" --wait --token-file "$COTERIE_ROOT_TOKEN_FILE"; do
    sleep 5
done
