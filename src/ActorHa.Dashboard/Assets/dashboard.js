// Keeps a page current, and marks it as stale when its agent stops answering. The server renders all HTML.
'use strict';

// The agent sends an event every second. A host without power closes no connection, so silence must count as well.
const STALE_AFTER_MS = 2500;
const RECONNECT_AFTER_MS = 4000;

let events = null;
let shown = null;
let isFetching = false;
let lastAnswer = Date.now();
let connected = 0;
let serverAhead = 0;

function setStale(isStale) {
  document.documentElement.classList.toggle('is-stale', isStale);
  if (isStale) setText(document.getElementById('last-answer'), new Date(lastAnswer).toLocaleTimeString());
}

function setText(node, text) {
  if (node.textContent !== text) node.textContent = text;
}

function age(ms) {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  const [size, unit] = [[172800, 'days'], [7200, 'h'], [120, 'min']].find(([least]) => seconds >= least) ?? [2, 's'];
  return `${Math.floor(seconds / (size / 2))} ${unit}`;
}

function showTimes(root) {
  for (const time of root.querySelectorAll('time')) {
    const at = new Date(time.dateTime);
    const isAge = time.classList.contains('age');
    setText(time, isAge ? age(Date.now() + serverAhead - at) : at.toLocaleString([], { dateStyle: 'medium', timeStyle: 'medium' }));
  }
}

// Shows the guests for which each typed word is a part of the name, or begins another of their words.
function findVms() {
  const wanted = document.getElementById('find')?.value.trim().toLowerCase().split(/\s+/) ?? [];
  for (const row of document.querySelectorAll('[data-vm]')) {
    const words = row.dataset.words.toLowerCase().split(' ');
    row.hidden = !wanted.every(typed => words[0].includes(typed) || words.some(word => word.startsWith(typed)));
  }
}

// Changes a node into another in place, so that focus, selections, typed text and opened details stay.
function patch(node, next) {
  if (node.nodeType !== Node.ELEMENT_NODE) {
    if (node.nodeValue !== next.nodeValue) node.nodeValue = next.nodeValue;
    return;
  }
  if (node.hasAttribute('data-own')) return;
  for (const name of node.getAttributeNames()) if (name !== 'open' && !next.hasAttribute(name)) node.removeAttribute(name);
  for (const { name, value } of next.attributes) if (node.getAttribute(name) !== value) node.setAttribute(name, value);

  const key = child => child.id || '';
  const wanted = [...next.childNodes];
  const keys = new Set(wanted.map(key));
  for (const child of [...node.children]) if (key(child) && !keys.has(key(child))) child.remove();
  const keyed = new Map([...node.children].filter(key).map(child => [key(child), child]));
  let at = node.firstChild;
  for (const child of wanted) {
    const isSame = at && !key(at) && at.nodeName === child.nodeName;
    const old = key(child) ? keyed.get(key(child)) : isSame && at;
    if (old) patch(old, child);
    if (old && old === at) at = at.nextSibling;
    else node.insertBefore(old || child, at);
  }
  while (at) {
    const rest = at.nextSibling;
    at.remove();
    at = rest;
  }
}

async function refresh(version) {
  isFetching = true;
  try {
    const answer = await fetch(location.href, { signal: AbortSignal.timeout(15000) });
    if (answer.status === 401) return location.reload();
    if (!answer.ok) throw new Error(answer.statusText);
    const page = new DOMParser().parseFromString(await answer.text(), 'text/html');
    showTimes(page);
    patch(document.body, page.body);
    findVms();
    document.title = page.title;
    shown = version;
    setStale(false);
  } catch {
    setStale(true);
  } finally {
    isFetching = false;
  }
}

function connect() {
  events?.close();
  events = null;
  // Browsers allow six connections to one server, so a hidden tab gives its own up.
  if (document.hidden) return;
  connected = Date.now();
  events = new EventSource('/events');
  events.onmessage = message => {
    const news = JSON.parse(message.data);
    lastAnswer = Date.now();
    serverAhead = news.now - lastAnswer;
    const version = news[document.querySelector('main').dataset.follows];
    if (version === shown) setStale(false);
    else if (!isFetching) refresh(version);
  };
  // The stream also ends with the session, and the server then still answers.
  events.onerror = async () => {
    const answer = await fetch('/', { method: 'HEAD', signal: AbortSignal.timeout(STALE_AFTER_MS) }).catch(() => null);
    if (answer?.status === 401) location.reload();
    else setStale(true);
  };
}

// A form has its times in UTC, and the user reads and types them in the browser's time, as the page shows all others.
function useLocalTimes(form) {
  const inputs = [...form.querySelectorAll('[type=datetime-local]')];
  for (const input of inputs.filter(input => input.value)) {
    const at = new Date(`${input.defaultValue}Z`);
    input.valueAsNumber = at.getTime() - at.getTimezoneOffset() * 60000;
  }
  form.addEventListener('formdata', ({ formData }) => {
    for (const input of inputs.filter(input => input.value)) formData.set(input.name, new Date(input.value).toISOString());
  });
}

// A double tap must not give a command twice.
function submitOnce(form) {
  let isSent = false;
  form.addEventListener('submit', event => {
    if (isSent) event.preventDefault();
    isSent = true;
  });
  addEventListener('pageshow', () => { isSent = false; });
}

function check() {
  const now = Date.now();
  if (now - lastAnswer > STALE_AFTER_MS) setStale(true);
  if (now - Math.max(lastAnswer, connected) > RECONNECT_AFTER_MS) connect();
}

document.querySelectorAll('#filters').forEach(useLocalTimes);
document.querySelectorAll('#action').forEach(submitOnce);
if (document.querySelector('main').dataset.follows) {
  showTimes(document);
  document.addEventListener('input', findVms);
  document.addEventListener('visibilitychange', () => { connect(); check(); });
  // Leaving the page ends the stream, which is no loss of the agent.
  addEventListener('beforeunload', () => events?.close());
  setInterval(check, 250);
  setInterval(() => showTimes(document), 1000);
  connect();
}
