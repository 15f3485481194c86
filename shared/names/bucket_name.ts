// Which top folders are buckets for S3.

const bucketName = /^[A-Za-z0-9][A-Za-z0-9._-]{2,254}$/;

/** Whether a top folder of this name is a bucket. New buckets follow the stricter rule of S3. */
export function isBucketName(name: string): boolean {
  return bucketName.test(name);
}

/** What isNewBucketName() allows, for messages. */
export const newBucketRule = "3 to 63 of a-z, 0-9, `.` and `-`";

/** Which rule a name breaks that isNewBucketName() refuses. */
export function newBucketAdvice(name: string): string {
  if (!/^[a-z0-9.-]{3,63}$/.test(name)) return `expected ${newBucketRule}`;
  if (/^[\d.]+$/.test(name) && name.split(".").length === 4) {
    return "the name must not look like an IP address";
  }
  return "the name, and each part between dots, must begin and end with a letter or digit";
}

/** Whether a bucket of this name can be created. It must fit into a host name. */
export function isNewBucketName(name: string): boolean {
  const labels = name.split(".");
  return name.length >= 3 && name.length <= 63 && !/^\d+\.\d+\.\d+\.\d+$/.test(name) &&
    labels.every((label) => /^[a-z0-9](?:[a-z0-9-]*[a-z0-9])?$/.test(label));
}

/** The bucket that has a name in it; undefined without one. */
export function bucketOf(name: string): string | undefined {
  const top = name.slice(0, Math.max(0, name.indexOf("/")));
  return isBucketName(top) ? top : undefined;
}
