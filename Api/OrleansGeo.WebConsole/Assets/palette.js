// "Go to": finds a page, a database, one of its objects, or an action of the page that is shown.
'use strict';
const PLACES_SHOWN_MAX = 200;
const palette = $('#palette'), paletteList = $('ul', palette), paletteInput = $('input', palette);

// The groups of places, each with { name, kind, open }, with what is missing in them; and the place that Enter opens.
let places = {}, chosenPlace = 0;

// The page may change while the list is open. An action whose request is another one by then is not sent.
function actionOf(control) {
  const open = () => control.isConnected ? control.click() : showMessage('This action is no longer on the page.');
  return { name: control.dataset.action, kind: 'action', open };
}

function openPalette() {
  const mine = places = {
    pages: $$('#nav a').map(link => ({ name: link.dataset.name, kind: 'page', open: () => link.click() })),
    tables: [], objects: [], actions: $$('[data-action]', page).map(actionOf), gaps: {},
  };
  [paletteInput.value, chosenPlace, $('p', palette).textContent] = ['', 0, ''];
  palette.showModal();
  listPlaces();

  // The node knows the tables at once, but needs a query in each database for the other objects.
  for (const group of ['tables', 'objects']) addPlaces(mine, group);
}

async function addPlaces(groups, group) {
  const { response, content } = await ask('GET', `console/places/${group}`).catch(() => ({}));
  if (groups !== places) return;
  const { places: listed = [], gap, isTemporary } = response?.ok ? content
    : { gap: 'The databases cannot be searched now.', isTemporary: !response || response.status >= 429 };
  groups.gaps[group] = gap && gap + (isTemporary ? ' The console tries again.' : '');
  $('p', palette).textContent = Object.values(groups.gaps).find(Boolean) ?? '';
  if (isTemporary) setTimeout(() => palette.open && groups === places && addPlaces(groups, group), RETRY_MS);
  const chosen = foundPlaces()[chosenPlace];
  groups[group] = listed.map(({ name, kind, address }) => ({ name, kind, open: () => navigate(address) }));
  chosenPlace = chosenPlace && Math.max(0, foundPlaces().indexOf(chosen));
  listPlaces();
}

function foundPlaces() {
  const words = paletteInput.value.toLowerCase().split(/\s+/);
  const isFound = ({ name, kind }) => words.every(word => `${name} ${kind}`.toLowerCase().includes(word));
  return [places.pages, places.actions, places.tables, places.objects].flat().filter(isFound);
}

function listPlaces() {
  const found = foundPlaces(), hidden = found.length - PLACES_SHOWN_MAX;
  const item = (place, i) => make('li', {},
    make('button', { className: i === chosenPlace ? 'on' : '', onclick: () => openPlace(place) },
      place.name, ' ', make('small', {}, place.kind)));
  paletteList.replaceChildren(
    ...found.slice(0, PLACES_SHOWN_MAX).map(item),
    ...hidden > 0 ? [make('li', { className: 'soft' }, `${hidden} more. Type a part of the name.`)] : []);
  $('.on', paletteList)?.scrollIntoView({ block: 'nearest' });
}

function openPlace(place) {
  palette.close();
  place?.open();
}

paletteInput.addEventListener('input', () => { chosenPlace = 0; listPlaces(); });
palette.addEventListener('click', event => event.target === palette && palette.close());
palette.addEventListener('keydown', event => {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key], count = Math.min(foundPlaces().length, PLACES_SHOWN_MAX);
  if (step && count) { event.preventDefault(); chosenPlace = (chosenPlace + step + count) % count; listPlaces(); }
  if (event.key === 'Enter' && event.target === paletteInput) { event.preventDefault(); openPlace(foundPlaces()[chosenPlace]); }
});
$('#open-palette').addEventListener('click', openPalette);

// An element with data-key is clicked by that key.
document.addEventListener('keydown', event => {
  if (palette.open || event.altKey || event.repeat) return;
  if ((event.ctrlKey || event.metaKey) && event.key === 'k') { event.preventDefault(); openPalette(); return; }
  const isTyping = /INPUT|SELECT|TEXTAREA/.test(event.target.tagName);
  if (event.ctrlKey || event.metaKey || (isTyping && event.key !== 'Escape')) return;
  const target = $$('[data-key]').find(element => element.dataset.key.toLowerCase() === event.key.toLowerCase());
  if (target) { event.preventDefault(); target.click(); }
});
