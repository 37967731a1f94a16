#!/bin/sh
# Runs the node of a StatefulSet's pod. With an empty volume, it joins the cluster or waits for bootstrap.sh.
set -eu
# Process 1 ignores the signals that it does not handle.
trap 'exit 0' TERM INT
. "$(dirname "$0")/pod.sh"
address=$(host_of "$ordinal"):9101
contact=$((ordinal == 0 ? 1 : 0))

# The Secret needs this key only for DynamoDB access keys.
if [ -n "${COTERIE_DYNAMODB_KEY_FILE:-}" ] && [ ! -e "$COTERIE_DYNAMODB_KEY_FILE" ]; then
    echo "coterie: $COTERIE_DYNAMODB_KEY_FILE is missing; add it to the Secret to use DynamoDB access keys" >&2
    unset COTERIE_DYNAMODB_KEY_FILE
fi

ca=$(coterie config print | sed -n 's/^tls\.ca: "\(.*\)"  *# .*/\1/p')
echo "${ca:+${COTERIE_CA:-$ca}}" >"$ca_path_file"
read_tls

# Sets $contact to a pod of a running cluster, and $members to its view of the cluster.
fetch_members() {
    for pod in 0 1 2; do
        [ "$pod" != "$ordinal" ] || continue
        members=$(sed -n '1s/^/Authorization: Bearer /p' "$COTERIE_ROOT_TOKEN_FILE" |
            curl -fsS --noproxy '*' --max-time 10 ${ca:+--cacert "$ca"} -H @- \
                "$scheme://$(host_of "$pod"):$http_port/v1/cluster") || continue
        # A new cluster has no leader until bootstrap.sh has run in all three pods. A member that has run before
        # has an HTTP address, and rejoins without a leader.
        case $members in
            *":$http_port\",\"peer\":\"$address\""*) ;;
            *'"leader":null'*) continue ;;
        esac
        contact=$pod
        return
    done
    return 1
}

until [ -n "$(stored_id)" ] || fetch_members; do
    echo "coterie: the volume is empty, and no member with a leader responds; retrying." \
        "If the cluster is new, run bootstrap.sh" >&2
    # Unlike sleep, wait is interrupted by a trap.
    sleep 5 &
    wait $!
done
id=$(stored_id)
if [ -z "$id" ]; then
    # A member at this address has lost its volume, and keeps its id. Ids of former members cannot be reused.
    id=$(printf %s "$members" | tr -d ' \n' | tr '{' '\n' | grep -F "\"peer\":\"$address\"" |
        sed -n 's/^"id":"\([^"]*\)".*/\1/p')
    id=${id:-$POD_NAME-${POD_UID%%-*}}
fi

exec coterie serve --id "$id" --advertise-peer "$address" --advertise-http "$(host_of "$ordinal"):$http_port" \
    --join "$(host_of "$contact"):9101"
