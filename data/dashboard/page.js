// Keeps the dashboard current.  The server renders and escapes each section: fabfile/flows/dashboard/page.py.

// Milliseconds between two requests.  The server answers from memory, and queries the nodes only while it is asked.
const POLL = 250;
const TIMEOUT = 4000;

// The HTML of each section.  One that has not changed keeps its selection and its focus.
const shown = new Map();
// When the cluster was last read, in seconds since 1970.
let readAt = 0;

function setText(id, text) {
  const element = document.getElementById(id);
  if (element.textContent !== text) element.textContent = text;
}

function isSelecting(element) {
  const selection = getSelection();
  return !selection.isCollapsed && element.contains(selection.anchorNode);
}

function showLog(element, html) {
  const wasAtEnd = element.scrollHeight - element.scrollTop - element.clientHeight < 20;
  element.innerHTML = html;
  if (wasAtEnd) element.scrollTop = element.scrollHeight;
}

function showSection(element, html) {
  const position = element.querySelector(".scroll")?.scrollTop ?? 0;
  element.innerHTML = html;
  element.querySelector(".scroll")?.scrollTo(0, position);
}

function showSections(sections) {
  for (const [id, text] of Object.entries(sections)) {
    const element = document.getElementById(id);
    const html = text.trim();
    // A busy log would be impossible to copy from.
    if (shown.get(id) === html || (id === "log" && isSelecting(element))) continue;
    shown.set(id, html);
    if (id === "log") showLog(element, html);
    else showSection(element, html);
  }
}

function showState(verdict, stale) {
  const word = stale && verdict !== "unknown" ? "stale" : verdict;
  const name = document.body.dataset.name;
  document.title = word ? `${name}: ${word}` : name;
  document.body.classList.toggle("is-stale", word === "stale");
  document.getElementById("verdict").dataset.verdict = word;
  document.getElementById("stale").hidden = !stale;
  setText("verdict", word);
  setText("stale", stale);
  if (readAt) setText("age", `as of ${new Date(readAt * 1000).toLocaleTimeString([], { hourCycle: "h23" })}`);
}

async function refresh() {
  const log = new URLSearchParams(location.hash.slice(1)).get("log") ?? "";
  try {
    const response = await fetch(`update?${new URLSearchParams({ log })}`, { signal: AbortSignal.timeout(TIMEOUT) });
    if (response.status === 403) {
      showState("", "This data is stale: the dashboard was restarted. Open the new URL that it has printed.");
    } else if (!response.ok) {
      showState("", `This data is stale: the dashboard answers with the error ${response.status}.`);
    } else {
      const update = await response.json();
      readAt = update.time;
      showSections(update.sections);
      showState(update.verdict, update.stale);
    }
  } catch {
    showState("", `This data is stale: fab cluster.dashboard ${document.body.dataset.name} does not respond.`);
  }
  setTimeout(refresh, POLL);
}

// Another log starts at its end.
addEventListener("hashchange", () => {
  shown.delete("log");
  document.getElementById("log").replaceChildren();
});
refresh();
