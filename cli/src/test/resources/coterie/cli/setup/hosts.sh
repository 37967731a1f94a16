# Stand-ins for the system commands of docs/production.md. Each host's file system is the directory $WORK/hosts/HOST.
# The arguments are the command line of a JVM.
set -eu -o pipefail
java=("$@" coterie.cli.Main)

coterie() {
    if [ "$1" = setup ]; then set -- "$@" --http-port "$HTTP_PORT" --peer-port "$PEER_PORT"; fi
    "${java[@]}" "$@"
}
relocate() { sed -E "s,/(etc|var/lib|var/log)/coterie,$machine&,g"; }
sudo() { machine=$WORK/workstation "$@"; }
runuser() { shift 3; "$@"; }
chown() { shift; ls "$@" >/dev/null; }
crontab() { if [ "$1" = -l ]; then cat crontab; else cat >crontab.new; mv crontab.new crontab; fi; }
apt() { [ "$1" = update ] || { test -f "$3"; mkdir -p "$machine"/{etc,var/lib}/coterie; }; }

ssh() (
    machine=$WORK/hosts/${1#root@}
    shift
    unset COTERIE_URL COTERIE_CA COTERIE_TOKEN
    cd "$machine"
    eval "$(relocate <<<"$*")"
)

scp() (
    target=${!#}
    target=${target#root@}
    machine=$WORK/hosts/${target%:*}
    mkdir -p "$machine"
    cp "${@:1:$#-1}" "$machine/${target#*:}"
    settings=$machine/${target#*:}/coterie.yaml
    if [ -f "$settings" ]; then
        relocate <"$settings" >"$machine/relocated"
        mv "$machine/relocated" "$settings"
    fi
)

systemctl() {
    test "$*" = 'enable --now coterie'
    mkdir -p var/log/coterie
    "${java[@]}" $(sed -n 's,^ExecStart=/usr/bin/coterie,,p' "$UNIT" | relocate) >log 2>&1 &
    echo $! >pid
}

run_nightly_job() (
    job=$(sed 's/^0 2 \* \* \*//' crontab)
    unset COTERIE_URL COTERIE_CA COTERIE_TOKEN
    cd hosts
    eval "$job"
)

# Runs Prometheus with the manual's configuration, until it has scraped three nodes.
scrape() (
    { echo 'global: {scrape_interval: 5s}'; sed "s,/etc/prometheus,$WORK/cluster/operator," scrape.yml; } >prometheus.yml
    prometheus --config.file=prometheus.yml --storage.tsdb.path=tsdb "--web.listen-address=127.0.0.1:$PROMETHEUS_PORT" &
    trap 'kill $!' EXIT
    targets=
    until [[ $targets = *'"up"'*'"up"'*'"up"'* ]]; do
        sleep 0.5
        kill -0 $!
        targets=$(curl -s "http://127.0.0.1:$PROMETHEUS_PORT/api/v1/targets") || true
        if grep -o '"lastError":"[^"][^}]*' <<<"$targets" | grep -v deadline; then exit 1; fi
    done
)

touch coterie_1_all.deb
