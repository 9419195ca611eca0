// Checks and imports a file, and shows the report.
'use strict';
const FAILURES_SHOWN_MAX = 1000;

// The answer has a line of JSON for each failed row and for the progress. Its last line has the report or a problem.
async function readImport(response, showProgress) {
  if (!response.ok) return readAnswer(response);
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader(), failures = [];
  for (let rest = '', piece; !(piece = await reader.read()).done;) {
    const lines = (rest + piece.value).split('\n');
    rest = lines.pop();
    for (const { failure, progress, report, problem } of lines.map(line => JSON.parse(line))) {
      if (failure) failures.push(failure);
      if (progress) showProgress(progress);
      if (report || problem) return { content: report, problem, failures };
    }
  }
  throw new Error('The answer ended before its report.');
}

function failureList(failures, fileName) {
  if (!failures.length) return [];
  const lines = failures.toSorted((one, other) => one.line - other.line).map(({ line, detail }) => `Line ${line}: ${detail}`);
  const save = () => saveFile(new Blob(lines.map(line => `${line}\n`), { type: 'text/plain' }), `${fileName}.failures.txt`);
  const shown = lines.slice(0, FAILURES_SHOWN_MAX);
  return [
    make('ul', { className: 'failures alarm', tabIndex: 0, ariaLabel: 'Failed lines' }, ...shown.map(line => make('li', {}, line))),
    make('div', { className: 'bar' },
      make('button', { type: 'button', className: 'btn small', onclick: save }, `Download the list of ${many(lines.length, 'failure')}`),
      make('span', { className: 'soft' }, shown.length < lines.length ? `The first ${many(shown.length, 'failure')} are shown.` : '')),
  ];
}

// The notes of the node name the columns that the file lacks, and what becomes of them.
function describeReport({ rows, written, created, replaced, failed, mode, notes, table, preview }) {
  const summary = preview ? `${many(rows - failed, 'row')} can be read, and ${failed} cannot. Nothing was written.`
    : `${many(written, 'row')} written, ${failed} failed.`;
  const counts = `${many(created, 'row')} added, ${many(replaced, 'existing row')} ${mode === 'put' ? 'replaced' : 'changed'}.`;
  const columns = table.columns.filter(({ source }) => source !== null)
    .map(({ name, type }) => `${name} (${type}${table.primaryKey.includes(name) ? ', key' : ''})`);
  return [
    make('p', { className: failed ? 'alarm' : '' }, make('b', {}, summary), preview ? '' : ` ${counts}`),
    ...[`Columns in the file: ${columns.join(', ')}.`, ...notes].map(text => make('p', { className: 'soft' }, text)),
  ];
}

// The node would add the rows to a table that has the name. Returns false after a refusal.
async function checkNewName(form, path) {
  const field = form.elements.table, { response, content } = await ask('GET', path).catch(() => ({}));
  if (response?.status === 404) return true;
  if (!response?.ok) {
    refuse(form, field, sentence(content?.detail ?? 'No node answered. Nothing was written'));
    return false;
  }
  const link = make('a', { href: `${form.dataset.tables}/${encodeURIComponent(content.name)}/rows?new=import` }, 'import into that table');
  refuse(form, field, `The table ${content.name} exists already. Choose another name, or `, link, '.');
  return false;
}

function importRequest(form, isDry) {
  const { file: { files: [file] }, table, options } = form.elements, query = new URLSearchParams(options.value.trim());
  if (isDry) query.set('dryRun', 'true'); else if (table) query.set('create', 'true');
  const tablePath = form.dataset.import + (table ? `/${encodeURIComponent(table.value.trim())}` : '');
  const path = `${tablePath}/rows:import?${query}`;

  // An atomic import refuses an idempotency key.
  const identity = isDry || query.get('atomic') === 'true' ? null : JSON.stringify([path, file.name, file.size, file.lastModified]);
  return { file, tablePath, path, identity, isNewTable: !!table };
}

async function importFile(form, isDry) {
  const { file, tablePath, path, identity, isNewTable } = importRequest(form, isDry), report = $('.report', form);
  const showState = text => report.replaceChildren(make('p', { className: 'soft' }, `${isDry ? 'Checking' : 'Importing'}… ${text}`));
  clearRefusal(form);
  report.replaceChildren();

  // An interrupted import has created its table already.
  if (isNewTable && !unsettled.has(identity) && !await checkNewName(form, tablePath)) return;
  showState('');
  const { content, problem, isUnsettled, failures = [] } = await sendOnce({
    method: 'POST', path, identity, body: file, timeoutMs: Infinity,
    headers: { 'Content-Type': 'application/octet-stream', Accept: 'application/x-ndjson' },
    read: response => readImport(response, ({ line }) => showState(`at line ${line.toLocaleString('en')}`)),
  });
  report.replaceChildren(...problem ? [] : describeReport(content), ...failureList(failures, file.name));
  if (problem) {
    const advice = identity ? 'Import the same file again: no row is written twice.' : 'Look before you try again.';
    const text = [sentence(problem.detail), ...isUnsettled && !isDry ? [`Some rows may be written. ${advice}`] : []].join(' ');
    report.prepend(make('p', { className: 'note' }, text));
  }
  if (!form.isConnected && !isDry) showMessage(`${file.name}: ${report.firstChild.textContent}`);
  if (!isDry) await load();
}

document.addEventListener('submit', ({ target: form, submitter }) => {
  if (form.dataset.import) whileBusy(form, () => importFile(form, submitter.value === 'dry'));
});
