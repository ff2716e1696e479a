"""OpenSSH and vsftpd on loopback, and the other system's view of their files.

    with SftpServer() as server:
        settings, secrets = server.settings(), server.secrets()
        server.put("in/orders.csv", b"...")
        server.names("out")

Installing these packages would start a service on every interface, so they are only unpacked, into build/file-servers.
The servers need neither root nor an account of their own. Started by root, they run as `nobody`.
"""

import contextlib
import fcntl
import os
import pathlib
import re
import select
import shutil
import socket
import subprocess
import tempfile
import threading
from collections.abc import Callable, Iterable
from typing import Self

from millrace_cluster import ROOT, eventually, free_port

PACKAGES = ("openssh-server", "vsftpd", "libnss-wrapper")  # the last gives sshd a user with a password
UNPACKED = ROOT / "build/file-servers"
NOBODY = 65534
PASSWORD = "file-server-password"


def output_of(*command: object, cwd: str | None = None) -> str:
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, cwd=cwd, check=False)
    assert done.returncode == 0, f"{command[0]} failed: {done.stderr}"
    return done.stdout


def is_installed(package: str) -> bool:
    asked = subprocess.run(["dpkg-query", "-W", "-f", "${db:Status-Status}", package], capture_output=True, text=True, check=False)
    return asked.stdout.startswith("installed")


def unpacked() -> pathlib.Path:
    """The servers, with the libraries that this machine lacks. The first call downloads them."""
    UNPACKED.parent.mkdir(exist_ok=True)
    with open(f"{UNPACKED}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not UNPACKED.is_dir():
            with tempfile.TemporaryDirectory(dir=UNPACKED.parent) as work:
                libraries = set(re.findall(r"Depends: (lib\S+)", output_of("env", "LC_ALL=C", "apt-cache", "depends", *PACKAGES)))
                output_of("apt-get", "-qq", "download", *PACKAGES, *(name for name in libraries if not is_installed(name)), cwd=work)
                for package in pathlib.Path(work).glob("*.deb"):
                    output_of("dpkg-deb", "--extract", package, f"{work}/root")
                os.rename(f"{work}/root", UNPACKED)
    return UNPACKED


class Relay:
    """Forwards connections to a server. It drops one in place of a response for which `cuts` is true."""

    def __init__(self, target: int) -> None:
        self.target, self.port, self.connections = target, free_port(), 0
        self.cuts: Callable[[], bool] = lambda: False
        self.listener = socket.create_server(("127.0.0.1", self.port))
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                client = self.listener.accept()[0]
                self.connections += 1
                threading.Thread(target=self.forward, args=(client,), daemon=True).start()

    def forward(self, client: socket.socket) -> None:
        with contextlib.suppress(OSError), client, socket.create_connection(("127.0.0.1", self.target)) as server:
            for end in (client, server):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                for source in select.select([client, server], [], [])[0]:
                    data = source.recv(1 << 16)
                    if not data or (source is server and self.cuts()):
                        return
                    (client if source is server else server).sendall(data)

    def close(self) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()


class FileServer:
    """The user's home folder is `home`, and has the folders `in` and `out`. `refuses` takes "mkdir", "rename" and "delete"."""

    connector = ""

    def __init__(self, refuses: Iterable[str] = ()) -> None:
        self.refuses = tuple(refuses)
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="millrace-files-"))
        self.home, self.programs, self.log = self.directory / "home", self.directory / "programs", self.directory / "log"
        self.uid, self.gid = (NOBODY, NOBODY) if os.getuid() == 0 else (os.getuid(), os.getgid())
        self.server_port = free_port()
        self.relay = Relay(self.server_port)
        self.process: subprocess.Popen[bytes] | None = None

    def prepare(self) -> list[object]:
        """Write the configuration, and return the command."""
        raise NotImplementedError

    def settings(self) -> dict[str, str]:
        """Those of the connection, apart from its secrets."""
        return {"host": "127.0.0.1", "port": str(self.relay.port)}

    def secrets(self) -> dict[str, str]:
        """The value of each secret setting."""
        return {"password": PASSWORD}

    def start(self) -> Self:
        shutil.copytree(unpacked(), self.programs, symlinks=True, ignore=shutil.ignore_patterns("share"))  # `nobody` may not see build/
        self.make_folder("in")
        self.make_folder("out")
        command = self.prepare()
        for path in (self.directory, *self.directory.iterdir()):
            os.chown(path, self.uid, self.gid)
        user = ["--reuid", self.uid, "--regid", self.gid, "--clear-groups"] if os.getuid() == 0 else []
        libraries = ":".join(str(path) for pattern in ("usr/lib/*-linux-*", "lib/*-linux-*") for path in self.programs.glob(pattern))
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(list(map(str, ["setpriv", *user, "--pdeathsig", "KILL", *command])), stdin=subprocess.DEVNULL,
                                            stdout=log, stderr=log, env={"PATH": os.environ["PATH"], "LD_LIBRARY_PATH": libraries})
        eventually("the server listens", self.listens)
        return self

    def listens(self) -> bool:
        assert self.process and self.process.poll() is None, self.log.read_text()
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.server_port)) == 0

    def close(self) -> None:
        self.relay.cuts = lambda: True
        self.relay.close()
        if self.process:
            self.process.kill()
            self.process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.close()

    def make_folder(self, path: str) -> None:
        folder = self.home / path
        folder.mkdir(parents=True, exist_ok=True)
        for made in (folder, *folder.parents):
            if made.is_relative_to(self.home):
                os.chown(made, self.uid, self.gid)

    def put(self, path: str, content: bytes) -> None:
        """The file appears in one piece."""
        with tempfile.NamedTemporaryFile(dir=self.directory, delete=False) as file:
            file.write(content)
        os.chmod(file.name, 0o644)
        os.chown(file.name, self.uid, self.gid)
        os.rename(file.name, self.home / path)

    def names(self, folder: str) -> list[str]:
        """The files of a folder, sorted. A missing folder has none."""
        return sorted(path.name for path in (self.home / folder).glob("*") if path.is_file())

    def read(self, path: str) -> bytes:
        return (self.home / path).read_bytes()

    def take(self, path: str) -> bytes:
        content = self.read(path)
        (self.home / path).unlink()
        return content

    def lose_response(self, when: Callable[[], object], stay_away: bool = False) -> threading.Event:
        """Drop the first response after `when` has become true, such as that to a rename once its file is there.

        With `stay_away`, the server is then unreachable until `come_back`. The event is set at the first loss."""
        lost = threading.Event()

        def cuts() -> bool:
            if lost.is_set():
                return stay_away
            if when():
                lost.set()
            return lost.is_set()

        self.relay.cuts = cuts
        return lost

    def come_back(self) -> None:
        self.relay.cuts = lambda: False


