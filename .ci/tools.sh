# Sourced by .ci/run: installs the tools that the tests need and this Debian machine lacks.

update() {
    if [[ -z "${apt_updated:-}" ]]; then
        apt-get -q update
        apt_updated=yes
    fi
}

install() {
    update
    DEBIAN_FRONTEND=noninteractive apt-get -q -y install --no-install-recommends "$@"
}

install_from_conda_forge() {
    command -v micromamba >/dev/null || {
        echo "Install $*, or micromamba, with which this script installs them." >&2
        exit 1
    }
    conda_forge=$(mktemp -d -p "$work")/env
    micromamba create -q -y -p "$conda_forge" -c conda-forge "$@"
    PATH=$conda_forge/bin:$PATH
}

# A test runs the manual's commands.
command -v curl >/dev/null || install curl
# A test of the LMDB engine compiles a small library that intercepts its sync calls.
command -v gcc >/dev/null || install gcc libc6-dev
# If Debian has no such package, the launcher says how to install a JDK.
./coterie --java-home >/dev/null 2>&1 || install openjdk-25-jdk-headless || true
JAVA_HOME=$(./coterie --java-home)
export JAVA_HOME
if [[ $(mvn -B --version 2>/dev/null) != *'Apache Maven 3.1'[0-9].* ]]; then
    .ci/maven "$work/maven"
    PATH=$work/maven/bin:$PATH
fi
# This part of the long tier has its other tools in the Debian systems that it creates.
if [[ ${1:-} == hosts ]]; then
    command -v mmdebstrap >/dev/null && command -v ip >/dev/null && command -v pgrep >/dev/null ||
        install mmdebstrap debian-archive-keyring iproute2 procps
    return
fi
# This part builds its checker with Go, which downloads the Porcupine module.
if [[ ${1:-} == porcupine ]]; then
    command -v go >/dev/null && command -v python3 >/dev/null || install golang-go python3
    return
fi
# The console is tested in a real browser; its types, format and accessibility are checked by tools from npm.
command -v chromium >/dev/null && command -v chromedriver >/dev/null || install chromium chromium-driver fonts-dejavu-core
# Debian's Node.js is too old.
if ! node -e 'process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)' 2>/dev/null; then
    install_from_conda_forge 'nodejs>=26'
fi
# A test checks the Debian unit.
command -v systemd-analyze >/dev/null || install systemd
# A test restores a data directory with it.
command -v rsync >/dev/null || install rsync
# A test runs the manual's Python example.
command -v python3 >/dev/null || install python3
# The DynamoDB API is tested with Debian's boto3 and AWS CLI.
/usr/bin/python3 -c 'import boto3' 2>/dev/null && [[ -x /usr/bin/aws ]] || install python3-boto3 awscli
# The Python client is built, checked and tested with Debian's packages.
/usr/bin/python3 -I -c 'import setuptools, aiohttp, anyio, black, build, flake8, mypy, pip, pytest, wheel' 2>/dev/null ||
    install black flake8 mypy python3-{aiohttp,anyio,build,pip,pytest,setuptools,wheel}
# The alert rules are checked by promtool. Its package would also start a server, so it is only unpacked.
if ! command -v promtool >/dev/null; then
    update
    tools=$(mktemp -d -p "$work")
    (cd "$tools" && apt-get -q download prometheus && dpkg-deb -x prometheus_*.deb .)
    PATH=$PATH:$tools/usr/bin
fi
# Tests start nginx and HAProxy on loopback. Installing their packages would start services, so they are only unpacked,
# with the dependencies that this machine lacks.
if ! command -v nginx >/dev/null || ! command -v haproxy >/dev/null; then
    update
    proxies=$(mktemp -d -p "$work")
    (
        cd "$proxies"
        apt-get -s install --reinstall --no-install-recommends nginx-light nginx haproxy |
            awk '$1 == "Inst" { print $2 }' | xargs apt-get -q download
        for package in *.deb; do dpkg-deb -x "$package" root; done
        mkdir bin
        libraries=$(find "$proxies/root" -type d -name '*-linux-gnu*' -printf '%p:')
        for program in nginx haproxy; do
            printf '#!/bin/sh\nLD_LIBRARY_PATH=%s exec %s "$@"\n' "${libraries%:}" \
                "$proxies/root/usr/sbin/$program" >"bin/$program"
            chmod +x "bin/$program"
        done
    )
    PATH=$PATH:$proxies/bin
fi
# Debian packages neither SeaweedFS, with which backups in S3 are tested, nor the linter of the workflows.
command -v weed >/dev/null && command -v actionlint >/dev/null || install_from_conda_forge seaweedfs actionlint
# The Python client is tested on the oldest Python that it supports, and on the newest. Debian's Python is preferred as
# the oldest, because its aiohttp is old too.
if command -v micromamba >/dev/null; then
    runtimes=$(mktemp -d -p "$work")
    python_version=$(sed -n 's/^requires-python = ">=\(.*\)"/\1/p' clients/python/pyproject.toml)
    oldest_python=/usr/bin/python3
    if [[ $("$oldest_python" --version) != "Python $python_version".* ]]; then
        micromamba create -q -y -p "$runtimes/python" -c conda-forge "python=$python_version" aiohttp anyio
        oldest_python=$runtimes/python/bin/python
    fi
    micromamba create -q -y -p "$runtimes/newest" -c conda-forge python
    # In one step, the solver would prefer the newest aiohttp to the newest Python.
    micromamba install -q -y -p "$runtimes/newest" -c conda-forge aiohttp anyio pytest
    export TEST_PYTHONS=$oldest_python:$runtimes/newest/bin/python
    echo "The newest Python is $("$runtimes/newest/bin/python" -V)."
else
    echo 'Without micromamba, the Python client is tested only on the installed Python.' >&2
fi
# Only this part of the long tier needs these, and Kubernetes is large.
if [[ ${1:-} == deployment ]]; then
    command -v lintian >/dev/null || install lintian
    command -v kube-apiserver >/dev/null || install_from_conda_forge kubernetes-server kubernetes-client etcd
fi

(cd .ci/console && npm ci --no-audit --no-fund)
# Tests that run at the same time would each install these.
(cd clients/typescript && npm ci --no-audit --no-fund)
(cd .ci/dynalite && npm ci --no-audit --no-fund --ignore-scripts)
(cd samples/express-session && npm ci --no-audit --no-fund --ignore-scripts)
