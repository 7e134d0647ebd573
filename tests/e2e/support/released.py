"""The data that released versions stored: one archive in tests/released for each version."""

import shutil
import tarfile
import tempfile

from ordem import ROOT

# The top folder of each archive.
ARCHIVES = {
    "c1e9455": "v1",
    "f08eb71": "v2",
    "ec6f835": "v3",
    "7847ec2f": "v4",
    "40c9d556": "v5",
    "09e4f49c": "v6",
    "be6cc1bf": "v7",
}

# The servers of later releases stored the formats of the last of these.
WITH_SERVERS = ["c1e9455", "f08eb71", "ec6f835", "7847ec2f", "40c9d556"]


def unpack(part, folder, commit):
    """Copies the data of one part into that folder."""
    with tempfile.TemporaryDirectory() as all_data:
        with tarfile.open(f"{ROOT}/tests/released/data-{commit}.tar.xz") as archive:
            archive.extractall(all_data)
        shutil.copytree(f"{all_data}/{ARCHIVES[commit]}/{part}", folder, symlinks=True, dirs_exist_ok=True)
