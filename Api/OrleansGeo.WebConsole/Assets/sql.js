// The page for SQL. It uses the functions of the other scripts. Values become text nodes, and never markup.
'use strict';
const SQL_ROWS_MAX = 1000, SQL_CHARS_MAX = 2000, SQL_TIMEOUT_MS = 60000;

// The text lasts while other pages are open. It is not stored, because it may have secrets.
let sqlDraft = '', isSqlRunning = false;

// The key of each write whose outcome is unknown, by its database and text. If it is run again unchanged, it takes effect once.
const unsettledSql = new Map();

function sqlCell(value) {
  if (value === null) return make('td', {}, make('i', { className: 'dim null' }, 'null'));
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  return make('td', {}, make('span', {}, text.length > SQL_CHARS_MAX ? `${text.slice(0, SQL_CHARS_MAX)}…` : text));
}

function sqlResult({ command, rowCount, columns, rows, notices = [] }) {
  const count = rowCount === undefined ? '' : ` ${JSON.stringify(rowCount)}`;
  const facts = [make('b', { className: 'mono' }, (command === 'INSERT' ? 'INSERT 0' : command) + count)];
  if (rows.length > SQL_ROWS_MAX) facts.push(make('span', {}, `The first ${many(SQL_ROWS_MAX, 'row')} of ${rows.length.toLocaleString('en')} are shown.`));
  const table = make('table', {},
    make('thead', {}, make('tr', {}, ...columns.map(({ name, type }) => make('th', { title: type, scope: 'col' }, name)))),
    make('tbody', {}, ...rows.slice(0, SQL_ROWS_MAX).map(row => make('tr', {}, ...row.map(sqlCell)))));
  return make('section', { className: 'panel' },
    ...columns.length ? [make('div', { className: 'rows', tabIndex: 0 }, table)] : [],
    make('div', { className: 'paid' }, ...facts, ...notices.map(text => make('span', {}, `Notice: ${text}`))));
}

// The position counts code points, from 1. The cursor of the box moves there too.
function sqlPlace(box, sql, position) {
  const before = [...sql].slice(0, position - 1).join(''), lines = before.split('\n');
  const [, marked, rest] = /^([\p{L}\p{N}_$]+|.?)(.*)/u.exec(sql.slice(before.length));
  if (box.value === sql) box.setSelectionRange(before.length, before.length);
  return make('p', { className: 'mono place' },
    `Line ${lines.length}: ${lines.at(-1).slice(-60)}`, make('mark', {}, marked || ' '), rest.slice(0, 60));
}

function sqlProblem(box, sql, isUnsettled, { detail, facts: { sqlstate, position } = {} }) {
  return make('div', { className: 'note', role: 'alert' },
    make('p', {}, detail ?? 'The request failed.', ...sqlstate ? [' ', make('b', { className: 'nowrap' }, `SQLSTATE ${sqlstate}`)] : []),
    ...position ? [sqlPlace(box, sql, +position)] : [],
    ...isUnsettled ? [make('p', {}, 'The statements may have taken effect. Run them again unchanged to find out: they take effect only once.')] : []);
}

function sqlCost(response) {
  const node = response.headers.get('Geo-Served-By')?.replace(';region=', ' in ');
  return node ? [make('p', { className: 'soft', role: 'status' }, `Answered by ${node}:${cost(response)}.`)] : [];
}

// Returns the elements that show the answer.
async function sendSql(form, database, sql) {
  const mayWrite = new RegExp(`\\b(${form.dataset.writes})\\b`, 'i').test(sql);
  const name = `${database} ${sql}`, earlier = unsettledSql.get(name), key = earlier ?? (mayWrite ? randomText() : null);
  if (key) unsettledSql.set(name, key);
  try {
    const response = await call(`v1/databases/${encodeURIComponent(database)}/sql`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', 'Geo-Int64': 'string', 'Geo-Timeout-Ms': SQL_TIMEOUT_MS, ...key && { 'Idempotency-Key': key } },
      body: JSON.stringify({ sql }),
      signal: AbortSignal.timeout(SQL_TIMEOUT_MS + 10000),
    });
    const content = exact(await response.text());

    // A refusal of a repetition tells nothing about the first request, unless it is the recorded outcome.
    const isUnknown = [500, 502, 504].includes(response.status) || content.code === 'idempotency-in-flight';
    if (response.ok || (!isUnknown && (!earlier || content.facts?.recorded))) unsettledSql.delete(name);
    if (!response.ok) return [sqlProblem(form.elements.sql, sql, unsettledSql.has(name), content), ...sqlCost(response)];
    if (content.results.some(({ command }) => command.endsWith('DATABASE'))) load();
    return [...sqlCost(response), ...content.results.map(sqlResult)];
  } catch {
    return [sqlProblem(form.elements.sql, sql, unsettledSql.has(name), { detail: 'No node answered.' })];
  }
}

document.addEventListener('submit', async ({ target: form }) => {
  if (form.id !== 'sql' || isSqlRunning) return;
  const { database, sql } = form.elements, output = $('#sql-output'), button = $('button', form);

  // Otherwise the page would choose another database by itself after this one is dropped.
  history.replaceState(null, '', `#/sql?db=${encodeURIComponent(database.value)}`);
  button.disabled = isSqlRunning = true;
  output.replaceChildren(make('p', { className: 'soft', role: 'status' }, 'Running…'));
  output.replaceChildren(...await sendSql(form, database.value, sql.value));
  button.disabled = isSqlRunning = false;
});

document.addEventListener('keydown', event => {
  const form = event.target.closest?.('#sql');
  if (form && event.key === 'Enter' && (event.ctrlKey || event.metaKey)) { event.preventDefault(); if (!event.repeat) form.requestSubmit(); }
});

document.addEventListener('input', ({ target }) => {
  if (target.matches('#sql textarea')) sqlDraft = target.value;
  if (target.matches('#sql select')) location.hash = `#/sql?db=${encodeURIComponent(target.value)}`;
});

page.addEventListener('shown', () => {
  const box = $('#sql textarea');
  if (box) box.value ||= sqlDraft;
});
