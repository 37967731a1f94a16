#!/bin/sh
# prepare.sh ROOT JDK CLASSPATH DIRECTORY SUFFIX: creates the AOT caches "node" and "client" for `coterie prepare`.
# A temporary cluster records one while a client, which records the other, sends it requests.
set -eu
root=$1 jdk=$2 classpath=$3 caches=$4 suffix=$5
work=$caches/preparing.$$ log=$caches/prepare$suffix.log
inform() { printf 'coterie: %s\n' "$*" >&2; }
fail() { inform "$*" && exit 2; }

# An empty environment keeps the user's settings away from the training. Adapters would be specific to this CPU.
record() {
    options="-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching -XX:AOTCacheOutput=$1"
    shift
    env -i PATH="$PATH" JAVA_HOME="$jdk" COTERIE_CLASSPATH="$classpath" COTERIE_JAVA_OPTS="$options" \
        "$root/coterie" "$@" 2>>"$log"
}

mkdir "$work" 2>/dev/null || fail "prepare needs permission to write to $caches"
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
inform 'running a temporary cluster to create the AOT caches; this takes about a minute'
: >"$log"
cd "$work"
mkfifo ready
{
    if read -r _ urls; then
        record client prepare --train-seconds 35 --train $urls >/dev/null </dev/null && : >trained
        echo quit
    fi
    cat >>"$log"
} <ready | record node dev --http-port 0 --data data --exit-on-eof >ready || true
if [ -f "$work/trained" ] && [ -s "$work/node" ] && [ -s "$work/client" ]; then
    chmod a+r node client
    mv "$work/client" "$caches/client$suffix"
    mv "$work/node" "$caches/node$suffix"
else
    # If a concurrent rebuild removed the work directory, the failure is not recorded, so `dev` tries again.
    [ ! -d "$work" ] || : >"$caches/failed$suffix"
    fail "the AOT caches could not be created, and Coterie runs without them; the log is $log"
fi
