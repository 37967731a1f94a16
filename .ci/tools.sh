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

command -v mvn >/dev/null || install maven
# A test runs the manual's commands.
command -v curl >/dev/null || install curl
# A test of the LMDB engine compiles a small library that intercepts its sync calls.
command -v gcc >/dev/null || install gcc libc6-dev
# If Debian has no such package, the launcher says how to install a JDK.
./coterie --java-home >/dev/null 2>&1 || install openjdk-25-jdk-headless || true
jdk=$(./coterie --java-home)
# Maven searches fewer directories than the launcher.
export JAVA25_HOME=$jdk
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
command -v npm >/dev/null || install npm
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
if ! command -v weed >/dev/null || ! command -v actionlint >/dev/null; then
    command -v micromamba >/dev/null || {
        echo 'Install SeaweedFS (weed) and actionlint, or micromamba, with which this script installs them.' >&2
        exit 1
    }
    conda_forge=$(mktemp -d -p "$work")/env
    micromamba create -q -y -p "$conda_forge" -c conda-forge seaweedfs actionlint
    PATH=$PATH:$conda_forge/bin
fi
# The clients are tested on the oldest runtimes that they support, and on the newest. Debian's Python is preferred as
# the oldest, because its aiohttp is old too.
if command -v micromamba >/dev/null; then
    runtimes=$(mktemp -d -p "$work")
    python_version=$(sed -n 's/^requires-python = ">=\(.*\)"/\1/p' clients/python/pyproject.toml)
    node_version=$(sed -n 's/.*"node": ">=\(.*\)".*/\1/p' clients/typescript/package.json)
    oldest_python=/usr/bin/python3
    oldest_node=$(command -v node)
    if [[ $("$oldest_python" --version) != "Python $python_version".* ]]; then
        micromamba create -q -y -p "$runtimes/python" -c conda-forge "python=$python_version" aiohttp anyio
        oldest_python=$runtimes/python/bin/python
    fi
    if [[ $("$oldest_node" --version) != "v$node_version".* ]]; then
        micromamba create -q -y -p "$runtimes/node" -c conda-forge "nodejs=$node_version"
        oldest_node=$runtimes/node/bin/node
    fi
    micromamba create -q -y -p "$runtimes/newest" -c conda-forge python nodejs
    # In one step, the solver would prefer the newest aiohttp to the newest Python.
    micromamba install -q -y -p "$runtimes/newest" -c conda-forge aiohttp anyio pytest
    export TEST_PYTHONS=$oldest_python:$runtimes/newest/bin/python
    export TEST_NODE_RUNTIMES=$oldest_node:$runtimes/newest/bin/node
    echo "The newest runtimes are $("$runtimes/newest/bin/python" -V) and Node.js $("$runtimes/newest/bin/node" -v)."
else
    echo 'Without micromamba, the clients are tested only on the installed Python and Node.js.' >&2
fi
# Only this part of the long tier needs these, and Kubernetes is large.
if [[ ${1:-} == deployment ]]; then
    command -v lintian >/dev/null || install lintian
    if ! command -v kube-apiserver >/dev/null; then
        kubernetes=$(mktemp -d -p "$work")/env
        micromamba create -q -y -p "$kubernetes" -c conda-forge kubernetes-server kubernetes-client etcd
        PATH=$kubernetes/bin:$PATH
    fi
fi

(cd .ci/console && npm ci --no-audit --no-fund)
(cd .ci/dynalite && npm ci --no-audit --no-fund --ignore-scripts)
(cd samples/express-session && npm ci --no-audit --no-fund --ignore-scripts)
