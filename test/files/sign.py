"""Prints the links and forms that Python's S3 libraries make with their default settings."""

import json
import os
import subprocess
import sys

import boto3
import botocore.config
from django.conf import settings

bucket, key, origin = sys.argv[1:]
endpoint = os.environ["AWS_ENDPOINT_URL_S3"]
s3 = boto3.client("s3")
v4 = boto3.client("s3", config=botocore.config.Config(signature_version="s3v4"))

s3.create_bucket(Bucket=bucket)
s3.put_object(Bucket=bucket, Key=key, Body=b"hello")
rule = {"AllowedOrigins": [origin], "AllowedMethods": ["PUT", "POST"], "AllowedHeaders": ["*"]}
s3.put_bucket_cors(Bucket=bucket, CORSConfiguration={"CORSRules": [rule]})

settings.configure()
from storages.backends.s3 import S3Storage

host = endpoint.removeprefix("http://")
s3cmd = [os.path.join(os.path.dirname(sys.executable), "s3cmd"), "--no-ssl"]
s3cmd += [f"--host={host}", f"--host-bucket={host}", "signurl", f"s3://{bucket}/{key}", "+60"]


def uploads(client, folder):
    named = {"Bucket": bucket, "Key": f"{folder}/put.txt", "ContentType": "text/plain"}
    limit = [["content-length-range", 1, 1000]]
    return {
        "put": client.generate_presigned_url("put_object", named),
        "form": client.generate_presigned_post(bucket, folder + "/${filename}", Conditions=limit),
    }


download = {"Bucket": bucket, "Key": key, "ResponseContentDisposition": 'inline; filename="a b"'}
links = {
    "boto3": s3.generate_presigned_url("get_object", download),
    "django": S3Storage(bucket_name=bucket, endpoint_url=endpoint).url(key),
    "s3cmd": subprocess.check_output(s3cmd, text=True).strip(),
}
print(json.dumps({"links": links, "v2": uploads(s3, "v2"), "v4": uploads(v4, "v4")}))
