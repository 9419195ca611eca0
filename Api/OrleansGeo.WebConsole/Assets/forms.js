// Turns the fields of a form into the body of a request, and shows a refusal beside its field.
//
// The name of a field is a path in the body, such as "columns[0].name". A member that users have named stands in data-member instead:
// it may have any characters, and as the name of a field it would hide a property of the form, such as id or children.
'use strict';
const memberOf = field => field.dataset.member ?? field.name;
const fieldsOf = form => [...form.elements].filter(field => memberOf(field) && !field.disabled);

class FieldError extends Error {
  constructor(field, message) {
    super(message);
    this.field = field;
  }
}

// --- forms that change something ------------------------------------------------------------------------------------------

const isObject = value => value !== null && typeof value === 'object' && !Array.isArray(value) && !JSON.isRawJSON?.(value);

// A PATCH merges objects (RFC 7396), and a null in it removes a member. So it has only the members that changed, and cannot store a null.
function patch(old, now) {
  if (!isObject(now)) return now;
  const before = new Map(Object.entries(isObject(old) ? old : {}));
  const removed = [...before.keys()].filter(name => !Object.hasOwn(now, name));
  const changed = Object.entries(now).filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(before.get(name)));
  if (changed.some(([, value]) => value === null)) {
    throw new Error('The editor cannot set a member to null. Remove it, or write the row with PUT.');
  }
  return Object.fromEntries([
    ...removed.map(name => [name, null]), ...changed.map(([name, value]) => [name, patch(before.get(name), value)]),
  ]);
}

const unescaped = text => text.replace(/\\(?:u[0-9a-fA-F]{4}|[r\\])/g, escape => JSON.parse(`"${escape}"`));

// A field whose empty text is a value has a check box for null.
const nullBoxOf = field => field.closest('.field')?.querySelector('[data-null]');

// Numbers are sent as strings, so that the browser does not round them. A whole value is not merged into an earlier one.
function valueOf(field) {
  const { value, defaultValue, form, dataset: { type = 'string', whole = form.dataset.whole } } = field, box = nullBoxOf(field);
  if (box ? box.checked : whole !== undefined && value === '') return null;
  if (type === 'string') return value;
  if (type === 'escaped') return unescaped(value);
  if (type === 'choice') return JSON.parse(value);
  if (value.trim() === '') return box ? '' : null;
  if (type === 'json') return whole !== undefined ? exact(value) : patch(defaultValue ? exact(defaultValue) : null, exact(value));
  return type === 'bool' && /^\s*(true|false)\s*$/.test(value) ? JSON.parse(value) : value.trim();
}

// An input drops the line breaks of its value.
function isChanged(field) {
  const box = nullBoxOf(field);
  const before = field.tagName === 'SELECT' ? ([...field.options].find(option => option.defaultSelected) ?? field.options[0])?.value
    : field.tagName === 'INPUT' ? field.defaultValue.replace(/[\r\n]/g, '') : field.defaultValue;
  return field.value !== before || box?.checked !== box?.defaultChecked;
}

// Returns only what was changed. Throws a FieldError for a value that cannot be sent.
function changes(form) {
  return Object.fromEntries(fieldsOf(form).filter(isChanged).map(field => {
    try {
      return [memberOf(field), valueOf(field)];
    } catch (error) {
      throw new FieldError(field, error instanceof SyntaxError ? `This is not JSON: ${error.message}` : error.message);
    }
  }));
}

// A field is either null or has a text.
document.addEventListener('input', ({ target }) => {
  const box = nullBoxOf(target);
  if (box === target && box.checked) $('[data-member]', box.closest('.field')).value = '';
  if (box && box !== target) box.checked = false;
  showNulls();
});

function showNulls() {
  for (const box of $$('[data-null]')) {
    $('[data-member]', box.closest('.field')).placeholder = box.checked ? 'null' : box.dataset.null;
  }
}

// --- forms that create something ------------------------------------------------------------------------------------------

