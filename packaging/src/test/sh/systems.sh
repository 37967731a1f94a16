#!/bin/bash
# systems.sh DIRECTORY NAME: creates DIRECTORY/NAME with the function of that name, unless an earlier run has.
# Only this script uses the network. Delete the directory to get newer packages.
set -euo pipefail
root=$(cd "$(dirname "$0")/../../../.." && pwd)
mkdir -p "$1"
cd "$1"

# Creates a system if necessary. A changed definition makes it outdated.
require() (
    exec 9>"$1.lock"
    flock 9
    definition=$(declare -f "$1" base copy in_system | cksum)
    [[ $(cat "$1.done" 2>/dev/null) != "$definition" ]] || exit 0
    rm -rf "$1" "$1.done"
    "$1"
    echo "$definition" >"$1.done"
)

copy() {
    require "$1"
    cp -a "$1" "$2"
}

# Takes a system that is not booted, and a script. Packages cannot start services, or apply their sysctl files.
in_system() {
    cp -L /etc/resolv.conf /etc/hosts "$1/etc"
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$1/usr/sbin/policy-rc.d"
    unshare --mount --pid --fork sh -ec '
        mount --bind "$1" "$1"
        mount -t proc proc "$1/proc"
        mount -o remount,bind,ro "$1/proc"
        exec chroot "$@"' sh "$1" \
        env -i container=other PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive sh -ec "$2"
    rm "$1/usr/sbin/policy-rc.d"
}

base() {
    unshare --mount mmdebstrap --variant=minbase --include=curl,procps,iproute2 --skip=cleanup/apt/lists \
        --dpkgopt=force-unsafe-io --aptopt='Acquire::Languages "none"' trixie base
}

# Debian 13 without Java. A booted system has no network, so Java waits in apt's cache.
debian() {
    copy base debian
    in_system debian '
        apt-get -qy install --no-install-recommends systemd systemd-sysv dbus
        apt-get -qy install --download-only openjdk-25-jre-headless
        : >/etc/machine-id'
}

# What production.md expects of the hosts and of the operator's machine.
server() {
    copy debian server
    in_system server '
        apt-get -qy install --no-install-recommends openjdk-25-jre-headless openssh-server cron sudo openssl nftables
        apt-get clean
        rm -rf /etc/apt/sources.list* /var/lib/apt/lists/*'
}

docker() {
    copy base docker
    in_system docker '
        apt-get -qy install --no-install-recommends docker.io docker-cli docker-compose docker-buildx iptables \
            catatonit tini
        apt-get clean'
}

# The version in the Dockerfile's builder image.
maven() {
    "$root/.ci/maven" maven
}

# arm64/java is a JAVA_HOME that runs Debian's Java for ARM64 in QEMU. Nothing is registered with the kernel.
arm64() {
    copy base arm64
    in_system arm64 '
        dpkg --add-architecture arm64
        apt-get -q update
        apt-get -q download qemu-user
        dpkg-deb -x qemu-user_*.deb qemu
        apt-get -q download openjdk-25-jre-headless:arm64 libc6:arm64 libstdc++6:arm64 libgcc-s1:arm64 zlib1g:arm64
        for package in *_arm64.deb; do dpkg-deb -x $package guest; done
        rm ./*.deb'
    cd arm64
    ln -s usr/lib guest/lib
    find guest -type l -lname '/etc/*' -printf '%l %p\n' | while read -r target link; do
        ln -sfr "guest$target" "$link"
    done
    install -D -t java guest/usr/lib/jvm/java-25-openjdk-arm64/release
    install -D /dev/stdin java/bin/java <<'END'
#!/bin/sh
system=$(dirname "$0")/../..
exec "$system/qemu/usr/bin/qemu-aarch64" -cpu cortex-a72 -L "$system/guest" \
    "$system/guest/usr/lib/jvm/java-25-openjdk-arm64/bin/java" "$@"
END
    cd ..
}

# The Debian package of the newest release, from the Git history.
released() {
    git clone -q --shared --no-checkout "$root" released/clone
    git -C released/clone checkout -q f15fdc110
    (cd released/clone && mvn -q -B -DskipTests -pl packaging -am package)
    mv released/clone/packaging/target/coterie_*_all.deb released
    rm -rf released/clone
}

require "$2"
