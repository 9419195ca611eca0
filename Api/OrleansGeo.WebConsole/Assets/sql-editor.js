// The box of the page for SQL, its list of tables, and its history.
'use strict';
const SQL_HISTORY_MAX = 50, SQL_HISTORY_CHARS_MAX = 20000;

// The text of each database. It lasts while other pages are open, and reaches another database only if the user chooses that one for it.
const sqlDrafts = new Map();

// The box that is shown, and the database whose text it has.
let sqlShown = {};

// The statement of a link that is opening this page.
let linkedSql = null;

const sqlBox = () => $('#sql textarea');
const sqlDatabase = () => $('#sql select').value;
const keepDraft = () => sqlDrafts.set(sqlDatabase(), sqlBox().value);

// The text that was typed while no database existed belongs to the first one.
function showDraft() {
  const box = sqlBox(), database = sqlDatabase();
  if (box === sqlShown.box && sqlShown.database === $('#sql').dataset.noDatabase && box.value) keepDraft();
  if (box !== sqlShown.box || database !== sqlShown.database) box.value = sqlDrafts.get(database) ?? '';
  sqlShown = { box, database };
}

function chooseSqlDatabase() {
  if (sqlBox().value) keepDraft();
  showDraft();
  navigate(`#/sql?db=${encodeURIComponent(sqlDatabase())}`);
}

// --- statements ---------------------------------------------------------------------------------------------------------

// A semicolon ends a statement only outside of these tokens. A string without its end takes the rest, which the node then refuses.
const SQL_TOKEN = new RegExp([
  /--[^\n\r]*|\/\*/, /[eE]'(?:[^'\\]|\\[^]|''|'\s*[\n\r]\s*')*'?/, /'[^']*'?|"[^"]*"?/,
  /(\$(?:[A-Za-z_\x80-\uffff][\w\x80-\uffff]*)?\$)[^]*?(?:\1|$)/, /[A-Za-z_\x80-\uffff][\w$\x80-\uffff]*|\S/,
].map(part => part.source).join('|'), 'g');

// Comments nest.
function endOfComment(text, at) {
  const marks = /\/\*|\*\//g;
  marks.lastIndex = at;
  for (let depth = 1, mark; depth > 0; depth += mark[0] === '/*' ? 1 : -1) if (!(mark = marks.exec(text))) return text.length;
  return marks.lastIndex;
}

// Returns where each statement begins and ends, without its semicolon and the comments around it.
function sqlStatements(text) {
  const tokens = new RegExp(SQL_TOKEN), statements = [];
  for (let token, open = null; (token = tokens.exec(text));) {
    if (token[0] === '/*') tokens.lastIndex = endOfComment(text, tokens.lastIndex);
    else if (token[0] === ';') open = null;
    else if (!token[0].startsWith('--')) {
      if (!open) statements.push(open = { from: token.index });
      open.to = tokens.lastIndex;
    }
  }
  return statements;
}

const hasSelection = box => box.value.slice(box.selectionStart, box.selectionEnd).trim() !== '';

// The part of the box that Run sends.
const chosenPart = box => hasSelection(box) ? { from: box.selectionStart, to: box.selectionEnd } : { from: 0, to: box.value.length };

// The first selected statement, or else the one at the cursor.
function chosenStatement(box) {
  const { from, to } = chosenPart(box);
  const all = sqlStatements(box.value.slice(from, to)).map(one => ({ from: from + one.from, to: from + one.to }));
  return all.findLast(one => one.from <= box.selectionStart) ?? all[0];
}

// --- inserting ----------------------------------------------------------------------------------------------------------

// Only execCommand makes a change that Ctrl+Z undoes.
function typeSql(text, from, to) {
  const box = sqlBox();
  box.focus();
  box.setSelectionRange(from, to);
  if (!document.execCommand('insertText', false, text)) box.setRangeText(text, from, to, 'end');
  keepDraft();
}

// After other statements it is selected, so that Run sends it alone.
function appendSql(text) {
  const box = sqlBox(), before = box.value.trimEnd(), last = sqlStatements(before).at(-1);
  if (last && !before.includes(';', last.to)) typeSql(';', last.to, last.to);
  const end = box.value.trimEnd().length;
  typeSql(end ? `\n\n${text}` : text, end, box.value.length);
  if (end) box.setSelectionRange(end + 2, box.value.length);
  labelRunButton();
}

function labelRunButton() {
  const label = $('#sql [value=run] span');
  if (label) label.textContent = hasSelection(sqlBox()) ? 'Run selection' : 'Run';
}

// A table opens if only its columns match.
function filterTables() {
  const wanted = $('#sql-filter')?.value.trim().toLowerCase() ?? '';
  for (const table of $$('#sql-tables > li')) {
    const found = $$('[data-name]', table).findIndex(name => name.textContent.toLowerCase().includes(wanted));
    table.hidden = found < 0;
    if (wanted) $('details', table).open = found > 0;
  }
}

// --- history: texts can have secrets, so it stays in this tab, and ends with its key -------------------------------------------

const sqlHistory = () => JSON.parse(sessionStorage.getItem('sql-history') ?? '[]');

function keepHistory(entries) {
  try {
    sessionStorage.setItem('sql-history', JSON.stringify(entries.slice(0, SQL_HISTORY_MAX)));
  } catch {
    showMessage('The browser has no room for the history.');
  }
  listHistory();
}

// The same text again replaces its earlier entry.
function remember(database, text, outcome) {
  if (text.length > SQL_HISTORY_CHARS_MAX) return;
  const others = sqlHistory().filter(one => one.database !== database || one.text !== text);
  keepHistory([{ database, text, outcome, at: new Date().toLocaleTimeString('en-GB') }, ...others]);
}

function listHistory() {
  const place = $('#sql-history');
  if (!place) return;
  const all = sqlHistory(), entries = all.filter(one => one.database === sqlDatabase());
  const item = ({ text, outcome, at }) => make('li', {},
    make('button', { title: text.slice(0, 1000), onclick: () => appendSql(text) },
      make('code', {}, text.slice(0, 300)), make('small', {}, `${at} · ${outcome}`)));
  place.replaceChildren(
    make('div', { className: 'head' }, make('h2', {}, 'History'),
      make('button', { className: 'btn small quiet', hidden: !all.length, onclick: () => keepHistory([]) }, 'Clear')),
    entries.length ? make('ol', {}, ...entries.map(item))
      : make('p', { className: 'soft' }, 'What you run is listed here, and stays in this tab.'));
}

document.addEventListener('click', ({ target }) => {
  const { insert, statement } = target.closest('#sql-tables button')?.dataset ?? {};
  if (insert) typeSql(insert, sqlBox().selectionStart, sqlBox().selectionEnd);
  if (statement) appendSql(statement);
  linkedSql = target.closest('a[data-statement]')?.dataset.statement;
});

document.addEventListener('input', ({ target }) => {
  if (target.matches('#sql textarea')) keepDraft();
  if (target.matches('#sql select')) chooseSqlDatabase();
  if (target.matches('#sql-filter')) filterTables();
});

for (const name of ['selectionchange', 'input']) document.addEventListener(name, labelRunButton);

page.addEventListener('shown', () => {
  if (!sqlBox()) return;
  showDraft();
  if (linkedSql) appendSql(linkedSql);
  linkedSql = null;
  labelRunButton();
  filterTables();
  listHistory();
});
