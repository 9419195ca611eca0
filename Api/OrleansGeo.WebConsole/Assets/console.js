// Loads the page that the address names into the window, and loads it again as often as the page asks.
'use strict';
const RETRY_MS = 1500;
const phone = matchMedia('(max-width: 700px)');
const address = () => location.hash.slice(2) || 'map';
let timer = 0, loading = null;

// The database of the last page that showed one.
let chosenDatabase = null;

// Screen readers read the text again whenever it is written.
function trouble(text) {
  const place = $('#trouble');
  if (place.textContent !== text) place.textContent = text;
}

// Opens an address, and resolves when its page is shown.
function navigate(hash) {
  if (hash !== location.hash) history.pushState(null, '', hash);
  return load();
}

// A page that works on one database has it in its address. So no link, key or reload changes the database unnoticed.
function addChosenDatabase() {
  const [path, query] = address().split('?'), choices = new URLSearchParams(query);
  if (chosenDatabase === null || choices.has('db') || !$$('#nav [data-takes-database]').some(link => link.dataset.page === path)) return;
  choices.set('db', chosenDatabase);
  history.replaceState(null, '', `#/${path}?${choices}`);
}

// The node answers 304 if a page that is costly to render still has the version that the window shows.
function fetchPage(wanted, isRefresh) {
  const [path, query = ''] = wanted.split('?'), version = isRefresh && page.dataset.shown === wanted && $('#content').dataset.version;
  const choices = [query, phone.matches && 'narrow=1'].filter(Boolean).join('&');
  return ask('GET', `console/${path}?${choices}`, undefined, version ? { 'If-None-Match': version } : {});
}

async function load({ isRefresh = false } = {}) {
  clearTimeout(timer);
  addChosenDatabase();
  $('#sign-out').hidden = !sessionStorage.getItem('key');
  const wanted = address(), mine = loading = {};
  const answer = await fetchPage(wanted, isRefresh).catch(() => null);
  if (mine !== loading) return;
  const nextMs = showAnswer(answer, wanted);
  if (nextMs) timer = setTimeout(refresh, nextMs);
}

function refresh() {
  if (document.hidden) document.addEventListener('visibilitychange', refresh, { once: true }); else load({ isRefresh: true });
}

// Returns the milliseconds until the next load; 0 for never.
function showAnswer(answer, wanted) {
  if (!answer) {
    trouble('No node answers. The page shows the last known state, and tries again.');
    return RETRY_MS;
  }
  const { response: { ok, status }, content } = answer;
  $('#sign-in').hidden = status !== 401;
  if (ok || status === 304) {
    trouble('');
    if (ok) show(content, wanted);
    return +$('#content').dataset.refresh || ($('[data-retry]', page) ? RETRY_MS : 0);
  }
  const isTemporary = status >= 500 || status === 429, isSignedOut = status === 401 && !sessionStorage.getItem('key');
  trouble(isSignedOut ? '' : sentence(content.detail ?? (isTemporary ? `The node answered with ${status}` : 'This page does not exist')));
  if (isTemporary) return RETRY_MS;
  page.replaceChildren();
  delete page.dataset.shown;
  return 0;
}

function show(html, wanted) {
  const before = focusState();
  if (page.dataset.shown?.split('?')[0] === wanted.split('?')[0]) {
    morph(page.firstElementChild, rendered(html));
  } else {
    page.replaceChildren(rendered(html));
    scrollTo(0, 0);
    page.dispatchEvent(new Event('opened'));
  }
  showNavigation(page.dataset.shown !== wanted);
  page.dataset.shown = wanted;
  chosenDatabase = $('[data-database]', page)?.dataset.database ?? chosenDatabase;
  for (const place of $$('[data-node-address]:empty', page)) place.textContent = urlOf('./').href.replace(/\/$/, '');
  page.dispatchEvent(new Event('shown'));
  placeFocus(before);
}

function showNavigation(isNewAddress) {
  const { dataset } = $('#content');
  for (const link of $$('#nav a')) {
    const badge = $('i', link), text = dataset[link.dataset.page], isCurrent = link.dataset.page === dataset.section;
    [link.ariaCurrent, badge.hidden, badge.textContent] = [isCurrent ? 'page' : null, !text, text ?? ''];
    if (isCurrent) document.title = `${link.dataset.name} · OrleansGeo`;

    // On a phone the bar has more pages than fit.
    if (isCurrent && isNewAddress) $('#nav').scrollTo(link.offsetLeft - ($('#nav').clientWidth - link.offsetWidth) / 2, 0);
  }
}

// --- focus --------------------------------------------------------------------------------------------------------------

// A panel that a link has opened has data-panel, whose value tells its content from that of other panels.
const openPanel = () => $('[data-panel]', page);
const panelName = () => openPanel()?.dataset.panel;
const focusState = () => ({ focused: page.contains(document.activeElement) ? document.activeElement : null, panel: panelName() });

// The link that has opened the panel.
let panelOpener = null;

// A new panel comes into view and gets the focus. Otherwise the focus stays, also if its element was replaced.
function placeFocus({ focused, panel }) {
  if (panelName() !== undefined && panelName() !== panel) {
    panelOpener = focused;
    openPanel().focus({ preventScroll: true });
    openPanel().scrollIntoView({ block: 'nearest' });
  } else if (focused && (document.activeElement ?? document.body) === document.body) {
    const isClosed = panel !== undefined && panelName() === undefined;
    const heir = [focused, focused.id && document.getElementById(focused.id), isClosed && panelOpener].find(one => one?.isConnected);
    (heir ?? page).focus({ preventScroll: heir !== panelOpener });
  }
}

$('.skip').addEventListener('click', event => { event.preventDefault(); page.focus(); });
addEventListener('hashchange', () => load());
phone.addEventListener('change', () => load());

// All scripts have run by then.
addEventListener('DOMContentLoaded', () => load());
