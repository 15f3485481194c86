// All that the walk knows about particular forms: what to type, and where a form differs.

export const password = "seven quiet herons fishing";

/**
 * Valid texts by action and field, or by field, with `$name` for a value of the scene. A field
 * without a sample keeps what the page shows. A field that edits a stored value needs three, in
 * the spelling that the page uses. An empty list leaves a box or a choice alone.
 */
export const samples: Readonly<Record<string, readonly string[]>> = {
  label: ['A "quoted" <label>', "Two", "Three"],
  displayName: ["One", "Two", "Three"],
  quota: ["5.00 GB", "6.00 GB", "7.00 GB"],
  rate: ["8Mbit/s", "16Mbit/s", "24Mbit/s"],
  old: [password],
  password: [`${password} again`],
  again: [`${password} again`],
  folder: ["anna/docs/"],
  "users/create name": ["erik"],
  "users/remove folder": ["keep"],
  "users/sso subject": ["one", "two", "three"],
  "groups/create group": ["board"],
  "logins/policy idleMinutes": ["60", "70", "80"],
  "logins/policy secondFactor": [],
  "sharing/grant holder": ["user:dave"],
  "second-factor/codes code": ["$recoveryCode"],
  "second-factor/disable code": ["$recoveryCode"],
  "connect/approve code": ["$userCode"],
  "connect/find code": ["$userCode"],
  "links/create name": ["anna/docs/"],
  "links/revoke-address link": ["$link"],
  as: ["renamed"],
  text: ["one\n</textarea>"],
  "files/folder name": ["New folder"],
  "files/text name": ["new.txt"],
  "file/copies replicas": ["1", "2", "4"],
  "buckets/create name": ["fresh"],
  "buckets/save quota": ["5GB", "6GB", "7GB"],
  "buckets/save index": ["a.html", "b.html", "c.html"],
  "buckets/save expireDays": ["50", "60", "70"],
  "buckets/save expireVersionDays": ["50", "60", "70"],
  "buckets/save trashDays": ["10", "20", "25"],
  "buckets/lock mode": ["GOVERNANCE"],
  "buckets/lock days": ["30"],
  "entries/create key": ["fresh"],
  "entries/create value": ["one\n</textarea>"],
  "sets/create id": ["fresh"],
  "sets/create count": ["3"],
  "entries/save value": ["one\n</textarea>", "two", "three"],
  "settings/save value": ["40", "50", "55"],
  "settings/save unit": [],
  "nodes/save-setting value": ["40", "50", "55"],
  "nodes/save-setting unit": [],
  "settings/notify url": ["http://127.0.0.1:9/hook"],
  "settings/address address": ["https://a.test", "https://b.test", "https://c.test"],
  "nodes/kill downtime": [""],
  "computers/rate rate": ["5.00 MB/s", "6.00 MB/s", "7.00 MB/s"],
  "nodes/invite capacity": ["10GB"],
  "backup/test target": ["second"],
  "backup/create key": ["$shownKey"],
  // A shorter retention takes effect only after a week.
  "backup/edit keep": [],
  "sso/change everybody": [],
  "sso/change passwords": [],
};

/** The forms that lead to another page, by the reason. */
export const movingOn: Readonly<Record<string, RegExp>> = {
  "it opens what it has created":
    /\/(users|groups|buckets|entries|sets)\/create$|\/second-factor\/(setup|codes)$/,
  "its page's subject has gone":
    /\/(computers|users|backup)\/remove$|\/(entries|sets|groups)\/delete$/,
  "it opens the file or folder that it has changed":
    /\/file\/(rename|copy|delete|save)$|\/files\/(move|copy|rename|detach|freeze)$|\/undo\/accept$/,
  "it shows the link that it has created": /\/links\/publish$/,
  "it opens the picker or the editor": /\/files\/(pick-target|text)$/,
  "it ends a dialogue":
    /\/(policies|voters)\/set$|\/backup\/(create|edit|restore)$|\/revocation\/revoke$/,
  "the next page shows its progress": new RegExp(
    "/maintenance/|/undo/(restore|recover)$|/network/change$|" +
      "/nodes/(restart|resize|leave|stop|kill|forget)$",
  ),
};

/** The forms that end their own session, so that a later copy is a stranger's. */
export const endingSession =
  /\/(token\/use|(revocation|undo)\/revoke|account\/password|logins\/end|second-factor\/disable)/;

/** The forms that are only refused here, by the reason, with the test that sends them. */
export const neverAccepted: Readonly<Record<string, RegExp>> = {
  "it would resolve a public name (tests/soak/outside_access_test.ts)": /\/network\/check-name$/,
};

/** The POST routes that are no forms, by the reason. */
export const notForms: Readonly<Record<string, RegExp>> = {
  "the upload script sends a link's parts": /^\/s\/parts\//,
};
