#!/bin/sh
# create-tar.sh ARCHIVE TAR-ARGUMENT...: creates a .tar.gz with either GNU or BSD tar.
# When root unpacks it, the files must not belong to whoever has the builder's user id.
set -eu
case $(tar --version) in
    bsdtar*) set -- --uid 0 --gid 0 --no-xattrs -czf "$@" ;;
    *) set -- --owner=0 --group=0 -czf "$@" ;;
esac
# macOS would add a "._" file for each file that has extended attributes.
export COPYFILE_DISABLE=1
exec tar --numeric-owner "$@"
