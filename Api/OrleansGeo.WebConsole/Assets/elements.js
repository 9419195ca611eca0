// Finds, creates and updates elements. All scripts of the console share one scope, and Shell.razor lists them in their order.
'use strict';
const $ = (query, within = document) => within.querySelector(query);
const $$ = (query, within = document) => [...within.querySelectorAll(query)];
const page = $('#page');
const many = (count, word) => `${count.toLocaleString('en')} ${word}${count === 1 ? '' : 's'}`;
const capital = text => text.charAt(0).toUpperCase() + text.slice(1);

// A message that begins with another word may begin with a name, whose case counts.
const sentence = text => text.replace(/^(the|an?|there|no|this|it|only) /, capital) + (/[.!?]$/.test(text) ? '' : '.');

// Strings among the children become text nodes, and never markup.
function make(tag, properties, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children);
  return element;
}

// Parses HTML that a node has rendered, and returns its root.
const rendered = html => make('template', { innerHTML: html }).content.firstElementChild;

function showMessage(text) {
  $('.toast')?.remove();
  const toast = make('div', { className: 'toast', role: 'status' }, text);
  document.body.append(toast);
  setTimeout(() => toast.remove(), 6000);
}

// --- morphing -----------------------------------------------------------------------------------------------------------

// The scripts set these attributes and add these children. The node knows nothing about them.
const KEPT_ATTRIBUTES = ['aria-busy', 'aria-invalid'];
const isAdded = node => node.classList?.contains('refused');

// The parts of the request that a button or form sends.
const requestOf = ({ dataset: { send, body, write } }) => JSON.stringify([send, body, write && JSON.parse(write).key]);

// Changes an element so that it equals another one. What did not change stays, with its focus, its text and its running movements.
function morph(old, now) {
  if (old.nodeType !== Node.ELEMENT_NODE) {
    if (old.data !== now.data) old.data = now.data;
    return;
  }

  // Typed text and a half-finished click belong to the request that the user saw.
  if (requestOf(old) !== requestOf(now)) return old.replaceWith(now);
  morphState(old, now);

  // The scripts fill these elements, or the user does.
  if (!('own' in old.dataset)) morphChildren(old, now);
}

function morphState(old, now) {
  if (/INPUT|TEXTAREA/.test(old.tagName) && old.defaultValue !== now.defaultValue) old.value = now.defaultValue;
  if (old.tagName === 'INPUT' && old.defaultChecked !== now.defaultChecked) old.checked = now.defaultChecked;
  if (old.tagName === 'OPTION' && old.defaultSelected !== now.defaultSelected) old.selected = now.defaultSelected;
  if (old.tagName === 'DETAILS') now.open = old.open;
  for (const { name } of [...old.attributes]) if (!now.hasAttribute(name) && !KEPT_ATTRIBUTES.includes(name)) old.removeAttribute(name);
  for (const { name, value } of now.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
}

// Children with an id are matched by it, and the others by their place. A match that moves would lose its focus, so leftovers go first.
function morphChildren(old, now) {
  const wanted = new Set([...now.children].map(child => child.id));
  for (const child of [...old.children]) if (child.id && !wanted.has(child.id)) child.remove();
  const known = new Map([...old.children].filter(child => child.id).map(child => [child.id, child]));
  const skipAdded = node => isAdded(node ?? {}) ? skipAdded(node.nextSibling) : node;
  let at = skipAdded(old.firstChild);
  for (const child of [...now.childNodes]) {
    const same = child.id ? known.get(child.id) : at && !at.id && at.nodeName === child.nodeName && at;
    if (!same) { old.insertBefore(child, at); continue; }
    known.delete(child.id);
    if (same === at) at = skipAdded(at.nextSibling); else old.insertBefore(same, at);
    morph(same, child);
  }
  while (at) { const next = skipAdded(at.nextSibling); at.remove(); at = next; }
}