// As in SQL, a name in a list may stand in double quotes.
const namesIn = list => (list.match(/(?:"[^"]*"|[^,])+/g) ?? []).map(item => item.trim()).filter(Boolean)
  .map(item => /^".+"$/.test(item) ? item.slice(1, -1).replaceAll('""', '"') : item);

// Reads "a=b, c=d".
function pairsIn(field) {
  const pairs = namesIn(field.value).map(pair => pair.split('=').map(name => name.trim()));
  if (pairs.some(pair => pair.length !== 2 || pair.includes(''))) throw new FieldError(field, `Write it as ${field.placeholder}.`);
  return Object.fromEntries(pairs);
}

// The columns of a new table that have a name are numbered without gaps.
function nameColumnFields(form) {
  const used = $$('.column', form).filter(column => $('input', column).value.trim());
  for (const column of $$('.column', form)) {
    const i = used.indexOf(column), [name, type, key] = $$('input, select', column);
    [name.name, type.name, key.name] = i < 0 ? ['', '', ''] : [`columns[${i}].name`, `columns[${i}].type`, 'primaryKey'];
    key.value = name.value.trim();
  }
}

// Returns the fields that are filled. Throws a FieldError for a value that cannot be sent.
function creation(form) {
  nameColumnFields(form);
  const body = {};
  for (const field of fieldsOf(form)) {
    const { name, type, checked, value, dataset } = field, isBox = type === 'checkbox';
    if (!value?.trim() || (isBox && !checked)) continue;
    const steps = name.match(/\w+/g), last = dataset.member ?? steps.pop();
    const at = steps.reduce((parent, step, i) => parent[step] ??= /^\d/.test(steps[i + 1] ?? '') ? [] : Object.create(null), body);
    at[last] = dataset.type === 'list' ? [...at[last] ?? [], ...isBox ? [value] : namesIn(value)]
      : dataset.type === 'pairs' ? pairsIn(field) : dataset.type === 'json' ? JSON.parse(value) : isBox || value.trim();
  }
  return body;
}

// While a value is incomplete, the last complete request stays.
function preview(form) {
  const [method, path] = form.dataset.send.split(' '), sent = $('.sent', form);
  try {
    if (sent) sent.textContent = curl({ method, path, body: JSON.stringify(creation(form)) });
  } catch (error) {
    if (!(error instanceof FieldError)) throw error;
  }
}

// There is always an empty column at the end.
document.addEventListener('input', ({ target }) => {
  const form = target.closest('form[data-create]');
  if (!form) return;
  const last = $$('.column', form).at(-1);
  if (last?.contains(target) && target.value) {
    const next = last.cloneNode(true);
    $('input', next).value = '';
    last.after(next);
  }
  preview(form);
});

page.addEventListener('shown', () => {
  $$('form[data-create]').forEach(preview);
  showNulls();
});

// --- refusals -------------------------------------------------------------------------------------------------------------

// Returns the field for a path in the body, such as "columns[1].name", or for one of its parents.
function fieldAt(form, path) {
  for (; path; path = path.slice(0, Math.max(0, path.search(/[.[][^.[]*$/)))) {
    const field = [...form.elements].find(one => [one.name, one.dataset.member].filter(Boolean).join('.') === path || one.name === path);
    if (field) return field;
  }
  return null;
}

const labelOf = field => field.dataset.member ?? field.ariaLabel
  ?? (field.closest('fieldset')?.querySelector('legend') ?? field.closest('label'))?.firstChild.textContent.split(',')[0].trim();

// The details of these problems speak of the JSON of a request, which the user has not written.
const MISSING_CODES = ['missing-member', 'empty-list'];

// Other details name the member of the request, and the form calls it by its label.
function wordsOf({ code, detail, field: path }, field) {
  if (field && MISSING_CODES.includes(code)) return field.dataset.missing ?? 'Fill in this field.';
  const labelled = field ? detail.replaceAll(`'${path}'`, `“${labelOf(field)}”`) : detail;
  return sentence(labelled.replace('with a sqlType', 'with a declared type'));
}

function clearRefusal(form) {
  $('.refused', form)?.remove();
  for (const field of $$('[aria-invalid]', form)) field.removeAttribute('aria-invalid');
}

function refuse(form, field, ...content) {
  clearRefusal(form);
  const notice = make('p', { className: 'note refused', role: 'alert' }, ...content);
  const details = field?.closest('details');
  if (details) details.open = true;
  field?.setAttribute('aria-invalid', 'true');
  if (field) (field.closest('.column, .field, fieldset') ?? field.closest('label')).after(notice); else form.prepend(notice);
  notice.scrollIntoView({ block: 'nearest' });
}
