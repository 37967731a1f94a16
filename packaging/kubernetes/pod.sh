# Shared by the scripts that run in a pod.
set_name=${POD_NAME%-*}
ordinal=${POD_NAME##*-}
http_port=${COTERIE_HTTP##*:}
# start.sh writes the path of the client port's CA here, or nothing without TLS.
ca_path_file=${TMPDIR:-/tmp}/coterie-ca

host_of() { echo "$set_name-$1.$PEER_DOMAIN"; }

read_tls() {
    ca=$(cat "$ca_path_file")
    scheme=http${ca:+s}
}

# Prints nothing if the volume is empty.
stored_id() { [ ! -f "$COTERIE_DATA/coterie.folder" ] || sed -n 's/^node //p' "$COTERIE_DATA/coterie.folder"; }
