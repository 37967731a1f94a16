#!/bin/bash
# box.sh ROOT CONTROLLERS COMMAND...: boots the system in ROOT with COMMAND as process 1, and prints that process's id.
# At the end of standard input, it kills all processes of the system, so that none can outlive a test.
#
# The system has its own process, mount, network, IPC, UTS and cgroup namespaces, and is named after ROOT. Its network
# has no route outside. It cannot write to /sys or to the kernel's global settings. Its control groups lie below the
# caller's, whose limits therefore still apply. CONTROLLERS are those that it needs, if the machine has cgroup v1.
set -euo pipefail
root=$1

# Runs as process 1 of the new namespaces.
init() {
    local name host=${1##*/}
    set -e
    mount --bind "$1" "$1"
    cd "$1"
    mount -t proc proc proc
    mount --bind proc/sys proc/sys
    mount --bind proc/sys/net proc/sys/net
    mount -o remount,bind,ro proc/sys
    mount -t sysfs -o ro sysfs sys
    if [[ -z $2 ]]; then mount -t cgroup2 cgroup2 sys/fs/cgroup; else mount -t tmpfs tmpfs sys/fs/cgroup; fi
    for name in $2; do mount --mkdir -t cgroup -o "$name" cgroup "sys/fs/cgroup/$name"; done
    mount -t tmpfs -o mode=755 tmpfs dev
    cp -a /dev/{null,zero,full,random,urandom,tty} dev
    ln -s pts/ptmx /proc/self/fd dev
    ln -s fd/0 dev/stdin
    ln -s fd/1 dev/stdout
    ln -s fd/2 dev/stderr
    mount --mkdir -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
    mount --mkdir -t tmpfs tmpfs dev/shm
    mount -t tmpfs -o mode=755 tmpfs run
    ip link set lo up
    hostname "$host"
    echo "$host" >etc/hostname
    printf '127.0.0.1 localhost\n127.0.1.1 %s\n' "$host" >etc/hosts
    echo 'nameserver 127.0.0.1' >etc/resolv.conf
    mkdir -p .old
    pivot_root . .old
    cd /
    hash -r
    umount -l /.old
    mount --make-rshared /
    exec env -i container=coterie-box PATH=/usr/sbin:/usr/bin HOME=/root \
        setpriv --bounding-set=-sys_module,-sys_time,-sys_rawio,-syslog,-wake_alarm,-audit_control,-audit_read "${@:3}"
}

# Takes a hierarchy's line in /proc/self/cgroup, and where it is mounted.
add_group() {
    local group=$2/${1#*:*:}/coterie-box-$$
    mkdir "$group"
    groups+=("$group")
    # A new cpuset admits no process until it has these.
    [[ $1 != *:cpuset:* ]] || for file in cpuset.{cpus,mems}; do cat "$group/../$file" >"$group/$file"; done
}

stop() {
    # The end of process 1 ends all others.
    [[ -z ${first:-} ]] || kill -9 "$first" || true
    wait
    for group in "${groups[@]}"; do find "$group" -depth -type d -delete; done
}

groups=()
trap stop EXIT
hierarchies=$(grep -E "[:,](${2// /|})[,:]" /proc/self/cgroup | grep -v ^0: || true)
for line in $hierarchies; do
    add_group "$line" "$(findmnt -nfo TARGET -t cgroup -O "$(cut -d: -f2 <<<"$line")")"
done
[[ -n $hierarchies ]] || add_group "$(grep ^0: /proc/self/cgroup)" "$(findmnt -nfo TARGET -t cgroup2)"

(
    for group in "${groups[@]}"; do echo $BASHPID >"$group/cgroup.procs"; done
    exec unshare --pid --fork --kill-child --mount --net --uts --ipc --cgroup \
        bash -c "$(declare -f init); init \"\$@\"" init "$root" "$(cut -d: -f2 <<<"$hierarchies")" "${@:3}"
) </dev/null >&2 &
until first=$(pgrep -P $!) && grep -qzx container=coterie-box "/proc/$first/environ"; do
    kill -0 $!
    sleep 0.1
done
echo "$first"
cat >/dev/null
