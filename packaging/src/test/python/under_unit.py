"""under_unit.py UNIT COMMAND...: runs a command under a unit's system call filter, without a running systemd."""

import ctypes
import errno
import os
import re
import subprocess
import sys
from pathlib import Path

SCMP_ACT_ERRNO = 0x00050000
SCMP_ACT_ALLOW = 0x7FFF0000

unit = Path(sys.argv[1]).read_text()
groups = subprocess.run(["systemd-analyze", "syscall-filter"], capture_output=True, text=True, check=True).stdout


def setting(name):
    return " ".join(re.findall(rf"^{name}=(.*)", unit, re.M)).split()


def system_calls(names):
    for name in names:
        assert not name.startswith("~"), "deny lists are not supported"
        if name.startswith("@"):
            members = re.search(rf"^{name}\n((?: .*\n)+)", groups, re.M)[1]
            yield from system_calls(re.sub("#.*", "", members).split())
        else:
            yield name


seccomp = ctypes.CDLL("libseccomp.so.2")
seccomp.seccomp_init.restype = ctypes.c_void_p
error = getattr(errno, setting("SystemCallErrorNumber")[-1])
context = ctypes.c_void_p(seccomp.seccomp_init(SCMP_ACT_ERRNO | error))
for call in system_calls(["@default", *setting("SystemCallFilter")]):
    # This fails for the calls of other architectures, which systemd also ignores.
    seccomp.seccomp_rule_add(context, SCMP_ACT_ALLOW, seccomp.seccomp_syscall_resolve_name(call.encode()), 0)
if seccomp.seccomp_load(context) != 0:
    sys.exit("the filter could not be loaded")
os.execvp(sys.argv[2], sys.argv[2:])
