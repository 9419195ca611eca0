// Shows each operation that this tab has started, below every page, until the operation ends. The node renders its card.
'use strict';
const OPERATION_POLL_MS = 700;
const started = $('#started');

// The end of each operation that is being followed, by its id.
const followed = new Map();

function storeFollowed() {
  if (followed.size) sessionStorage.setItem('operations', JSON.stringify([...followed.keys()]));
  else sessionStorage.removeItem('operations');
}

// Resolves with the state in which the operation has ended; null if that cannot be read.
function follow({ id, what }) {
  if (!followed.has(id)) {
    removeFinished();
    document.getElementById(`started-${id}`)?.remove();
    const title = make('h2', {}, capital(what ?? 'an operation'));
    const card = make('li', { className: 'op', id: `started-${id}` }, make('div', {}, title, make('p', {}, 'Started.')));
    started.append(card);
    followed.set(id, untilEnded(id, card).finally(() => { followed.delete(id); storeFollowed(); load(); }));
    storeFollowed();
  }
  return followed.get(id);
}

async function untilEnded(id, card) {
  for (;;) {
    const { response, content } = await ask('GET', `console/operations/${encodeURIComponent(id)}`).catch(() => ({}));
    if (response?.ok) {
      morph(card, rendered(content));
      if (card.dataset.ended) return card.dataset.ended;
    } else if ([403, 404].includes(response?.status)) {
      showUnread(card, `Its state cannot be read: ${content.detail ?? 'it is unknown'}`, true);
      return null;
    } else {
      showUnread(card, 'Its state cannot be read now. The console tries again.', false);
    }
    await new Promise(resume => setTimeout(resume, OPERATION_POLL_MS));
  }
}

function showUnread(card, text, isLast) {
  const dismiss = make('button', { className: 'btn small' }, 'Dismiss');
  dismiss.dataset.dismiss = '';
  if ($('p', card).textContent === text) return;
  card.replaceChildren(make('div', {}, $('h2', card), make('p', { className: 'alarm' }, text)), ...isLast ? [dismiss] : []);
}

// A failure stays until the user dismisses it.
const removeFinished = () => $$('[data-ended]:not([data-ended=failed])', started).forEach(card => card.remove());

started.addEventListener('click', ({ target }) => target.closest('[data-dismiss]')?.closest('li').remove());
page.addEventListener('opened', removeFinished);

// The reason of a failure can have keys of rows, which the next key may not read.
page.addEventListener('signed-in', () => $$('[data-ended]', started).forEach(card => card.remove()));
addEventListener('DOMContentLoaded', () => JSON.parse(sessionStorage.getItem('operations') ?? '[]').forEach(id => follow({ id })));
