// Sends what buttons and forms ask for, once. Their attributes describe the request:
//
//   data-send        the method and the path
//   data-body        the body of a button. That of a form comes from its fields
//   data-if-match    the version that the row must still have
//   data-write       the members of a write in a batch, for a row whose key cannot stand in a path
//   data-in-turn     members that need a request each, in their order
//   data-no-key      the endpoint does not honour an Idempotency-Key
//   data-long        the answer may take hours
//   data-on-CODE     the message for a problem with this code, instead of its detail
//   data-confirm     a question to ask first
//   data-done        the message after success; {name} is a member of the answer. An operation is shown instead, until it ends
//   data-then        the address to open after success, with the same placeholders
'use strict';

// --- the guard ----------------------------------------------------------------------------------------------------------

// Runs the work of a button or form, unless its earlier work is still running. The button keeps its focus, which a disabled one would lose.
async function whileBusy(control, work) {
  const owner = control.closest('form') ?? control;
  if (owner.ariaBusy) return;
  owner.ariaBusy = 'true';
  try {
    await work();
  } finally {
    owner.ariaBusy = null;
  }
}

// A node nearby answers between the two clicks of a double click. So the second click is dropped, and so are the repeats of a held key.
document.addEventListener('click', event => {
  if (event.detail < 2 || !event.target.closest('button.btn')) return;
  event.preventDefault();
  event.stopPropagation();
}, true);

document.addEventListener('keydown', event => {
  if (event.repeat && event.key === 'Enter' && event.target.matches('button, input, select')) event.preventDefault();
}, true);

// --- requests -----------------------------------------------------------------------------------------------------------

// The status of a batch is 200 even if its only write has failed. Problems name the columns by their place in the batch.
async function readBatch(response) {
  const answer = await readAnswer(response), problem = answer.problem ?? answer.content.results[0].problem;
  return problem ? { problem: { ...problem, field: problem.field?.replace(/^writes\[0\]\.row\./, '') } } : answer;
}

async function send({ dataset }, values) {
  const [method, path] = dataset.send.split(' '), headers = dataset.ifMatch ? { 'If-Match': dataset.ifMatch } : {};
  const body = JSON.stringify(dataset.write ? { writes: [{ ...exact(dataset.write), row: values }] } : values);
  const answer = await sendOnce({
    method, path, body, headers: withJson(body, headers), read: dataset.write ? readBatch : readAnswer,
    identity: 'noKey' in dataset ? null : JSON.stringify([method, path, headers, body]),
    timeoutMs: 'long' in dataset ? Infinity : undefined,
  });
  const { response } = answer;
  if (response) noteRequest({ method, path, headers, body, status: response.status, rtt: response.headers.get('Geo-Rtt') });
  return answer;
}

const filled = (template, content, encode = String) => template.replace(/\{(\w+)\}/g, (_, name) => encode(content[name]));

function showProblem(control, { problem, isUnsettled }, before) {
  const form = control.closest('form'), field = form && fieldAt(form, problem.field), isOutdated = problem.status === 412;
  const advice = 'noKey' in control.dataset ? 'Look before you try again.' : 'Try again unchanged to find out: it takes effect only once.';
  const text = [
    before,
    isOutdated ? 'Somebody else has changed this row.' : control.getAttribute(`data-on-${problem.code}`) ?? wordsOf(problem, field),
    isUnsettled && `The request may have taken effect. ${advice}`,
  ].filter(Boolean).join(' ');
  if (!form?.isConnected) return showMessage(text);
  const readAgain = () => { clearRefusal(form); load(); };
  const button = make('button', { type: 'button', className: 'btn small', onclick: readAgain }, 'Read it again');
  refuse(form, field, text, ...isOutdated ? [' ', button] : []);
}

async function showSuccess(control, { response, content }) {
  const { done, then } = control.dataset, isOperation = response.status === 202;
  if (isOperation) follow(content); else if (done) showMessage(filled(done, content) + cost(response));

  // The fields of other forms follow the page. What an operation has not done yet must not look done.
  if (control.matches('form') && (isOperation || control.matches('[data-create], [data-whole]'))) control.reset();

  // A user who has left the page meanwhile stays where they are.
  await (then && control.isConnected ? navigate(filled(then, content, encodeURIComponent)) : load());
}

// Returns the bodies of the requests for some values.
function inTurn({ dataset }, values) {
  return dataset.inTurn?.split(' ').filter(name => name in values).map(name => ({ [name]: values[name] })) ?? [values];
}

// A request is sent only if those before it have succeeded, with their operations.
async function act(control, values) {
  const bodies = inTurn(control, values);
  const labels = some => some.map(body => labelOf(fieldAt(control, Object.keys(body)[0]))).join(', ');
  for (const [i, body] of bodies.entries()) {
    const answer = await send(control, body), left = bodies.slice(i + 1);
    if (answer.problem) {
      if (i > 0) await load();
      return showProblem(control, answer, i > 0 && `Already changed: ${labels(bodies.slice(0, i))}.`);
    }
    if (!left.length) return showSuccess(control, answer);
    if (answer.response.status === 202 && await follow(answer.content) !== 'done') {
      return showProblem(control, { problem: { detail: `The operation did not succeed. Not changed either: ${labels(left)}.` } });
    }
  }
}

async function submit(form) {
  clearRefusal(form);
  try {
    const values = 'create' in form.dataset ? creation(form) : changes(form);
    if (Object.keys(values).length || form.matches('[data-create], [data-whole]')) await act(form, values);
    else showMessage('Nothing was changed.');
  } catch (error) {
    if (!(error instanceof FieldError)) throw error;
    refuse(form, error.field, error.message);
  }
}

// A form with data-query puts its fields into the address of the page.
function choose(form) {
  const query = new URLSearchParams([...new FormData(form)].filter(([, value]) => value !== ''));
  return navigate(`#/${address().split('?')[0]}${query.size ? `?${query}` : ''}`);
}

document.addEventListener('submit', event => {
  event.preventDefault();
  const form = event.target;
  if ('query' in form.dataset) choose(form);
  if (form.dataset.send) whileBusy(form, () => submit(form));
});

document.addEventListener('click', ({ target }) => {
  const button = target.closest('button[data-send]');
  if (!button) return;
  const { confirm: question, body } = button.dataset;
  whileBusy(button, () => (!question || confirm(question)) && act(button, body && JSON.parse(body)));
});
