// Which top folders are buckets for S3.

const bucketName = /^[A-Za-z0-9][A-Za-z0-9._-]{2,254}$/;

/** Whether a top folder of this name is a bucket. New buckets follow the stricter rule of S3. */
export function isBucketName(name: string): boolean {
  return bucketName.test(name);
}

/** The bucket that has a name in it; undefined without one. */
export function bucketOf(name: string): string | undefined {
  const top = name.slice(0, Math.max(0, name.indexOf("/")));
  return isBucketName(top) ? top : undefined;
}