class LocalFolders(FileServer):
    """No server: the same view of folders that the connector `file` uses directly."""

    connector = "file"

    def settings(self) -> dict[str, str]:
        return {}

    def secrets(self) -> dict[str, str]:
        return {}

    def start(self) -> Self:
        self.make_folder("in")
        self.make_folder("out")
        return self


class SftpServer(FileServer):
    """The user `millrace` may log on with a password or an Ed25519 key; `secrets` has the key unless `by_password`."""

    connector = "sftp"

    def __init__(self, refuses: Iterable[str] = (), by_password: bool = False, passphrase: str = "") -> None:
        super().__init__(refuses)
        self.by_password, self.passphrase = by_password, passphrase
        for name, phrase in (("host_key", ""), ("user_key", passphrase)):
            output_of("ssh-keygen", "-q", "-t", "ed25519", "-a", 1, "-N", phrase, "-f", self.directory / name)
        self.host_key = output_of("ssh-keygen", "-l", "-f", self.directory / "host_key.pub").split()[1]

    def settings(self) -> dict[str, str]:
        return super().settings() | {"username": "millrace", "host_key": self.host_key}

    def secrets(self) -> dict[str, str]:
        if self.by_password:
            return super().secrets()
        passphrase = {"private_key_password": self.passphrase} if self.passphrase else {}
        return {"private_key": (self.directory / "user_key").read_text()} | passphrase

    def prepare(self) -> list[object]:
        denied = ",".join({"mkdir": "mkdir", "rename": "rename,posix-rename", "delete": "remove"}[name] for name in self.refuses)
        lines = [f"ListenAddress 127.0.0.1:{self.server_port}", f"HostKey {self.directory}/host_key", "PidFile none", "StrictModes no",
                 f"AuthorizedKeysFile {self.directory}/user_key.pub", "UsePAM no", "KbdInteractiveAuthentication no",
                 "DisableForwarding yes", "Subsystem sftp internal-sftp",
                 "ForceCommand internal-sftp" + (f" -P {denied}" if denied else "")]
        for option, helper in (("SshdSessionPath", "sshd-session"), ("SshdAuthPath", "sshd-auth")):  # since OpenSSH 9.8 and 10.0
            lines += [f"{option} {path}" for path in self.programs.glob(f"usr/lib/openssh/{helper}")]
        if list(self.programs.glob("usr/lib/openssh/sshd-session")):
            lines.append("PerSourcePenalties no")  # tests fail to log on, and drop connections
        (self.directory / "sshd_config").write_text("\n".join(lines) + "\n")
        hashed = output_of("openssl", "passwd", "-6", PASSWORD).strip()
        (self.directory / "passwd").write_text(f"millrace:{hashed}:{self.uid}:{self.gid}::{self.home}:/bin/sh\n")
        (self.directory / "group").write_text(f"millrace:x:{self.gid}:\n")
        return ["env", "LD_PRELOAD=libnss_wrapper.so", f"NSS_WRAPPER_PASSWD={self.directory}/passwd",
                f"NSS_WRAPPER_GROUP={self.directory}/group",
                self.programs / "usr/sbin/sshd", "-D", "-e", "-f", self.directory / "sshd_config"]


