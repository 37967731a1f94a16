#!/bin/sh
# copy-linked-sources.sh BUILD_DIRECTORY: copies the Java sources that the manual links to into
# BUILD_DIRECTORY/linked-sources, with their paths in the repository, so that these links also work in the archive.
set -eu
destination=${1:?usage: copy-linked-sources.sh BUILD_DIRECTORY}/linked-sources
root=$(cd "$(dirname "$0")/.." && pwd -P)
rm -rf "$destination"
mkdir -p "$destination"

for page in "$root"/*.md "$root"/*/*.md "$root"/docs/*/*.md; do
    # Matches both [text](Name.java) and [text]: Name.java
    grep -oE '](\(|: )[[:alnum:]_./-]+\.java' "$page" | sed 's/^][(:] *//' | while read -r link; do
        # A dead link is for the tests to report, and must not fail a user's build.
        [ -f "${page%/*}/$link" ] || continue
        directory=$(cd "${page%/*}/$(dirname "$link")" && pwd -P)
        case $directory in
            "$root"/*/src/*)
                mkdir -p "$destination${directory#"$root"}"
                cp "${page%/*}/$link" "$destination${directory#"$root"}"
                ;;
        esac
    done
done
