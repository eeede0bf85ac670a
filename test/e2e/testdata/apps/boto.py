"""Uses a bucket with boto3 at its defaults. The endpoint and key are in the environment."""
import io
import os
import subprocess
import urllib.request

import boto3

s3 = boto3.client("s3", endpoint_url=os.environ["AWS_ENDPOINT_URL"])
bucket, key = "boto", "a b+c/é.txt"
s3.create_bucket(Bucket=bucket)


def read(key):
    return s3.get_object(Bucket=bucket, Key=key)["Body"].read()


def curl(*args):
    subprocess.run(["curl", "--silent", "--show-error", "--fail", *args], input=b"sent", check=True)


large = os.urandom(20 << 20)
s3.upload_fileobj(io.BytesIO(large), bucket, key)
s3.copy({"Bucket": bucket, "Key": key}, bucket, "copy")
assert read("copy") == large

params = {"Bucket": bucket, "Key": key}
curl("-X", "PUT", "-H", "Content-Type:", "--data-binary", "@-", s3.generate_presigned_url("put_object", params))
assert urllib.request.urlopen(s3.generate_presigned_url("get_object", params)).read() == b"sent"

form = s3.generate_presigned_post(bucket, "posted", Conditions=[["content-length-range", 1, 10]])
fields = [arg for name, value in form["fields"].items() for arg in ("--form-string", f"{name}={value}")]
curl(*fields, "-F", "file=@-", form["url"])
assert read("posted") == b"sent"
assert [o["Key"] for o in s3.list_objects_v2(Bucket=bucket)["Contents"]] == [key, "copy", "posted"]
