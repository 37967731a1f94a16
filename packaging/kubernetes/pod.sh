# Shared by the scripts that run in a pod.
set_name=${POD_NAME%-*}
ordinal=${POD_NAME##*-}
http_port=${COTERIE_HTTP##*:}
# start.sh writes the CA of the client port here, or nothing without TLS.
ca_note=${TMPDIR:-/tmp}/coterie-ca

host_of() { echo "$set_name-$1.$PEER_DOMAIN"; }

read_tls() {
    ca=$(cat "$ca_note")
    scheme=http${ca:+s}
}

# Prints nothing if the volume is empty.
stored_id() { [ ! -f "$COTERIE_DATA/coterie.folder" ] || sed -n 's/^node //p' "$COTERIE_DATA/coterie.folder"; }
