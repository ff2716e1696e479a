"""A folder with an installation of this build, and a project that is built against it."""

import pathlib
import re
import subprocess
import tempfile
import unittest

from millrace_cluster import PROGRAM

BUILD = pathlib.Path(PROGRAM).parent


def must(*command, **options):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, **options)
    assert done.returncode == 0, f"{command}\n{done.stdout[-4000:]}{done.stderr[-4000:]}"
    return done.stdout


def configure(project, *options):
    """Unoptimised, with the compiler and sanitizers of this build."""
    same = re.findall(r"^CMAKE_(?:C|CXX)_(?:COMPILER|FLAGS):.*", (BUILD / "CMakeCache.txt").read_text(), re.M)
    must("cmake", "-GNinja", "-Bbuild", "-DCMAKE_BUILD_TYPE=Debug", "-DCMAKE_CXX_FLAGS_DEBUG=", *(f"-D{s}" for s in same), *options,
         cwd=project)


class Workspace(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.work = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="millrace-")))
        cls.project = cls.work / "my project"

    @classmethod
    def install(cls):
        must("cmake", "--install", BUILD, "--prefix", cls.work / "before")
        cls.prefix = (cls.work / "before").rename(cls.work / "prefix")  # an installation can be moved
