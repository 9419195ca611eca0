// Runs and cancels the statements of the page for SQL. Values become text nodes, and never markup.
'use strict';
const SQL_ROWS_MAX = 1000, SQL_CHARS_MAX = 2000, SQL_TIMEOUT_MS = 60000, SQL_CANCEL_TRIES_MAX = 5;
const TYPED_EXPLAIN = /^\s*explain\s+(analy[sz]e\s+)?(?=select|with|insert|upsert|update|delete|merge|values|table)/i;

// The request that is running, or null, and the elements that show it or the last answer. Both last while other pages are open.
let sqlRun = null, sqlOutput = [];

const sqlAlign = type => /^(smallint|integer|bigint|real|double precision|numeric(\(.*\))?)$/.test(type) ? 'num' : '';

const sqlStatus = (title, text) => make('p', { className: 'panel pad', role: 'status' }, make('b', {}, title), ` ${text}`);

function sqlCell(value, className) {
  if (value === null) return make('td', { className }, make('i', { className: 'dim null' }, 'null'));
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  return make('td', { className }, make('span', {}, text.length > SQL_CHARS_MAX ? `${text.slice(0, SQL_CHARS_MAX)}…` : text));
}

function sqlResult({ command, rowCount, columns, rows, notices = [] }, marks) {
  if (command === 'EXPLAIN' && columns[0].type === 'json') return sqlPlan(rows[0][0], marks);
  const aligns = columns.map(({ type }) => sqlAlign(type));
  const count = rowCount === undefined ? '' : ` ${JSON.stringify(rowCount)}`;
  const facts = [make('b', { className: 'mono' }, (command === 'INSERT' ? 'INSERT 0' : command) + count)];
  if (rows.length > SQL_ROWS_MAX) {
    facts.push(make('span', {}, `The first ${many(SQL_ROWS_MAX, 'row')} of ${rows.length.toLocaleString('en')} are shown.`));
  }
  const headings = columns.map(({ name, type }, i) => make('th', { title: type, scope: 'col', className: aligns[i] }, name));
  const table = make('table', {},
    make('thead', {}, make('tr', {}, ...headings)),
    make('tbody', {}, ...rows.slice(0, SQL_ROWS_MAX).map(row => make('tr', {}, ...row.map((value, i) => sqlCell(value, aligns[i]))))));
  return make('section', { className: 'panel' },
    ...columns.length ? [make('div', { className: 'rows', tabIndex: 0 }, table)] : [],
    make('div', { className: 'paid' }, ...facts, ...notices.map(text => make('span', {}, `Notice: ${text}`))));
}

// The cursor of the box moves to the place too, unless that would end a selection.
function sqlPlace({ box, whole }, at) {
  const lines = whole.slice(0, at).split('\n');
  const [, marked, rest] = /^([\p{L}\p{N}_$]+|.?)(.*)/u.exec(whole.slice(at));
  if (box.value === whole && !hasSelection(box)) box.setSelectionRange(at, at);
  return make('p', { className: 'mono place' },
    `Line ${lines.length}: ${lines.at(-1).slice(-60)}`, make('mark', {}, marked || ' '), rest.slice(0, 60));
}

// Shows where an error is. Its position counts the code points of the sent text, and both facts count from 1.
function sqlCulprit(run, position, number) {
  const statements = sqlStatements(run.sql);
  const offset = position ? [...run.sql].slice(0, position - 1).join('').length : statements[number - 1]?.from;
  if (offset === undefined) return [];
  const index = Math.max(0, statements.findLastIndex(({ from }) => from <= offset));
  return [
    ...statements.length > 1 ? [make('p', {}, make('b', {}, `Statement ${index + 1} of ${statements.length} failed.`))] : [],
    sqlPlace(run, run.from + Math.max(0, offset - run.prefix.length)),
  ];
}

// Returns the outcome for the history, and the elements that show it.
function sqlProblem(run, isUnsettled, { code, detail, facts: { sqlstate, position, statement, completed, operation } = {} }) {
  if (code === 'request-cancelled' && !isUnsettled) {
    const kept = completed ? `The changes of the first ${many(+completed, 'statement')} stay.` : 'The transaction was rolled back.';
    return { outcome: 'cancelled', shown: [sqlStatus('Cancelled.', kept)] };
  }
  if (operation) follow({ id: operation });
  const retry = 'The statements may have taken effect. Run them again unchanged to find out: they take effect only once.';
  const note = make('div', { className: 'note', role: 'alert' },
    make('p', {}, detail ?? 'The request failed.', ...sqlstate ? [' ', make('b', { className: 'nowrap' }, `SQLSTATE ${sqlstate}`)] : []),
    ...sqlCulprit(run, position && +position, statement && +statement),
    ...isUnsettled ? [make('p', {}, retry)] : []);
  return { outcome: isUnsettled ? 'outcome unknown' : 'failed', shown: [note] };
}

function sqlCost(run, response) {
  const node = response.headers.get('Geo-Served-By')?.replace(';region=', ' in ');
  return node ? [make('p', { className: 'soft', role: 'status' }, `Database ${run.database}, answered by ${node}:${cost(response)}.`)] : [];
}

