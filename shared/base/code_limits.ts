// The limits of erasure codes. A code k+m cuts each leaf into k+m shards, of which any k give it.

/** k: the shards that give a leaf. Records call it `need`. */
export const needMin = 2;
export const needMax = 8;
/** m: the shards that may be lost. Records have m+1, as `replicas`. */
export const spareMax = 4;
/** Smaller files stay copies: their shards would cost more messages than they save bytes. */
export const codedBytesMin = 1024 * 1024;
