// Shows times in the visitor's time zone. The server does not know that zone, and writes UTC in two
// forms: that of exactTime(), and a numeric one in messages that the command line shows, too.

const months = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(" ");
const exact = /\b(\d\d?) ([A-Z][a-z]{2}) (\d{4}), (\d\d):(\d\d):(\d\d) UTC\b(?![+-])/g;
const numeric = /\b(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d) UTC\b/g;
const clock = new Intl.DateTimeFormat("en-GB", { timeStyle: "long" });
const dayOf = (date: Date) => `${date.getDate()} ${months[date.getMonth()]} ${date.getFullYear()}`;
const timeOf = (date: Date) => `${dayOf(date)}, ${clock.format(date)}`;
const local = (text: string) =>
  text.replace(exact, (_, day, month, year, ...time) => (
    timeOf(new Date(Date.UTC(year, months.indexOf(month), day, ...time.slice(0, 3))))
  )).replace(numeric, (_, day, time) => timeOf(new Date(`${day}T${time}Z`)));

/** Converts the times of the page, and of all that is swapped into it. */
export function startLocalTimes(): void {
  document.addEventListener("htmx:after:swap", show);
  show();
}

function show(): void {
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  for (let node = texts.nextNode(); node !== null; node = texts.nextNode()) {
    const text = node.nodeValue ?? "";
    // Names and contents of files stay as they are.
    if (
      !text.includes(" UTC") ||
      node.parentElement?.closest(".prose, .name, textarea, code, script")
    ) continue;
    node.nodeValue = local(text);
  }
  for (const name of ["title", "aria-label"]) {
    for (const place of document.querySelectorAll(`[${name}*=" UTC"]`)) {
      place.setAttribute(name, local(place.getAttribute(name) ?? ""));
    }
  }
  for (const time of document.querySelectorAll("time[data-day]")) {
    time.textContent = dayOf(new Date(time.getAttribute("datetime") ?? ""));
  }
  for (const select of document.querySelectorAll<HTMLSelectElement>("select[data-times-of-day]")) {
    offerLocally(select);
  }
  const field = document.querySelector("input[name=utc]");
  if (field instanceof HTMLInputElement) askLocally(field);
}

/** The field takes local time, and a hidden one sends it. */
function askLocally(field: HTMLInputElement): void {
  const date = new Date(`${field.defaultValue}Z`);
  const sent = Object.assign(document.createElement("input"), { type: "hidden", name: "at" });
  sent.value = String(date.getTime());
  field.removeAttribute("name");
  field.value = new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(
    0,
    19,
  );
  field.addEventListener("input", () => sent.value = String(new Date(field.value).getTime()));
  field.form?.append(sent);
  field.form?.querySelector("[data-zone]")?.remove();
}

/** Offers the whole hours of the visitor's time zone. The chosen time keeps its own zone. */
function offerLocally(select: HTMLSelectElement): void {
  const [{ value }, { timeZone }] = [select, clock.resolvedOptions()];
  const hours = Array.from(
    { length: 24 },
    (_, hour) => `${hour}:00 ${timeZone}`.replace(/^\d:/, "0$&"),
  );
  const options = hours.map((time) => new Option(time, time));
  if (!hours.includes(value)) {
    const here = localTimeOfDay(value);
    options.push(new Option(value.startsWith(here) ? value : `${here} here (${value})`, value));
  }
  for (const option of options) option.defaultSelected = option.value === value;
  select.replaceChildren(...options.sort((one, other) => one.text.localeCompare(other.text)));
  select.value = value;
  select.removeAttribute("data-times-of-day");
}

/** What the visitor's clock shows today at a time such as `02:00 Europe/Berlin`. */
function localTimeOfDay(time: string): string {
  const msOf = (text: string) => Date.parse(`1970-01-01T${text.slice(0, 5)}Z`);
  const now = Date.now();
  const there = new Date(now).toLocaleTimeString("en-GB", { timeZone: time.slice(6) });
  return clock.format(now + msOf(time) - msOf(there)).slice(0, 5);
}