function sqlAnswer(run, response, results) {
  const last = results.at(-1), rows = last?.rowCount === undefined ? 'done' : many(+JSON.stringify(last.rowCount), 'row');
  const late = sqlStatus('Not cancelled.', 'The statements had already finished.');
  return {
    outcome: !run.prefix ? rows : run.executes ? 'analyzed' : 'explained',
    shown: [
      ...run.isCancelled ? [late] : [], ...run.executes ? sqlCost(run, response) : [],
      ...results.map(result => sqlResult(result, run.marks)),
    ],
  };
}

async function sendSql(run) {
  const { response, content, problem, isUnsettled } = await sendOnce({
    method: 'POST', path: run.path, body: JSON.stringify({ sql: run.sql, application: run.application }),
    headers: { 'Content-Type': 'application/json', 'Geo-Int64': 'string', 'Geo-Timeout-Ms': SQL_TIMEOUT_MS },
    identity: run.mayWrite ? JSON.stringify([run.path, run.sql]) : null,
    read: answer => readAnswer(answer, async () => exact(await answer.text())),
  });
  if (!problem) return sqlAnswer(run, response, content.results);
  const { outcome, shown } = sqlProblem(run, isUnsettled && run.mayWrite, problem);
  return { outcome, shown: [...shown, ...response ? sqlCost(run, response) : []] };
}

// Returns null when a node has taken the cancellation, and else the reason. A request that is still on its way is not listed yet.
async function signalSql(run) {
  const sql = 'SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE application_name = $1';
  try {
    for (let tries = 0; tries < SQL_CANCEL_TRIES_MAX && sqlRun === run; tries++) {
      const { response, content } = await ask('POST', run.path, { sql, parameters: [run.application] });
      if (!response.ok) return content.detail ?? `status ${response.status}`;
      if (content.results[0].rows.some(([isTaken]) => isTaken)) return null;
      await new Promise(resume => setTimeout(resume, 400));
    }
    return 'no node that answers has the statements';
  } catch {
    return 'no node answered';
  }
}

// The request stays open, because only its answer tells whether it took effect.
async function cancelSql(run, status, button) {
  button.disabled = run.isCancelled = true;
  status.textContent = 'Cancelling…';
  const reason = await signalSql(run);
  if (reason === null) return;
  status.textContent = `The statements may still be running. The cancellation failed: ${reason}`;
  button.disabled = false;
}

function sqlProgress(run) {
  const status = make('span', { role: 'status' }, 'Running…');
  const button = make('button', { className: 'btn small harm', onclick: () => cancelSql(run, status, button) }, 'Cancel');
  return make('div', { className: 'panel pad running' }, status, button);
}

function showSql() {
  $('#sql-output')?.replaceChildren(...sqlOutput);
  if (sqlBox()) $('#sql').ariaBusy = sqlRun && 'true';
}

// Returns the request for a button; null if there is no statement. EXPLAIN applies to one statement, and would execute those after it.
function sqlRequest(form, action) {
  const box = form.elements.sql, whole = box.value, database = form.elements.database.value;
  const part = action === 'run' ? chosenPart(box) : chosenStatement(box);
  if (!part) return null;
  const text = whole.slice(part.from, part.to);
  const [typed = '', analyze] = TYPED_EXPLAIN.exec(text) ?? [];
  const analyzes = action === 'run' ? !!analyze : action === 'analyze';
  const prefix = action === 'run' && !typed ? '' : `EXPLAIN (${analyzes ? 'ANALYZE, ' : ''}FORMAT JSON) `;
  const executes = !prefix || analyzes || sqlStatements(text).length > 1;
  return {
    box, whole, database, prefix, executes, text: text.trim(), from: part.from + typed.length, sql: prefix + text.slice(typed.length),
    mayWrite: executes && new RegExp(`\\b(${form.dataset.writes})\\b`, 'i').test(text), marks: JSON.parse(form.dataset.marks),
    path: `v1/databases/${encodeURIComponent(database)}/sql`, application: `console ${randomText().slice(0, 8)}`,
  };
}

document.addEventListener('submit', async ({ target: form, submitter }) => {
  if (!form.matches('#sql') || sqlRun) return;
  const action = submitter?.value ?? 'run', run = sqlRequest(form, action);
  if (!run || (action === 'analyze' && run.mayWrite && !confirm('Analyze executes the statement, and its changes stay. Continue?'))) return;

  // Otherwise the page would choose another database by itself after this one is dropped.
  history.replaceState(null, '', `#/sql?db=${encodeURIComponent(run.database)}`);
  [sqlRun, sqlOutput] = [run, [sqlProgress(run)]];
  showSql();
  const key = sessionStorage.getItem('key');
  try {
    const { outcome, shown } = await sendSql(run);
    sqlOutput = shown;
    if (key === sessionStorage.getItem('key')) remember(run.database, run.text, outcome);
  } finally {
    sqlRun = null;
    showSql();
  }

  // The lists of databases and tables may have changed.
  if (run.mayWrite && sqlBox()) load();
});

document.addEventListener('keydown', event => {
  const form = event.target.closest?.('#sql');
  if (!form || event.key !== 'Enter' || !(event.ctrlKey || event.metaKey)) return;
  event.preventDefault();
  if (!event.repeat) form.requestSubmit();
});

// Elements that are put in again would lose their scrolling.
page.addEventListener('shown', () => {
  if (sqlRun || !$('#sql-output')?.firstChild) showSql();
});

page.addEventListener('signed-in', () => { sqlOutput = sqlRun ? sqlOutput : []; });
