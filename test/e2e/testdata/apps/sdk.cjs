// Uses a bucket with the AWS SDK for JavaScript at its defaults. The endpoint and key are in the environment.
const assert = require("node:assert/strict");
const { randomBytes } = require("node:crypto");
const { Readable } = require("node:stream");
const s3 = require("@aws-sdk/client-s3");
const { Upload } = require("@aws-sdk/lib-storage");
const { createPresignedPost } = require("@aws-sdk/s3-presigned-post");
const { getSignedUrl } = require("@aws-sdk/s3-request-presigner");

const client = new s3.S3Client({ region: "us-east-1" });
const object = { Bucket: "javascript", Key: "a b+c/é.txt" };

async function read(Key) {
  const { Body } = await client.send(new s3.GetObjectCommand({ ...object, Key }));
  return Buffer.from(await Body.transformToByteArray());
}

async function send(url, options) {
  const response = await fetch(url, options);
  const text = await response.text();
  assert.ok(response.ok, text);
  return text;
}

async function main() {
  await client.send(new s3.CreateBucketCommand({ Bucket: object.Bucket }));
  const large = randomBytes(12 << 20);
  await new Upload({ client, params: { ...object, Body: Readable.from([large]) } }).done();
  assert.ok(large.equals(await read(object.Key)));
  await client.send(new s3.PutObjectCommand({ ...object, Body: Readable.from([large]), ContentLength: large.length }));
  assert.ok(large.equals(await read(object.Key)));

  await send(await getSignedUrl(client, new s3.PutObjectCommand(object)), { method: "PUT", body: "sent" });
  assert.equal(await send(await getSignedUrl(client, new s3.GetObjectCommand(object))), "sent");

  const { url, fields } = await createPresignedPost(client, { ...object, Key: "posted" });
  const body = new FormData();
  Object.entries(fields).forEach(([name, value]) => body.append(name, value));
  body.append("file", new Blob(["sent"]));
  await send(url, { method: "POST", body });
  assert.equal((await read("posted")).toString(), "sent");
}

main();
