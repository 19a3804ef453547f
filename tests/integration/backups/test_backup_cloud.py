"""Backups to a bucket: signatures, roles and refused keys, against a mock of AWS on loopback."""

import json
import time

from harness import workspace
from harness.case import case
from harness.cluster import standalone
from harness.keyspace import ballast, send
from harness.mock_aws import IDENTITY, MockAws
from harness.transfer import Transfer, done, expect_words, printed, refused

ARCHIVE = "s3://b/prod+test"


def file_with(text, encoding="utf-8"):
    path = workspace.new_folder("aws") / "file"
    path.write_text(text, encoding)
    return path


def web_identity(aws):
    token = file_with(IDENTITY + "\n")
    return token, aws.env(AWS_WEB_IDENTITY_TOKEN_FILE=str(token), AWS_ROLE_ARN="arn:aws:iam::1:role/backup")


def container(aws):
    token = file_with(IDENTITY + "\r\n", "utf-16")
    return token, aws.env(AWS_CONTAINER_CREDENTIALS_FULL_URI=f"{aws.url}/credentials", AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=str(token))


def process(aws):
    output = file_with(json.dumps({"Version": 1, **aws.new_keys()}))
    return output, aws.env(AWS_CONFIG_FILE=str(file_with(f"[profile mine]\ncredential_process = cat '{output}'\n")), AWS_PROFILE="mine")


@case(variants={"web_identity": (web_identity, "InvalidIdentityToken"), "container": (container, "status 401"), "process": (process, "not a JSON object")})
def a_role_gives_the_credentials(variant):
    make_role, complaint = variant
    with MockAws() as aws, standalone() as server:
        secret_file, env = make_role(aws)
        send(server, ("SET", "key", 1))
        done(server, "backup", ARCHIVE, env=env)
        assert len(aws.keys) == 1 and aws.refusals == 0
        assert done(server, "backup", "check", ARCHIVE, env=env)["keys"] == 1
        secret_file.write_text("hunter2")
        error = refused(server, "backup", ARCHIVE, env=env)["error"]
        assert "cannot get credentials" in error and complaint in error and "hunter2" not in error, error


@case()
def a_profile_gives_the_region_and_a_role():
    """Its endpoint_url is left to the unit tests: here the variable keeps every request at the mock, whatever goes wrong."""
    with MockAws() as aws, standalone() as server:
        keys = "[mine]\naws_access_key_id={AccessKeyId}\naws_secret_access_key={SecretAccessKey}\naws_session_token={SessionToken}".format(**aws.new_keys())
        config = "[profile mine]\nregion = eu-north-1\nrole_arn = arn:backup\nsource_profile = mine\nexternal_id = a+b\nduration_seconds = 900\n"
        env = aws.env(AWS_PROFILE="mine", AWS_SHARED_CREDENTIALS_FILE=str(file_with(keys)), AWS_CONFIG_FILE=str(file_with(config, "utf-16")))
        done(server, "backup", ARCHIVE, env=env)
        assert [(form["RoleArn"], form["ExternalId"], form["DurationSeconds"]) for form in aws.assumed] == [("arn:backup", "a+b", "900")]
        own, of_role = aws.keys
        for _, headers in aws.requests:
            expect_words(headers["authorization"], f"Credential={of_role}/", "/eu-north-1/s3/")
        del aws.keys[own]
        expect_words(refused(server, "backup", ARCHIVE, env=env)["error"], "from the role arn:backup", "InvalidAccessKeyId")
        assert aws.refusals == 0, "the profile's own keys never go to the bucket"
        expect_words(printed(server, "backup", "list", ARCHIVE, env={**aws.env_with_keys(), "AWS_PROFILE": "mien"})[1], "no file has a section [mien]")


@case(timeout=90)
def credentials_are_renewed_before_they_expire():
    with MockAws(lifetime=7) as aws, standalone() as server:
        with Transfer(server, "backup", ARCHIVE, "--follow", "--snapshot-every", "1s", env=web_identity(aws)[1]) as archiver:
            archiver.wait_until(lambda: len(aws.keys) == 2, "it has new keys")
            assert aws.refusals == 0


@case()
def host_style_kms_and_pages():
    with MockAws() as aws, standalone() as server:
        flags = ("--s3-endpoint", aws.url.replace("127.0.0.1", "localhost"), "--s3-host-style", "--s3-kms-key", "alias/backups")
        for _ in range(3):
            done(server, "backup", ARCHIVE, *flags, env=aws.env_with_keys())
        assert len(done(server, "backup", "list", ARCHIVE, *flags, env=aws.env_with_keys())["periods"]) == 3
        assert all(name.startswith("prod+test/") for name in aws.objects)
        sent = {(method, headers["host"].partition(":")[0], headers["x-amz-server-side-encryption-aws-kms-key-id"]) for method, headers in aws.requests}
        assert sent - {("DELETE", "b.localhost", None)} == {("PUT", "b.localhost", "alias/backups"), ("GET", "b.localhost", None)}, sent


@case(timeout=90)
def a_refused_key_ends_the_archiver():
    with MockAws() as aws, standalone("--data-dir", "data") as server:
        archiver = Transfer(server, "backup", ARCHIVE, "--follow", "--give-up-after", "3s", env=aws.env_with_keys()).start()
        archiver.wait_until(lambda: "following" in archiver.log(), "it follows")
        aws.keys.clear()
        send(server, *ballast(1))
        archiver.wait_until(lambda: aws.refusals, "a write is refused")
        refused_at = time.monotonic()
        expect_words(archiver.report(1)["error"], "InvalidAccessKeyId", "Giving up")
        assert time.monotonic() - refused_at > 2.5 and aws.refusals < 15, aws.refusals
