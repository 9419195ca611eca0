// Lists the requests that this tab has sent, with their cost and a line for curl.
'use strict';
const REQUESTS_MAX = 50;
const sentRequests = () => JSON.parse(sessionStorage.getItem('requests') ?? '[]');

// The key is not part of the line: curl reads it from a variable.
function curl({ method, path, headers, body }) {
  const quote = text => `'${text.replaceAll("'", "'\\''")}'`;
  return [
    'curl', ...method === 'GET' ? [] : ['-X', method], quote(urlOf(path).href),
    ...sessionStorage.getItem('key') ? ['-H', '"Authorization: Bearer $GEO_KEY"'] : [],
    ...Object.entries(withJson(body, headers)).flatMap(([name, value]) => ['-H', quote(`${name}: ${value}`)]),
    ...body === undefined ? [] : ['-d', quote(body)],
  ].join(' ');
}

// The same request again replaces its earlier entry.
function noteRequest(request) {
  const line = curl(request), { method, path, status, rtt } = request, earlier = sentRequests();
  const entry = { method, path, status, rtt, line, at: new Date().toLocaleTimeString('en-GB') };
  try {
    sessionStorage.setItem('requests', JSON.stringify([entry, ...earlier.slice(earlier[0]?.line === line ? 1 : 0)].slice(0, REQUESTS_MAX)));
  } catch {
    // A large row does not fit into the storage of the tab. The list then lacks this request.
  }
  listRequests();
}

function tripBars({ ms, path }, colors) {
  return make('div', { className: 'trips' }, ...path.map(trip =>
    make('i', { style: `width: ${Math.min(300, ms) / 3 / path.length}%; background: ${colors[trip.split('>')[0]]}` })));
}

function listRequests() {
  const list = $('#requests');
  if (!list) return;
  const { table, colors } = list.dataset;
  list.replaceChildren(...sentRequests().filter(({ path }) => path.startsWith(table)).map(({ method, path, status, rtt, line, at }) => {
    const cost = paid(rtt);
    return make('li', {},
      make('div', { className: 'what', title: path },
        make('span', { className: 'mono' }, `${method} ${path.slice(table.length)}`),
        make('b', {}, cost ? `${Math.round(cost.ms)} ms` : '')),
      tripBars(cost ?? { path: [] }, JSON.parse(colors)),
      make('p', { className: 'soft' },
        make('span', { className: status < 400 ? '' : 'alarm' }, `${status}`),
        ` at ${at}, ${cost?.path.length ? arrows(cost.path) : 'no round trip between regions'}`),
      make('details', {}, make('summary', {}, 'curl'), make('code', {}, line)));
  }));
}

page.addEventListener('shown', () => {
  const read = $('#requests')?.dataset.read;
  if (read) noteRequest(JSON.parse(read));
});
