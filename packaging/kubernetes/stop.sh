#!/bin/sh
# The preStop hook: the node leaves the ring if its StatefulSet was scaled down, and otherwise remains a member.
set -eu
. "$(dirname "$0")/pod.sh"
account=${SERVICE_ACCOUNT:-/var/run/secrets/kubernetes.io/serviceaccount}
scale=apis/apps/v1/namespaces/$POD_NAMESPACE/statefulsets/$set_name/scale

id=$(stored_id)
[ "$ordinal" -ge 3 ] && [ -n "$id" ] || exit 0
until response=$(curl -fsS --max-time 10 --cacert "$account/ca.crt" -H "Authorization: Bearer $(cat "$account/token")" \
    "https://kubernetes.default.svc/$scale" 2>&1); do
    # The StatefulSet or its account was deleted; after any other failure the pod may still have to leave.
    case $response in *'error: 40'[134]*) exit 0 ;; esac
    sleep 5
done
replicas=$(echo "$response" | tr -d ' \n' | sed -n 's/.*"spec":{"replicas":\([0-9]*\).*/\1/p')
# Scaling below three pods is treated as a shutdown.
[ "${replicas:-0}" -ge 3 ] && [ "$ordinal" -ge "$replicas" ] || exit 0

# The node exits once it has left, which also stops this script. `leave` fails while another ring change runs.
read_tls
until coterie leave "$id" --wait --token-file "$COTERIE_ROOT_TOKEN_FILE" \
    --url "$scheme://$(host_of "$ordinal"):$http_port" ${ca:+--ca "$ca"}; do
    sleep 5
done
