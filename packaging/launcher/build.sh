#!/bin/sh
# build.sh CLONE JDK PARTS: builds the launcher's jars in target/launcher, if they are missing or outdated.
# The part "node" is what every command needs, and "tools" the benchmarks and the simulator.
set -eu
root=$1 parts=$3 lib=$1/target/launcher requirements=$1/packaging/launcher/requirements.txt
export JAVA_HOME="$2"
inform() { printf 'coterie: %s\n' "$*" >&2; }
fail() { inform "$*" && exit 2; }

# Directories count too, because deleting a file touches its directory.
is_outdated() {
    [ ! -f "$lib/$part/built" ] || [ -n "$(
        cd "$root"
        find ring/src/main consensus/src/main storage/src/main cluster/src/main replication/src/main features/src/main \
            node/src/main dynamodb/src/main clients/java/src/main http-api/src/main server/src/main \
            cli/src/main $more_sources pom.xml ./*/pom.xml clients/*/pom.xml simulator/*/pom.xml \
            -newer "$lib/$part/built" 2>/dev/null | head -n 1
    )" ]
}

# Locks standard input. With -n, it fails instead of waiting. macOS has Perl, but no flock(1).
lock_input() {
    if command -v flock >/dev/null; then
        flock "$@" 0
    elif command -v perl >/dev/null; then
        perl -MFcntl=:flock -e 'flock(STDIN, LOCK_EX | (@ARGV ? LOCK_NB : 0)) or exit 1' -- "$@"
    fi
}

# Maven itself runs on the selected JDK, so that one warm compiler serves all modules. Prints a line for each module.
run_maven() {
    rm -f "$log.failed" "$root/$module"/target/launcher-build/*.jar
    {
        (cd "$root" && mvn -B -Plauncher "-Dlauncher.directory=$next" -pl "$module" -am process-classes) 2>&1 ||
            : >"$log.failed"
    } </dev/null | tee "$log" | while IFS= read -r line; do
        case $line in
            *'< io.coterie:coterie-'*) name=${line#*:coterie-} ;;
            '[INFO] Compiling '*' source file'*)
                count=${line#* Compiling }
                inform "compiling ${name%% *} (${count%% *} files)" ;;
        esac
    done
    [ ! -f "$log.failed" ] || fail "the build failed; the full log is $log
$(grep -v '^\[INFO\]' "$log")"
    cp "$root/$module"/target/launcher-build/*.jar "$next"
}

# Archives the classes that a cluster and a client load (AppCDS), which is much quicker than `prepare`.
archive_classes() (
    cd "$lib/node"
    classpath=$(printf '%s:' "$PWD"/*.jar) port=$((20000 + $$ % 12000))
    export COTERIE_CLASSPATH="${classpath%:}"
    printf 'status\nquit\n' | COTERIE_JAVA_OPTS='-XX:TieredStopAtLevel=1 -XX:ArchiveClassesAtExit=node.jsa' \
        "$root/coterie" dev --http-port "$port"
    COTERIE_JAVA_OPTS=-XX:ArchiveClassesAtExit=client.jsa "$root/coterie" get b k --url "http://127.0.0.1:$port"
    [ -f node.jsa ] && [ -f client.jsa ]
) >>"$log" 2>&1 </dev/null

# The launcher's profile skips the enforcer, which an old Maven could not run either.
check_maven_version() {
    version=$(cd / && mvn -B --version 2>/dev/null </dev/null) || true
    version=${version#*Apache Maven }
    case $version in
        2.* | 3.[0-9].*) fail "$(command -v mvn) is Maven ${version%%[!0-9.]*}. $(cat "$requirements")" ;;
    esac
}

build() {
    command -v mvn >/dev/null || fail "there is no mvn on the PATH. $(cat "$requirements")"
    next=$lib/$part.next log=$lib/$part.log
    rm -rf "$next" "$lib/$part.last"
    mkdir "$next"
    # Stamped before the build, so that a source edited meanwhile triggers another build.
    : >"$lib/$part.stamp"
    inform "building $title; Maven downloads missing dependencies"
    check_maven_version
    run_maven
    [ "$part" = node ] || for jar in "$lib"/node/*.jar; do rm -f "$next/${jar##*/}"; done
    # Running nodes keep the old jars open, so the directory is replaced and never overwritten.
    [ ! -d "$lib/$part" ] || mv "$lib/$part" "$lib/$part.last"
    mv "$next" "$lib/$part"
    if [ "$part" = node ]; then
        inform 'archiving classes for a faster start'
        archive_classes || inform 'the classes could not be archived; commands will start more slowly.'
    fi
    mv "$lib/$part.stamp" "$lib/$part/built"
    rm -rf "$lib/$part.last"
}

for part in $parts; do
    case $part in
        node) module=cli more_sources='' title='the server and the command line' ;;
        tools) module=benchmarks title='the benchmarks and the simulator'
            more_sources='simulator/src/main simulator/commands/src/main benchmarks/src/main'
            more_sources="$more_sources storage/src/test/java/coterie/storage/testkit"
            more_sources="$more_sources cluster/src/test/java/coterie/cluster/testkit node/src/test/java/coterie/node/testkit" ;;
        *) continue ;; # built with "node"
    esac
    is_outdated || continue
    # One process builds, and the others wait for it.
    mkdir -p "$lib"
    exec 9<>"$lib/lock"
    lock_input -n <&9 || { inform 'waiting for a build in another process' && lock_input <&9; }
    ! is_outdated || build
done
