#!/usr/bin/env bash
# release.sh VERSION [COMMIT]: builds a commit, by default HEAD, as that version into target/release/VERSION.
# It builds in a temporary copy, and does not commit, tag, install or publish anything.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
umask 022

reject() {
    echo "$1" >&2
    exit 2
}

[[ $# == [12] && $1 != -* ]] || reject 'usage: packaging/release.sh VERSION [COMMIT]'
version=$1
destination=$PWD/target/release/$version

# Maven, dpkg, pip and npm all accept these forms, and sort a candidate before its release.
number='(0|[1-9][0-9]*)'
[[ $version =~ ^$number\.$number\.$number(-rc\.$number)?$ ]] ||
    reject "'$version' is not a version such as 1.2.3 or 1.2.3-rc.1"
commit=$(git rev-parse -q --verify "${2:-HEAD}^{commit}") || reject "'${2:-HEAD}' is not a commit"
[[ $# == 2 || -z $(git status --porcelain) ]] ||
    reject "uncommitted changes would be left out: commit them, or run packaging/release.sh $version HEAD"
if tagged=$(git rev-parse -q --verify "refs/tags/v$version^{commit}") && [[ $tagged != "$commit" ]]; then
    reject "v$version is the tag of $tagged, not of $commit"
fi
[[ ! -e $destination ]] || reject "$destination already exists: remove it first"

final=${version%-rc.*}
snapshot=$(git show "$commit:pom.xml" | awk -F '[<>]' '$2 == "version" && !seen++ { print $3 }')
[[ $snapshot == "$final-SNAPSHOT" ]] || reject "pom.xml has version $snapshot, but $version needs $final-SNAPSHOT"
notes=$(git show "$commit:CHANGELOG.md" | awk -v version="$final" '/^## / { inside = $2 == version } inside')
[[ -n $notes ]] || reject "CHANGELOG.md has no section for $final"
[[ $version != "$final" || ${notes%%$'\n'*} == "## $final ("????-??-??")" ]] ||
    reject "CHANGELOG.md needs the heading '## $final (YYYY-MM-DD)'; without it, build a candidate such as $final-rc.1"

source .ci/long.sh
unfit=$(unfit_parts "$commit")
if [[ -n $unfit ]]; then
    echo "$unfit" >&2
    [[ ${ALLOW_UNTESTED:-} == yes ]] ||
        reject "run these long tests and commit $results, or set ALLOW_UNTESTED=yes to release without them"
fi

# bundle-runtime.sh would reject the JDK only after the build.
./coterie --check-java || [[ ${ALLOW_UNPATCHED_JAVA:-} == yes ]] ||
    reject 'to bundle this runtime anyway, set ALLOW_UNPATCHED_JAVA=yes'
for program in mvn npm python3 shasum; do
    command -v "$program" >/dev/null || reject "$program is needed, and is not on the PATH"
done
JAVA_HOME=$(./coterie --java-home)
SOURCE_DATE_EPOCH=$(git show -s --no-show-signature --format=%ct "$commit")
export JAVA_HOME SOURCE_DATE_EPOCH

work=$(mktemp -d)
trap 'rm -rf "$work" "$destination.partial"' EXIT
out=$work/release
name=coterie-$version
create_tar=$PWD/packaging/create-tar.sh

export_sources() {
    mkdir "$out" "$work/sources"
    git archive "$commit" | tar -xf - -C "$work/sources"
    cd "$work/sources"
    find . \( -name pom.xml -o -name '*.md' -o -name 'package*.json' \) ! -name CHANGELOG.md \
        -exec perl -pi -e "s/\\Q$snapshot\\E/$version/g" {} +
    perl -pi -e "s/\\Q$final.dev0\\E/$version/" clients/python/pyproject.toml
}

build_java() {
    mvn -B -Prelease -DskipTests -Dmaven.install.skip -pl packaging,clients/junit -am deploy \
        "-Dproject.build.outputTimestamp=$SOURCE_DATE_EPOCH" "-DaltDeploymentRepository=release::file://$work/deployed"
    cp "packaging/target/$name.tar.gz" "packaging/target/coterie_${version}_all.deb" "$out"
    cp packaging/target/bom.json "$out/$name.cdx.json"
    packaging/bundle-runtime.sh "$out/$name.tar.gz" "$out"

    # The other modules have no public API. The first of these is the parent POM.
    mkdir -p "$work/coterie-maven/io/coterie"
    mv "$work"/deployed/io/coterie/coterie{,-client,-junit} "$work/coterie-maven/io/coterie"
    "$create_tar" "$out/$name-maven.tar.gz" -C "$work" coterie-maven
}

# Uses the finished files as their users would.
check() {
    tar -xzf "$out/$name.tar.gz" -C "$work"
    "$work/$name/coterie" --version | grep -F "$version" | grep -v SNAPSHOT ||
        reject "$name.tar.gz does not report version $version"

    mv samples/shopping-cart "$work/cart"
    cd "$work/cart"
    tar -xzf "$out/$name-maven.tar.gz"
    ls coterie-maven/io/coterie/coterie-{client,junit}/"$version"/*-{sources,javadoc}.jar
    # shellcheck disable=SC2016 # Maven expands it.
    REPOSITORY='<repository><id>coterie</id><url>${project.baseUri}coterie-maven</url></repository>' \
        perl -pi -e 's|(?=</project>)|<repositories>$ENV{REPOSITORY}</repositories>|' pom.xml
    # In the usual local repository, an installed jar could hide one that the release lacks.
    mvn -B -ntp "-Dmaven.repo.local=$work/empty" test
}

export_sources
clients/build "$out" "$version"
build_java
check

cd "$out"
printf '%s\n\nVersion %s is built from commit %s.\n' "$notes" "$version" "$commit" >NOTES.md
shasum -a 256 -- * >"$work/SHA256SUMS"
mv "$work/SHA256SUMS" .
# A move between file systems can fail halfway.
mkdir -p "${destination%/*}"
rm -rf "$destination.partial"
mv "$out" "$destination.partial"
mv "$destination.partial" "$destination"
printf '%s\n' "$destination"/*
