// Lets a client tell a slow node from a frozen one while a request is silent.
//
// The client labels its request with a random ID. It then sends GET /health with that ID in the
// pending header. The response has the same header if the node is still working on the request, for
// example because the upload waits for a slow uplink.

/** Carries the ID that a client gives to its request. */
export const requestIdHeader = "skyring-request";
/** In a request to /health, the ID to look for. In the response, "true" if it was found. */
export const pendingHeader = "skyring-pending";
