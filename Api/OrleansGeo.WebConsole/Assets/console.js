// Loads pages of the console into the window, sends what buttons and forms ask for to the REST interface, and moves the marks on the map.
'use strict';
const $ = (query, within = document) => within.querySelector(query);
const $$ = (query, within = document) => [...within.querySelectorAll(query)];
const page = $('#page');
const phone = matchMedia('(max-width: 700px)');
let timer = 0, loading = null;

// --- requests -----------------------------------------------------------------------------------------------------------

function call(path, { headers, ...options } = {}) {
  const key = sessionStorage.getItem('key');
  return fetch(path.replace(/^\//, ''), { ...options, headers: { ...(key ? { Authorization: `Bearer ${key}` } : {}), ...headers } });
}

// The lists that a tab keeps can have values of rows, so they end with its key.
function signIn(key) {
  for (const name of ['requests', 'sql-history']) sessionStorage.removeItem(name);
  requests = [];
  sessionStorage.setItem('key', key);
  page.dispatchEvent(new Event('signed-in'));
  load();
}

$('#sign-out').addEventListener('click', () => { sessionStorage.clear(); location.reload(); });

async function ask(method, path, body, headers = {}) {
  const response = await call(path, {
    method,
    headers: { ...(body === undefined ? {} : { 'Content-Type': 'application/json' }), ...headers },
    body: body === undefined ? undefined : JSON.stringify(body),
    signal: AbortSignal.timeout(15000),
  });
  const isJson = (response.headers.get('Content-Type') ?? '').includes('json');
  return { response, content: isJson ? await response.json() : await response.text() };
}

function showMessage(text) {
  $('.toast')?.remove();
  const toast = make('div', { className: 'toast' }, text);
  toast.setAttribute('role', 'status');
  document.body.append(toast);
  setTimeout(() => toast.remove(), 6000);
}

// What a request cost, from its Geo-Rtt header: "2;ms=150.1;path=a>b,a>b".
function paid(rtt) {
  const [, trips, ms, path] = /^(\d+);ms=([\d.]+)(?:;path=(.*))?/.exec(rtt ?? '') ?? [];
  return trips && { trips: `${trips} round trip${trips === '1' ? '' : 's'}`, ms: +ms, path: path?.split(',') ?? [] };
}

function cost(response) {
  const cost = paid(response.headers.get('Geo-Rtt'));
  return cost ? ` ${cost.trips}, ${Math.round(cost.ms)} ms${cost.path.length ? ` (${arrows(cost.path)})` : ''}` : '';
}

// "a → b ×2" for two round trips in a row.
const arrows = path => path.reduce((runs, trip) => {
  if (runs.at(-1)?.trip === trip) runs.at(-1).times++; else runs.push({ trip, times: 1 });
  return runs;
}, []).map(({ trip, times }) => trip.replace('>', ' → ') + (times > 1 ? ` ×${times}` : '')).join(', ');

function make(tag, properties, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children);
  return element;
}

// --- the list of requests that this tab has sent ----------------------------------------------------------------------------

const REQUESTS_MAX = 50;
let requests = JSON.parse(sessionStorage.getItem('requests') ?? '[]');

// The key is not part of it: curl reads it from a variable.
function curl({ method, path, headers, body }) {
  const quote = text => `'${text.replaceAll("'", "'\\''")}'`;
  const all = { ...(body === undefined ? {} : { 'Content-Type': 'application/json' }), ...headers };
  return ['curl', ...(method === 'GET' ? [] : ['-X', method]), quote(new URL(path.replace(/^\//, ''), document.baseURI).href),
    ...(sessionStorage.getItem('key') ? ['-H', '"Authorization: Bearer $GEO_KEY"'] : []),
    ...Object.entries(all).flatMap(([name, value]) => ['-H', quote(`${name}: ${value}`)]), ...(body === undefined ? [] : ['-d', quote(body)])].join(' ');
}

// The same request again replaces its earlier entry.
function note(request) {
  const line = curl(request), { method, path, status, rtt } = request;
  if (requests[0]?.line === line) requests.shift();
  requests = [{ method, path, status, rtt, line, at: new Date().toLocaleTimeString('en-GB') }, ...requests].slice(0, REQUESTS_MAX);
  sessionStorage.setItem('requests', JSON.stringify(requests));
  listRequests();
}

function listRequests() {
  const list = $('#requests');
  if (!list) return;
  const colors = JSON.parse(list.dataset.colors);
  list.replaceChildren(...requests.filter(request => request.path.startsWith(list.dataset.table)).map(({ method, path, status, rtt, line, at }) => {
    const cost = paid(rtt), bars = make('div', { className: 'trips' }, ...(cost?.path ?? []).map(() => make('i')));
    [...bars.children].forEach((bar, i) => Object.assign(bar.style, { width: `${Math.min(300, cost.ms) / 3 / cost.path.length}%`, background: colors[cost.path[i].split('>')[0]] }));
    return make('li', {},
      make('div', { className: 'what', title: path }, make('span', { className: 'mono' }, `${method} ${path.slice(list.dataset.table.length)}`), make('b', {}, cost ? `${Math.round(cost.ms)} ms` : '')),
      bars,
      make('p', { className: 'soft' }, make('span', { className: status < 400 ? '' : 'alarm' }, `${status}`), ` at ${at}, ${cost?.path.length ? arrows(cost.path) : 'no round trip between regions'}`),
      make('details', {}, make('summary', {}, 'curl'), make('code', {}, line)));
  }));
}

// --- pages --------------------------------------------------------------------------------------------------------------

const tablesAt = (...names) => `#/tables/${names.map(encodeURIComponent).join('/')}`;
const address = () => location.hash.slice(2) || 'map';

// Screen readers read the text again whenever it is written.
function trouble(text) {
  const place = $('#trouble');
  if (place.textContent !== text) place.textContent = text;
}

async function load() {
  clearTimeout(timer);
  $('#sign-out').hidden = !sessionStorage.getItem('key');
  const wanted = address(), mine = loading = {};
  let next = 1500;
  try {
    const [path, query = ''] = wanted.split('?');
    const narrow = phone.matches ? 'narrow=1' : '';
    const { response, content } = await ask('GET', `console/${path}?${[query, narrow].filter(Boolean).join('&')}`);
    if (mine !== loading) return;
    $('#sign-in').hidden = response.status !== 401;
    trouble(response.ok || (response.status === 401 && !sessionStorage.getItem('key')) ? '' : content.detail ?? 'This page does not exist.');
    if (response.ok) {
      show(content, wanted);
      next = +$('#content').dataset.refresh;
    } else if (response.status < 500) {
      page.replaceChildren();
      delete page.dataset.shown;
      next = 0;
    }
  } catch {
    if (mine !== loading) return;
    trouble('No node answers. The page shows the last known state, and tries again.');
  }
  if (next) timer = setTimeout(() => document.hidden ? document.addEventListener('visibilitychange', load, { once: true }) : load(), next);
}

// On a phone the bar has more pages than fit.
const centerLink = link => link?.parentElement.scrollTo(link.offsetLeft - (link.parentElement.clientWidth - link.offsetWidth) / 2, 0);

function show(html, wanted) {
  const parsed = document.createElement('template');
  parsed.innerHTML = html;
  if (page.dataset.shown?.split('?')[0] !== wanted.split('?')[0]) {
    page.replaceChildren(parsed.content);
    scrollTo(0, 0);
  } else {
    morph(page.firstElementChild, parsed.content.firstElementChild);
  }
  const name = wanted.split(/[/?]/)[0], content = $('#content');
  if (page.dataset.shown !== wanted) centerLink($(`#nav [data-page="${name}"]`));
  page.dataset.shown = wanted;
  for (const link of $$('#nav a')) {
    const badge = $('i', link), text = content.dataset[link.dataset.page];
    link.toggleAttribute('aria-current', link.dataset.page === name);
    if (link.dataset.page === name) { link.setAttribute('aria-current', 'page'); document.title = `${link.textContent.replace(/[!\d]+$/, '')} · OrleansGeo`; }
    badge.hidden = !text;
    badge.textContent = text ?? '';
  }
  moveMarks();
  $$('form[data-create]').forEach(preview);
  const read = $('#requests')?.dataset.read;
  if (read) note(JSON.parse(read));
  page.dispatchEvent(new Event('shown'));
}

// Changes an element so that it equals another one. What did not change stays, with its focus, its text and its running movements.
function morph(old, now) {
  if (old.nodeType !== Node.ELEMENT_NODE) {
    if (old.data !== now.data) old.data = now.data;
    return;
  }
  // What was typed belongs to the row that was shown.
  if (old.tagName === 'FORM' && old.dataset.send !== now.dataset.send) return old.replaceWith(now);
  if (/INPUT|TEXTAREA/.test(old.tagName) && old.defaultValue !== now.defaultValue) old.value = now.defaultValue;
  if (old.tagName === 'OPTION' && old.defaultSelected !== now.defaultSelected) old.selected = now.defaultSelected;
  if (old.tagName === 'DETAILS') now.open = old.open;
  for (const { name } of [...old.attributes]) if (!now.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of now.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  // The script fills these elements itself.
  if ('own' in old.dataset) return;
  let at = old.firstChild;
  for (const child of [...now.childNodes]) {
    const same = child.id ? [...old.children].find(one => one.id === child.id) : at && !at.id && at.nodeName === child.nodeName ? at : null;
    if (!same) { old.insertBefore(child, at); continue; }
    if (same === at) at = at.nextSibling; else old.insertBefore(same, at);
    morph(same, child);
  }
  while (at) { const next = at.nextSibling; at.remove(); at = next; }
}

// --- marks on the map: one for each request, ten times slower than it was -------------------------------------------------

const calm = matchMedia('(prefers-reduced-motion: reduce)');
let lastRequest = 0;

function moveMarks() {
  const flow = $('#flow');
  if (!flow?.dataset.requests || calm.matches) return;
  const requests = JSON.parse(flow.dataset.requests).filter(request => request.at > lastRequest);
  lastRequest = Math.max(lastRequest, ...requests.map(request => request.at));
  const first = Math.min(...requests.map(request => request.at));
  for (const request of requests.slice(-40)) {
    let delay = request.at - first;
    for (const trip of request.path) delay = moveMark(flow, request, trip.split('>'), delay);
  }
}

function moveMark(flow, request, [from, to], delay) {
  const forth = document.getElementById(`link-${from}-${to}`), line = forth ?? document.getElementById(`link-${to}-${from}`);
  if (!line) return delay;
  const length = line.getTotalLength(), duration = (line.dataset.ms || 50) * 10;
  const frames = Array.from({ length: 25 }, (_, i) => {
    const there = i <= 12 ? i / 12 : 2 - i / 12, { x, y } = line.getPointAtLength(length * (forth ? there : 1 - there));
    return { transform: `translate(${x}px,${y}px) scale(${request.size})`, opacity: 1 };
  });
  const mark = document.createElementNS('http://www.w3.org/2000/svg', 'path');
  mark.setAttribute('d', request.shape);
  mark.setAttribute('fill', request.color);
  mark.setAttribute('opacity', 0);
  flow.append(mark);
  mark.animate(frames, { duration, delay }).finished.then(() => mark.remove(), () => mark.remove());
  return delay + duration;
}

// --- buttons and forms --------------------------------------------------------------------------------------------------

async function send(element, body) {
  const [method, path] = element.dataset.send.split(' ');
  const headers = element.dataset.ifMatch ? { 'If-Match': element.dataset.ifMatch } : {};
  clearRefusal(element);
  try {
    const { response, content } = await ask(method, path, body, headers);
    note({ method, path, headers, body: body && JSON.stringify(body), status: response.status, rtt: response.headers.get('Geo-Rtt') });
    if (!response.ok) {
      const changed = response.status === 412 && 'Somebody else has changed this row. Read it again to see how.';
      return refuse(element, changed || (content.detail ?? `The request failed with ${response.status}.`), content.field);
    }
    if (element.dataset.done) showMessage(element.dataset.done + cost(response));
    if ('reset' in element.dataset) element.reset();
    if (element.dataset.then) location.hash = element.dataset.then.replace('{name}', encodeURIComponent(body?.name));
    load();
  } catch {
    showMessage('No node answered. The request may have been executed: look before you repeat it.');
  }
}

function clearRefusal(form) {
  $('.note.refused', form)?.remove();
  for (const input of $$('[aria-invalid]', form)) input.removeAttribute('aria-invalid');
}

// The text stands beside the field with the name, such as "columns[1].name", or beside one of its parents.
function refuse(form, text, name) {
  if (form.tagName !== 'FORM') return showMessage(text);
  const notice = make('p', { className: 'note refused', role: 'alert' }, text);
  let field = null;
  while (name && !(field = form.elements.namedItem(name))) name = name.slice(0, Math.max(0, name.search(/[.[][^.[]*$/)));
  if (field instanceof RadioNodeList) [field] = field;
  field?.setAttribute('aria-invalid', 'true');
  if (field) field.closest('.column, fieldset, label').after(notice); else form.prepend(notice);
}

// Reads JSON without rounding its numbers.
const exact = text => JSON.parse(text, (_, value, at) => typeof value === 'number' && JSON.rawJSON && at ? JSON.rawJSON(at.source) : value);

const isObject = value => value !== null && typeof value === 'object' && !Array.isArray(value) && !JSON.isRawJSON?.(value);

// A PATCH merges objects (RFC 7396), and a null in it removes a member. So it has only the members that changed, and cannot store a null.
function patch(old, now) {
  if (!isObject(now)) return now;
  const before = new Map(Object.entries(isObject(old) ? old : {}));
  const removed = [...before.keys()].filter(name => !Object.hasOwn(now, name));
  const changed = Object.entries(now).filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(before.get(name)));
  if (changed.some(([, value]) => value === null)) throw new Error('The editor cannot set a member to null. Remove it, or write the row with PUT.');
  return Object.fromEntries([...removed.map(name => [name, null]), ...changed.map(([name, value]) => [name, patch(before.get(name), value)])]);
}

const unescaped = text => text.replace(/\\(?:u[0-9a-fA-F]{4}|[r\\])/g, escape => JSON.parse(`"${escape}"`));

// An empty field of a type other than string is null. Numbers are sent as text, so that the browser does not round them.
// A whole value is not merged into an earlier one.
function valueOf({ value, defaultValue, form, dataset: { type = 'string', whole = form.dataset.whole } }) {
  if (whole !== undefined && value === '') return null;
  if (type === 'string') return value;
  if (type === 'escaped') return unescaped(value);
  if (value.trim() === '') return null;
  if (type === 'json') return whole !== undefined ? exact(value) : patch(defaultValue ? exact(defaultValue) : null, exact(value));
  return type === 'bool' && /^\s*(true|false)\s*$/.test(value) ? JSON.parse(value) : value.trim();
}

// Returns only what was changed; null if a value cannot be sent. An input drops the line breaks of its value.
function changes(form) {
  const body = Object.create(null);
  for (const input of form.elements) {
    if (!input.name || input.disabled) continue;
    const before = input.tagName === 'SELECT' ? ([...input.options].find(option => option.defaultSelected) ?? input.options[0])?.value
      : input.tagName === 'INPUT' ? input.defaultValue.replace(/[\r\n]/g, '') : input.defaultValue;
    if (input.value === before) continue;
    try {
      body[input.name] = valueOf(input);
    } catch (error) {
      clearRefusal(form);
      refuse(form, error instanceof SyntaxError ? `This is not JSON: ${error.message}` : error.message, input.name);
      return null;
    }
  }
  return body;
}

// As in SQL, a name in a list may stand in double quotes.
const namesIn = list => (list.match(/(?:"[^"]*"|[^,])+/g) ?? []).map(item => item.trim()).filter(Boolean)
  .map(item => /^".+"$/.test(item) ? item.slice(1, -1).replaceAll('""', '"') : item);

// The body of a request that creates something. The names of the fields are paths in it, such as "columns[0].name".
function creation(form) {
  const used = $$('.column', form).filter(column => $('input', column).value.trim());
  for (const column of $$('.column', form)) {
    const i = used.indexOf(column), [name, type, key] = $$('input, select', column);
    [name.name, type.name, key.name, key.value] = i < 0 ? ['', '', '', ''] : [`columns[${i}].name`, `columns[${i}].type`, 'primaryKey', name.value.trim()];
  }
  const body = {};
  for (const { name, type, checked, value, dataset } of form.elements) {
    const isBox = type === 'checkbox';
    if (!name || !value?.trim() || (isBox && !checked)) continue;
    const steps = name.match(/\w+/g), last = steps.pop();
    const at = steps.reduce((parent, step, i) => parent[step] ??= /^\d/.test(steps[i + 1] ?? last) ? [] : {}, body);
    at[last] = dataset.type === 'list' ? [...(at[last] ?? []), ...isBox ? [value] : namesIn(value)]
      : dataset.type === 'json' ? JSON.parse(value) : isBox ? true : value.trim();
  }
  return body;
}

function preview(form) {
  const [method, path] = form.dataset.send.split(' ');
  const sent = $('.sent', form);
  if (sent) sent.textContent = curl({ method, path, body: JSON.stringify(creation(form)) });
}

// There is always an empty column at the end.
document.addEventListener('input', ({ target }) => {
  const form = target.closest('form[data-create]');
  if (!form) return;
  const last = $$('.column', form).at(-1);
  if (last?.contains(target) && target.value) {
    const next = last.cloneNode(true);
    $('input', next).value = '';
    last.after(next);
  }
  preview(form);
});

document.addEventListener('submit', event => {
  event.preventDefault();
  const form = event.target;
  if (form.id === 'sign-in') {
    signIn(form.elements.key.value.trim());
    form.reset();
  } else if ('query' in form.dataset) {
    const query = new URLSearchParams([...new FormData(form)].filter(([, value]) => value !== ''));
    const to = `#/${address().split('?')[0]}${query.size ? `?${query}` : ''}`;
    if (to === location.hash) load(); else location.hash = to;
  } else if (form.dataset.send) {
    const body = 'create' in form.dataset ? creation(form) : changes(form);
    if (!body) return;
    if (Object.keys(body).length || 'whole' in form.dataset) send(form, body); else showMessage('Nothing was changed.');
  }
});

document.addEventListener('click', event => {
  const button = event.target.closest('button[data-send]');
  if (button && (!button.dataset.confirm || confirm(button.dataset.confirm))) send(button, button.dataset.body && JSON.parse(button.dataset.body));
});

// --- keys, theme, and the list of places -----------------------------------------------------------------------------------

const palette = $('#palette'), list = $('ul', palette), input = $('input', palette);
let places = [], chosen = 0;

async function openPalette() {
  const actions = $$('button[data-send]:not([data-confirm])').map(button => [button.firstChild.textContent.trim(), () => button.click()]);
  const pages = $$('#nav a').map(link => [link.textContent.replace(/[!\d]+$/, ''), () => link.click()]);
  places = [...pages, ...actions];
  input.value = '';
  chosen = 0;
  palette.showModal();
  listPlaces();
  const { response, content } = await ask('GET', 'v1/databases');
  if (!response.ok) return;
  places = [...pages, ...content.databases.flatMap(database => [
    [database.name, () => location.hash = tablesAt(database.name)],
    ...database.tables.filter(table => !database.unfinishedTables?.includes(table)).flatMap(table => [
      [`${database.name}.${table}`, () => location.hash = tablesAt(database.name, table)],
      [`${database.name}.${table} rows`, () => location.hash = tablesAt(database.name, table, 'rows')],
    ])]), ...actions];
  listPlaces();
}

const found = () => places.filter(([name]) => input.value.toLowerCase().split(/\s+/).every(word => name.toLowerCase().includes(word)));

function listPlaces() {
  chosen = Math.min(chosen, Math.max(0, found().length - 1));
  list.replaceChildren(...found().map(([name], i) => {
    const button = make('button', { className: i === chosen ? 'on' : '' }, name);
    button.addEventListener('click', () => go(i));
    return make('li', {}, button);
  }));
  $('.on', list)?.scrollIntoView({ block: 'nearest' });
}

function go(i) {
  const place = found()[i];
  palette.close();
  place?.[1]();
}

input.addEventListener('input', () => { chosen = 0; listPlaces(); });
palette.addEventListener('click', event => event.target === palette && palette.close());
palette.addEventListener('keydown', event => {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (step) { event.preventDefault(); chosen = (chosen + step + found().length) % (found().length || 1); listPlaces(); }
  if (event.key === 'Enter' && event.target === input) { event.preventDefault(); go(chosen); }
});
$('#open-palette').addEventListener('click', openPalette);
$('.skip').addEventListener('click', event => { event.preventDefault(); page.focus(); });

function setTheme(theme) {
  document.documentElement.dataset.theme = theme;
  localStorage.setItem('theme', theme);
}

const dark = matchMedia('(prefers-color-scheme: dark)');
document.documentElement.dataset.theme = localStorage.getItem('theme') ?? (dark.matches ? 'dark' : 'light');
$('#theme').addEventListener('click', () => setTheme(document.documentElement.dataset.theme === 'dark' ? 'light' : 'dark'));

document.addEventListener('keydown', event => {
  if (palette.open || event.altKey) return;
  if ((event.ctrlKey || event.metaKey) && event.key === 'k') { event.preventDefault(); openPalette(); return; }
  const isTyping = /INPUT|SELECT|TEXTAREA/.test(event.target.tagName);
  if (event.ctrlKey || event.metaKey || (isTyping && event.key !== 'Escape')) return;
  const target = $$('[data-key]').find(element => element.dataset.key.toLowerCase() === event.key.toLowerCase());
  if (target) { event.preventDefault(); target.click(); }
});

addEventListener('hashchange', load);
phone.addEventListener('change', load);
load();
