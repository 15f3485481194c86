// The protocol rules that a route's summary and schemas cannot express, for the API reference.

import type { Endpoint } from "../../../shared/api/endpoint.ts";

/** Plain text for each route that needs it. A blank line separates paragraphs. */
export const routeDetails: Readonly<Record<Endpoint["at"], string>> = {
  "POST /api/uploads": `Stores up to 64 files in up to 4 MiB. The first line of the body is JSON
    such as {"files": [{"name": "a.txt", "size": 2}]}, and the concatenated contents follow. A
    file's optional "query" and "headers" are objects, and work as in PUT /api/files/NAME. Each file
    succeeds or fails independently. If the body's length does not match the list, nothing is
    stored.`,
  "PUT /api/files/*": `For the erasure code k+m, "need" is k and "replicas" is m+1. Without "need",
    "replicas" is a number of full copies, unless it equals the storage policy's own value, in which
    case the policy applies. ?from=CID&like=OTHER copies a file, and stores it like the file OTHER.
    ?from=CID&formerly=OLD&move=1 renames OLD atomically if it has that content, and answers with
    "moved". Without move=1, OLD keeps a copy with a new ID, which you must delete; a second such
    copy counts toward the quota.

    To find out later whether an upload was applied, send it with ?operation=ID. Then GET with
    ?view=versions maps that ID to the stored CID in "operations", while the version is kept. An
    upload that changes neither content, mtime nor mode records no ID.

    If you may write to the name, two more fields of that response cover your own uploads, and those
    without a single known author. "movedOperations" lists the IDs of moved uploads. "purgedUntil"
    is the last time at which a purged upload was the current version. If no version remains, both
    are in the "data" of the 404 response for 30 days.`,
  "PATCH /api/files/*": `If the conversion times out after a minute, repeat the request to resume
    it.`,
  "GET /api/files/*": `After a 503, add ?stale=1 to get the last version that the node knows.
    "at" selects an earlier time. ?view=thumbnail returns a small JPEG or PNG, or
    404 if there is none. ?view=preview returns a larger one, for a screen whose short side has
    "screen" pixels.

    ?view=info counts the copies of every block, of an earlier version with &version=CID. With
    &copies=estimate, as in listings, a file of over about 128 blocks may instead get an estimate,
    which relies on each node's report that it lacks no blocks. While a node is offline or
    repairing, an estimate also has "uncertain" and the header Skyring-Copies: unknown. If no node
    has over about 200,000 blocks, a later request then gets a better estimate.`,
  "PUT /api/policies/*": `{"need": 4, "replicas": 3} selects the code 4+2; for copies, "need" is 1.
    With ?dry-run=1, the response has only the plan. A plan with warnings fails with 409 unless you
    add ?force=1. A code that needs more nodes than the pool has cannot be forced.`,
  "POST /api/trash": `Files that would be shown to new people are skipped, and listed in
    "unconfirmed", unless you add ?confirm=1. "taken" lists them too, along with the files whose
    names are in use. With ?to, such a file refuses the whole request with 409.

    A deleted folder returns as it was. If that leaves out files, "older" counts them, and "since"
    is the time to send when you repeat the request. ?since=0 restores them too.

    Without ?wait=MS, a request handles one page. With it, the node may handle all pages as a job:
    while the response has a "job", repeat the request with ?job=ID. Disconnecting before the first
    response cancels the job. DELETE /api/trash uses pages and jobs in the same way.`,

  "POST /api/moves": `A folder rename that takes over 15 seconds returns "isDone": false and a
    "job". Repeat the request with ?job=ID until it is done. "stayed" lists the first few files that
    could not be changed, with reasons. DELETE /api/folders works in the same way.

    A rename that needs confirmation returns 409 and lists the reasons in "obstacles", as does POST
    /api/undo. Repeat it with "confirm": true. To merge two folders, add "replace": true.`,

  "GET /api/kv/*": `After a 503, add ?stale=1 to get the last value that the node knows.`,

  "PUT /api/sets/:id/files/:index": `The member can have any size; ?count=N gives the number of
    members in the set. A stored member cannot be replaced with different content.`,

  "GET /api/sets/:id/files/:index": `With Accept: application/octet-stream, the response is the
    member's raw bytes, and the proof is in the header Skyring-Proof.`,
  "POST /api/parts": `Only "name" is required. "partBytes" is a multiple of 1 MiB (default 16 MiB),
    and every part but the last must have that size. With "size", a file that would not fit is
    rejected immediately. Set "key" to a unique string to make this request safe to retry. Send
    conditions such as If-Match both here and on completion; only the second check is atomic with
    the write. If an error has the field "sendWhole", use a single PUT: the top-level folder's name
    is too long, or its quota cannot hold both the parts and the old file.

    Only the credentials that started an upload can continue it, but other S3 keys for the bucket
    can list and abort it. Parts count toward the quota immediately. An idle upload is deleted after
    a day, or after 15 minutes if its owner needs the space for a new one.

    For the upload link /s/ABC/, use /s/parts/ABC instead. There, "size" is required, parts cannot
    be listed, and other visitors must not be able to guess your "key".`,
  "PATCH /api/parts/:id/:number": `Sends a part in pieces, each with a Content-Length. After the
    first, add ?after=CID from the previous response. A mismatch returns 412 with the part's current
    "cid" and "size".

    To copy unchanged bytes from the same positions in the old file, add
    ?base=CID&keep=0-1048575,2097152-16777215, with up to 64 inclusive ranges of the part. POST
    /api/parts returns "base" if you may read that file. Send the other bytes in order, without a
    digest header, and verify the returned CID. After a 412, the old file has changed, so send the
    whole part.`,
  "GET /api/changes": `"more" means that another page is ready. "renames" lists folder renames, with
    a null "movedAt" until each finishes; a folder that you cannot access is null. The moved files
    are in "items" too. To protect an upload, move or file deletion from a folder rename, send your
    cursor in the header Skyring-Unless-Renamed; after a 412, read the changes and retry. That check
    can miss a simultaneous rename.

    While the prefix's own folder is being renamed, pages have "isRenaming": true and the header
    Skyring-Stale: 1. Each page has the node's clock in "time", so that you need not compare the
    pool's timestamps with your own clock.

    Cursors survive restarts. The "reason" of a 410 is "scope" if the prefix or your permissions
    under it changed. It is "history" after 250,000 changes (fewer with long names), or if the node
    lost its record of them. It is "node" if the cursor's node is offline; you first get 503 for 10
    seconds, or up to two minutes for a large prefix. After a pool gets its first secret, a cursor
    stays valid if you use it within seven days, on a node that was already a member.

    To learn of the folder renames that an expired cursor has missed, add ?checkpoint=1, and save
    "checkpoint" once "more" is false. After listing again, pass its "token" as ?replay=. Any node
    then returns the later renames below the prefix in "replayed", oldest first. Skip those whose
    "id" is in the checkpoint's "seen", or that you have already applied. "replayed" is absent if
    the pool no longer knows all of them, or if your permissions have changed.`,
  "GET /health": `To tell a slow request from a frozen node, send that request with the header
    Skyring-Request: ID, using any random ID, and this one with Skyring-Pending: ID. The response
    has Skyring-Pending: true while the node is working on it.`,
  "GET /api/health": `A problem's "files" lists up to ten unreadable files known to this node.
    "forget" lists the nodes that you can forget if their disks are lost, and is empty on a node
    that is cut off from the majority. "room" is in bytes of file content, and its "limitedBy" names
    a node whose size limits the pool.`,
  "POST /login": `With a second factor, send "code" with either "name" and "password", or the
    "challenge" from the 401 response to those.`,
};
