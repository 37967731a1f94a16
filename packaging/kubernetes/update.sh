#!/bin/sh
# update.sh [KUBECTL-OPTION...]: restarts outdated pods, and a ready pod only while the cluster is safe.
# Run it after each change of the pod template or the ConfigMap. It is safe to interrupt and to run again.
set -eu
name=${STATEFULSET:-coterie}
pod_fields='{.metadata.name} {.metadata.labels.controller-revision-hash} {.status.conditions[?(@.type=="Ready")].status}'
set_fields='{.metadata.generation}:{.status.observedGeneration}:{.status.updateRevision}'
# These commands run in a pod.
find_url='ca=$(cat "${TMPDIR:-/tmp}/coterie-ca" 2>/dev/null)
url=http${ca:+s}://$POD_NAME.$PEER_DOMAIN:${COTERIE_HTTP##*:}
'
fetch_version=$find_url'sed -n "1s/^/Authorization: Bearer /p" "$COTERIE_ROOT_TOKEN_FILE" |
    curl -sS --noproxy "*" --max-time 30 ${ca:+--cacert "$ca"} -H @- -w " %{http_code}" "$url/v1/cluster/upgrade"'
await_safe=$find_url'output=$(coterie status --wait-safe 30s --json --token-file "$COTERIE_ROOT_TOKEN_FILE" \
    --url "$url" ${ca:+--ca "$ca"} 2>&1)
printf "%s\n" "$output" | grep -o "\"verdict\":.*" || printf "%s\n" "$output" >&2'
# Runs in the pod that is next. It prints nothing if the forecast says that no request would fail.
warn_of_outage=$find_url'id=$(sed -n "s/^node //p" "$COTERIE_DATA/coterie.folder")
output=$(coterie status --without "$id" --token-file "$COTERIE_ROOT_TOKEN_FILE" --url "$url" ${ca:+--ca "$ca"} 2>&1) ||
    printf "warning: while %s restarts:\n%s\n" "$POD_NAME" "$output"'

# A new pod would never become ready among nodes that are too old. The oldest nodes lack the route.
# If no pod responds, the update goes on, because it may be what repairs them.
for pod in $(kubectl "$@" get pods -l "app=$name" -o name); do
    case $(kubectl "$@" exec "$pod" -c coterie -- sh -c "$fetch_version" 2>/dev/null) in
        *'"clusterVersion":"0.'[1-9]'"'* | *' 404')
            echo "update.sh: the cluster version is below 0.10, so no pod was restarted." \
                "If all pods run 0.10.0 or later, first run 'coterie upgrade --finalize'." \
                "Otherwise upgrade with a full stop; see docs/upgrading.md." >&2
            exit 1
            ;;
        *' 200') break ;;
    esac
done

# With their checksum in the pod template, changed ConfigMaps make the pods outdated.
maps=$(kubectl "$@" get statefulset "$name" -o 'jsonpath={.spec.template.spec.volumes[*].configMap.name}')
config=
for map in $maps; do
    config=$config$(kubectl "$@" get configmap "$map" --ignore-not-found -o 'jsonpath={.data}')
done
checksum=$(printf %s "$config" | cksum | tr -cd 0-9)
kubectl "$@" patch statefulset "$name" \
    -p '{"spec":{"template":{"metadata":{"annotations":{"checksum/config":"'"$checksum"'"}}}}}' >/dev/null

while :; do
    state=$(kubectl "$@" get statefulset "$name" -o "jsonpath=$set_fields:{.spec.replicas}:{.status.availableReplicas}")
    IFS=: read -r generation observed revision replicas available <<END
$state
END
    # A pod that is being deleted gets a suffix, and so does not count as ready.
    pods=$(kubectl "$@" get pods -l "app=$name" \
        -o "jsonpath={range .items[*]}$pod_fields{.metadata.deletionTimestamp}{\"\\n\"}{end}")
    ready=$(echo "$pods" | grep -c ' True$' || true)
    outdated=$(echo "$pods" | grep -vF " $revision " || true)
    # An outdated pod that is down is restarted first: the update may be what repairs it.
    next=$(echo "$outdated" | grep -v ' True' | tail -n 1)
    wait_reason="${available:-0} of $replicas pods are available"
    if [ "$generation" != "$observed" ]; then
        next=
    elif [ "$ready" = "$replicas" ] && [ "${available:-0}" = "$replicas" ] &&
        [ "$(echo "$pods" | grep -c .)" = "$replicas" ]; then
        [ -n "$pods" ] || break
        # A ready node may still lack writes that only the next pod has.
        safety=$(kubectl "$@" exec "${pods%% *}" -c coterie -- sh -c "$await_safe") || safety=
        verdict=$(printf '%s\n' "$safety" | sed -n 's/^"verdict":"\([^"]*\)".*/\1/p')
        reason=$(printf '%s\n' "$safety" | sed -n 's/^[^}]*"text":"\([^"]*\)".*/ \1/p')
        wait_reason="the cluster's health is ${verdict:-unknown}.$reason"
        if [ "$verdict" = safe ]; then
            [ -n "$outdated" ] || break
            next=$(echo "$outdated" | tail -n 1)
            kubectl "$@" exec "${next%% *}" -c coterie -- sh -c "$warn_of_outage" || true
        elif printf '%s\n' "$safety" | grep -qE '"kind":"small-(cluster|region)"|Add members\.'; then
            # The reasons of 0.10.0 have only a text.
            pod=$(echo "$outdated" | tail -n 1)
            way_out="No pod is outdated, so you can interrupt this script."
            [ -z "$pod" ] ||
                way_out="To restart the next pod anyway, which may fail requests: kubectl ${*:+$* }delete pod ${pod%% *}"
            wait_reason="$wait_reason
The cluster is too small to become safe. $way_out"
        fi
    fi
    if [ -n "$next" ]; then
        kubectl "$@" delete pod "${next%% *}"
    else
        echo "waiting: $wait_reason"
    fi
    sleep 5
done
echo "all $replicas pods are up to date"
