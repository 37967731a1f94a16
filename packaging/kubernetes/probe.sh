#!/bin/sh
# probe.sh live|ready: checks the pod's node, with or without TLS.
set -eu
. "$(dirname "$0")/pod.sh"
read_tls
# Like Kubernetes' own probes, it sends no credentials and does not verify the certificate.
exec curl -fsS --noproxy '*' --max-time 5 --insecure "$scheme://127.0.0.1:$http_port/health/$1"
