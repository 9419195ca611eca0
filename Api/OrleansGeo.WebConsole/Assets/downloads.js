// Downloads and counts the rows of a table. Both can take long.
'use strict';

function saveFile(blob, name) {
  const link = make('a', { href: URL.createObjectURL(blob), download: name });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60000);
}

// The file is saved only when it is complete.
async function download({ download: path, name }) {
  const { content, problem } = await readAnswer(await call(path), response => response.blob());
  if (problem) showMessage(sentence(problem.detail)); else saveFile(content, name);
}

async function countRows({ count: path }) {
  for (let next = ''; ;) {
    const { response, content } = await ask('GET', path + next);
    if (!response.ok) return showMessage(sentence(content.detail));
    if (content.count !== null) return showMessage(`${many(content.count, 'row')}.`);
    next = `&page=${encodeURIComponent(content.next)}`;
  }
}

document.addEventListener('click', ({ target }) => {
  const button = target.closest('button[data-download], button[data-count]');
  if (!button) return;
  const read = button.dataset.count ? countRows : download;
  whileBusy(button, () => read(button.dataset).catch(() => showMessage('The connection broke.')));
});
