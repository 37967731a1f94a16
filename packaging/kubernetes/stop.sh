#!/bin/sh
# Before a pod stops: if its StatefulSet was scaled down, its node leaves the ring. After any other stop it comes back.
set -eu
. "$(dirname "$0")/pod.sh"
account=${SERVICE_ACCOUNT:-/var/run/secrets/kubernetes.io/serviceaccount}
scale=apis/apps/v1/namespaces/$POD_NAMESPACE/statefulsets/$set_name/scale

id=$(stored_id)
[ "$ordinal" -ge 3 ] && [ -n "$id" ] || exit 0
until answer=$(curl -fsS --max-time 10 --cacert "$account/ca.crt" -H "Authorization: Bearer $(cat "$account/token")" \
    "https://kubernetes.default.svc/$scale" 2>&1); do
    # The StatefulSet or its account was deleted; after any other failure the pod may still have to leave.
    case $answer in *'error: 40'[134]*) exit 0 ;; esac
    sleep 5
done
replicas=$(echo "$answer" | tr -d ' \n' | sed -n 's/.*"spec":{"replicas":\([0-9]*\).*/\1/p')
# Fewer than three is a shutdown.
[ "${replicas:-0}" -ge 3 ] && [ "$ordinal" -ge "$replicas" ] || exit 0

# The node ends by itself once it has left, and this script with its container. One change runs at a time.
read_tls
until coterie leave "$id" --wait --token-file "$COTERIE_ROOT_TOKEN_FILE" \
    --url "$scheme://$(host_of "$ordinal"):$http_port" ${ca:+--ca "$ca"}; do
    sleep 5
done
