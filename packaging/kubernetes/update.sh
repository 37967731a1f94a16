#!/bin/sh
# update.sh [KUBECTL-OPTION...]: restarts outdated pods, and never a ready pod while another is down.
# Run it after each change of the pod template. It is safe to interrupt and to run again.
set -eu
name=${STATEFULSET:-coterie}
pod_line='{.metadata.name} {.metadata.labels.controller-revision-hash} {.status.conditions[?(@.type=="Ready")].status}'
set_line='{.metadata.generation}:{.status.observedGeneration}:{.status.updateRevision}'

while :; do
    state=$(kubectl "$@" get statefulset "$name" -o "jsonpath=$set_line:{.spec.replicas}:{.status.availableReplicas}")
    IFS=: read -r generation observed revision replicas available <<END
$state
END
    # A pod that is being deleted gets a suffix, and so does not count as ready.
    pods=$(kubectl "$@" get pods -l "app=$name" \
        -o "jsonpath={range .items[*]}$pod_line{.metadata.deletionTimestamp}{\"\\n\"}{end}")
    ready=$(echo "$pods" | grep -c ' True$' || true)
    outdated=$(echo "$pods" | grep -vF " $revision " || true)
    # An outdated pod that is down goes first: the update may be what repairs it.
    next=$(echo "$outdated" | grep -v ' True' | tail -n 1)
    if [ "$generation" != "$observed" ]; then
        next=
    elif [ "$ready" = "$replicas" ] && [ "${available:-0}" = "$replicas" ] &&
        [ "$(echo "$pods" | grep -c .)" = "$replicas" ]; then
        [ -n "$outdated" ] || break
        next=$(echo "$outdated" | tail -n 1)
    fi
    if [ -n "$next" ]; then
        kubectl "$@" delete pod "${next%% *}"
    else
        echo "waiting: ${available:-0} of $replicas pods are available"
    fi
    sleep 5
done
echo "all $replicas pods are up to date"
