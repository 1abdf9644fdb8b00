"""Names that only one node can resolve."""

import subprocess

import pytest

from . import CANNOT


def use_hosts(member, hosts):
    """The member looks up names only in this file."""
    if subprocess.run(["unshare", "-rm", "true"], check=False).returncode != 0:
        pytest.skip(f"{CANNOT} make a mount namespace")
    hosts.with_suffix(".conf").write_text("hosts: files\n")
    script = 'mount --bind $0 /etc/hosts && mount --bind $0.conf /etc/nsswitch.conf && exec "$@"'
    member.process.command[:0] = ["unshare", "-rm", "sh", "-c", script, str(hosts)]
