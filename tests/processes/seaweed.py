"""Runs SeaweedFS as an S3 store on the loopback interface."""

import json
import os
import subprocess
from pathlib import Path

from bulletin.storage.blobs.s3_address import S3Address
from bulletin.storage.blobs.s3_bucket import Bucket
from tests.equipment.torture.cluster import free_base_port
from tests.equipment.torture.waiting import until
from tests.support.fake_s3 import BUCKET, CREDENTIALS
from tests.support.optional import SEAWEEDFS

_HOST = "127.0.0.1"


class Seaweed:
    """One ``weed server`` with a bucket. The test credentials must be in the environment."""

    def __init__(self, folder: Path) -> None:
        program = SEAWEEDFS.path
        self._folder, base = folder, free_base_port()
        folder.mkdir()
        key = dict(zip(("accessKey", "secretKey"), CREDENTIALS.values(), strict=True))
        identity = {"name": "test", "credentials": [key], "actions": ["Admin", "Read", "Write", "List"]}
        (folder / "s3.json").write_text(json.dumps({"identities": [identity]}))
        ports = (
            f"{part}.port{kind}" for part in ("s3", "master", "volume", "filer") for kind in ("", ".grpc")
        )
        self._command = [
            *(
                program,
                "server",
                f"-dir={folder}",
                f"-ip={_HOST}",
                f"-ip.bind={_HOST}",
                f"-s3.ip.bind={_HOST}",
            ),
            *(
                "-master.telemetry=false",
                "-master.volumeSizeLimitMB=64",
                "-volume.max=0",
                "-s3.port.iceberg=0",
            ),
            *("-s3", f"-s3.config={folder}/s3.json", f"-s3.localSocket={folder}/s3.sock"),
            f"-filer.localSocket={folder}/filer.sock",
            *(f"-{name}={base + offset}" for offset, name in enumerate(ports)),
        ]
        self.address = S3Address(BUCKET, endpoint=f"http://{_HOST}:{base}")
        self.bucket = Bucket(self.address)

    def start(self) -> None:
        with (self._folder / "log").open("ab") as log:
            self.process = subprocess.Popen(self._command, stdout=log, stderr=log, cwd=self._folder)

    def create_bucket(self) -> None:
        from botocore.exceptions import BotoCoreError, ClientError  # noqa: PLC0415 - optional dependency
        from botocore.session import Session  # noqa: PLC0415 - optional dependency

        key, secret = CREDENTIALS.values()
        client = Session({"config_file": (None, None, os.devnull, None)}).create_client(
            "s3",
            "us-east-1",
            endpoint_url=self.address.endpoint,
            aws_access_key_id=key,
            aws_secret_access_key=secret,
        )

        def is_ready() -> bool:
            try:
                if not client.list_buckets()["Buckets"]:
                    client.create_bucket(Bucket=BUCKET)
                for _ in range(2):  # The first write starts creating volumes, and the second waits for that.
                    client.put_object(Bucket=BUCKET, Key="ready", Body=b"ready")
            except BotoCoreError, ClientError:
                return False
            return True

        until(is_ready, "SeaweedFS", 120.0)

    def blobs(self) -> set[str]:
        """Return the keys of all boards' blobs."""
        return {key for key, _ in self.bucket.objects("") if "/files/" in key}

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()