class FtpServer(FileServer):
    """`tls` is "explicit", "implicit" or None. Without root, vsftpd has only the user `ftp`, but does check its password."""

    connector = "ftp"

    def __init__(self, tls: str | None = "explicit", refuses: Iterable[str] = ()) -> None:
        super().__init__(refuses)
        self.tls, self.certificate = tls, self.directory / "certificate.pem"

    def settings(self) -> dict[str, str]:
        security = {"tls_mode": self.tls, "ca_file": str(self.certificate)} if self.tls else {"tls": "false"}
        return super().settings() | {"username": "ftp"} | security

    def prepare(self) -> list[object]:
        (self.directory / "passwords").write_text(PASSWORD + "\n")
        options: dict[str, object] = {
            "listen_address": "127.0.0.1", "listen_port": self.server_port, "anon_root": self.home, "anon_umask": "022",
            "email_password_file": self.directory / "passwords", "ftp_username": "nobody", "max_per_ip": 0, "delay_failed_login": 0}
        options |= dict.fromkeys(("listen", "run_as_launching_user", "anonymous_enable", "secure_email_list_enable", "write_enable",
                                  "anon_upload_enable", "anon_mkdir_write_enable", "anon_other_write_enable"), "YES")
        options |= dict.fromkeys(("background", "seccomp_sandbox", "anon_world_readable_only", "port_enable"), "NO")
        if self.refuses:
            options["cmds_denied"] = ",".join({"mkdir": "MKD", "rename": "RNFR", "delete": "DELE"}[name] for name in self.refuses)
        if self.tls:
            output_of("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=files",
                      "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", self.directory / "key.pem", "-out", self.certificate)
            options |= dict.fromkeys(("ssl_enable", "allow_anon_ssl", "force_anon_logins_ssl", "force_anon_data_ssl"), "YES")
            options |= {"rsa_cert_file": self.certificate, "rsa_private_key_file": self.directory / "key.pem", "ssl_ciphers": "HIGH",
                        "implicit_ssl": "YES" if self.tls == "implicit" else "NO"}
        (self.directory / "vsftpd.conf").write_text("".join(f"{name}={value}\n" for name, value in options.items()))
        return [self.programs / "usr/sbin/vsftpd", self.directory / "vsftpd.conf"]
