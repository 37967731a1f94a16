#!/bin/sh
# bundle-runtime.sh ARCHIVE [DIRECTORY]: adds a Java runtime to a copy of coterie-VERSION.tar.gz, and prints the path of
# the copy. The runtime is linked from the launcher's JDK, so it runs on this operating system and architecture only.
set -eu
if [ $# -lt 1 ] || [ $# -gt 2 ] || [ ! -f "$1" ] || [ -f "${2:-}" ]; then
    echo "usage: $0 packaging/target/coterie-VERSION.tar.gz [DIRECTORY]" >&2
    exit 2
fi
destination=${2:-$(dirname "$1")/bundle}
launcher=$(dirname "$0")/../coterie
jdk=$("$launcher" --java-home)
if ! "$launcher" --check-java && [ "${ALLOW_UNPATCHED_JAVA:-}" != yes ]; then
    echo 'to bundle this runtime anyway, set ALLOW_UNPATCHED_JAVA=yes' >&2
    exit 2
fi

# All of Java SE, because libraries use parts of it by reflection. Values may be text in any charset.
modules=java.se,jdk.charsets,jdk.management,jdk.naming.dns,jdk.net,jdk.unsupported
# For diagnosing a node: jcmd, Flight Recorder and JMX.
modules=$modules,jdk.jcmd,jdk.jfr,jdk.management.agent

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
tar -xzf "$1" -C "$work"
name=$(ls "$work")
if [ ! -d "$work/$name/lib/node" ]; then
    echo "$1 is not a Coterie archive" >&2
    exit 2
fi
"$jdk/bin/jlink" --add-modules "$modules" --no-header-files --no-man-pages --output "$work/$name/runtime" >&2

bundle=$name-$(uname -sm | tr ' [:upper:]' '\055[:lower:]').tar.gz
"$(dirname "$0")/create-tar.sh" "$work/$bundle" -C "$work" "$name"
mkdir -p "$destination"
mv "$work/$bundle" "$destination"
printf '%s\n' "$destination/$bundle"
