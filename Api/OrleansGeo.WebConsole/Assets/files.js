// Requests of the console that can take long: imports, downloads and counts. It uses the functions of console.js.
'use strict';
const many = (count, word) => `${count.toLocaleString('en')} ${word}${count === 1 ? '' : 's'}`;

// Keeps the button from being pressed again meanwhile.
async function whileBusy(button, work, failed) {
  button.disabled = true;
  try {
    await work();
  } catch {
    showMessage(failed);
  } finally {
    button.disabled = false;
  }
}

function describeReport({ rows, written, failed, failures, notes, table, preview }) {
  const summary = preview ? `${many(rows - failed, 'row')} can be read, and ${failed} cannot. Nothing was written.`
    : `${many(written, 'row')} written, ${failed} failed.`;
  const columns = table.columns.map(({ name, type }) => `${name} (${type}${table.primaryKey.includes(name) ? ', key' : ''})`);
  return [
    make('p', { className: failed ? 'alarm' : '' }, make('b', {}, summary)),
    ...[`Columns: ${columns.join(', ')}.`, ...notes].map(text => make('p', { className: 'soft' }, text)),
    ...failures.slice(0, 10).map(({ line, detail }) => make('p', { className: 'alarm' }, `Line ${line}: ${detail}`)),
  ];
}

async function importFile(form, isDry) {
  const { file, table, options } = form.elements, report = $('.report', form), name = form.dataset.table ?? table.value.trim();
  const query = new URLSearchParams(options.value.trim());
  if (isDry) query.set('dryRun', 'true'); else if (table) query.set('create', 'true');
  report.replaceChildren(make('p', { className: 'soft' }, isDry ? 'Checking…' : 'Importing…'));
  const path = `/v1/databases/${encodeURIComponent(form.dataset.import)}/tables/${encodeURIComponent(name)}/rows:import?${query}`;
  const response = await call(path, { method: 'POST', body: file.files[0], headers: { 'Content-Type': 'application/octet-stream' } })
    .finally(() => report.replaceChildren());
  const content = await response.json();
  report.replaceChildren(...response.ok ? describeReport(content) : [make('p', { className: 'note' }, content.detail)]);
  if (!isDry) load();
}

// The file is saved only when it is complete.
async function download({ download: path, name }) {
  const response = await call(path);
  if (!response.ok) return showMessage((await response.json()).detail);
  const link = make('a', { href: URL.createObjectURL(await response.blob()), download: name });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60000);
}

async function count(path) {
  for (let next = ''; ;) {
    const { response, content } = await ask('GET', path + next);
    if (!response.ok || content.count !== null) return showMessage(response.ok ? `${many(content.count, 'row')}.` : content.detail);
    next = `&page=${encodeURIComponent(content.next)}`;
  }
}

document.addEventListener('submit', ({ target: form, submitter }) => {
  if (!form.dataset.import) return;
  whileBusy(submitter, () => importFile(form, submitter.value === 'dry'), 'The connection broke. Some rows may be written.');
});

document.addEventListener('click', ({ target }) => {
  const button = target.closest('button[data-download], button[data-count]');
  if (button) whileBusy(button, () => button.dataset.count ? count(button.dataset.count) : download(button.dataset), 'The connection broke.');
});
