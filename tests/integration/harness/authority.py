"""A certificate authority for the cases that need certificates which certs/make-certs does not make."""

import functools
import time
from pathlib import Path
from typing import NamedTuple

from harness.certs import good, openssl
from harness.workspace import new_folder

P256 = ("EC", "ec_paramgen_curve:P-256")
HOSTS = "DNS:localhost,IP:127.0.0.1"


class Pair(NamedTuple):
    """A certificate and its key, as PEM."""

    cert: str
    key: str

    def install(self, certs, who="server"):
        Path(certs.key(who)).write_text(self.key)
        Path(certs.cert(who)).write_text(self.cert)


def time_from_now(seconds):
    return time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + seconds))


class Authority:
    def __init__(self, pair, chain=""):
        """`chain` is appended to each certificate that it issues."""
        self.pair, self.chain = pair, chain

    @classmethod
    def of(cls, certs=None):
        """The CA of a set of certificates, by default of the good one."""
        certs = certs or good()
        return cls(Pair(Path(certs.cert("ca")).read_text(), Path(certs.key("ca")).read_text()))

    def issue(self, role="node", hosts=HOSTS, uses="serverAuth,clientAuth", **options):
        """For the options, see sign()."""
        return self.sign(f"/OU={role}/CN=issued", f"subjectAltName={hosts}\nextendedKeyUsage={uses}", **options)

    def intermediate(self, name="intermediate", is_sent=True, **options):
        """A CA below this one. `is_sent`: whether the certificates that it issues come with its own."""
        pair = self.sign(f"/CN={name}", "basicConstraints=critical,CA:TRUE\nkeyUsage=keyCertSign", **options)
        return Authority(pair, pair.cert if is_sent else "")

    def sign(self, subject, extensions, starts_in=-3600, ends_in=90 * 86400, key_type=P256):
        """The times are in seconds from now."""
        folder = new_folder("issued")
        settings = (
            f"[ca]\ndefault_ca=d\n[d]\ndatabase={folder}/index\nrand_serial=yes\nnew_certs_dir={folder}\npolicy=p\n"
            f"[p]\norganizationalUnitName=optional\ncommonName=supplied\n[e]\n{extensions}\n"
        )
        for name, text in {"index": "", "ca.cnf": settings, "ca.crt": self.pair.cert, "ca.key": self.pair.key}.items():
            (folder / name).write_text(text)
        algorithm, parameter = key_type
        openssl("req", "-new", "-newkey", algorithm, "-pkeyopt", parameter, "-nodes", "-keyout", folder / "key", "-subj", subject, "-out", folder / "csr")
        openssl("ca", "-batch", "-notext", "-config", folder / "ca.cnf", "-cert", folder / "ca.crt", "-keyfile", folder / "ca.key", "-md", "sha256",
                "-extensions", "e", "-startdate", time_from_now(starts_in), "-enddate", time_from_now(ends_in),
                "-in", folder / "csr", "-out", folder / "crt")  # fmt: skip
        return Pair((folder / "crt").read_text() + self.chain, (folder / "key").read_text())


@functools.cache
def second_root():
    """Unlike the CA of certs/make-certs, it allows intermediate CAs."""
    folder = new_folder("root")
    openssl("req", "-x509", "-newkey", P256[0], "-pkeyopt", P256[1], "-nodes", "-keyout", folder / "key", "-subj", "/CN=second root", "-days", "900",
            "-out", folder / "crt")  # fmt: skip
    return Authority(Pair((folder / "crt").read_text(), (folder / "key").read_text()))
